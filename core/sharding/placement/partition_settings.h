// PartitionSettings are the properties of one singleton, or of the partitions or entities with one path.
#pragma once

#include <string>
#include <vector>

#include "core/base/clock.h"
#include "core/sharding/placement/allocation_strategy.h"
#include "core/sharding/placement/share.h"

namespace motet {

struct PartitionSettings {
    int count = 0;          // 0: the actor has no partitions
    std::string key = {};   // the field of a message that selects the partition
    std::string role = {};  // of the members that run them; empty: all members
    bool entities = false;
    std::vector<std::string> open_to_clients = {};  // names of methods or types
    Nanos passivate_after = 0;                      // the idle time after which an entity stops; 0: never
    Share share = {};                               // of this node, at its start
    const AllocationStrategy *strategy = &AllocationStrategy::all()[0];
    std::vector<std::string> family = {};  // the paths that are placed together, with this one; empty: none
    bool sends_only = false;               // this node has no behavior for the actors
    bool can_run = true;                   // it has one, and the role
    bool is_automatic = false;             // it only sends, and the engine has spawned it with the settings of a host
    int64_t release = 0;                   // store::Release::names, if it can run them and they are durable

    // Returns what decides where partitions run, as the end of a sentence. It is empty for the defaults.
    std::string describe_placement() const;

    // Returns the values that must be equal on all nodes, in the order of the wire protocol.
    std::vector<std::string> shared_values() const;
};

// Compares two results of shared_values(): 'partitions.key is "a" here, but "b"'. Empty: it knows no difference.
std::string describe_difference(const std::vector<std::string> &own, const std::vector<std::string> &theirs);

}  // namespace motet
