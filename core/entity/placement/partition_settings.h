// PartitionSettings are the properties of one singleton, or of the partitions or entities with one path.
#pragma once

#include <string>
#include <vector>

#include "core/base/clock.h"
#include "core/entity/placement/allocation_strategy.h"
#include "core/entity/placement/share.h"

namespace motet {

// Returns whether the list of entities.open-to-clients of a name has a message type, or the method that it calls.
bool opens_type(const std::vector<std::string> &open, std::string_view name, std::string_view type);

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
    uint32_t version = 0;                  // durable.version, if it can run them

    // Returns what decides where partitions run, as the end of a sentence. It is empty for the defaults.
    std::string describe_placement() const;
};

}  // namespace motet
