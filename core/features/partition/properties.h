// The properties of singletons and partitions, and the strategy that spawns them.
// Knows: the properties and their valid combinations. Must never know: members.
#pragma once

#include <string>
#include <vector>

#include "core/features/partition/allocation_strategy.h"
#include "core/features/partition/share.h"
#include "core/local/actor/spawn/modules.h"

namespace motet {

extern const Module kSingletonModule;

struct PartitionSettings {
    int count = 0;          // 0: the actor has no partitions
    std::string key = {};   // the field of a message that selects the partition
    std::string role = {};  // of the members that run them; empty: all members
    bool entities = false;
    bool is_open_to_clients = false;
    Nanos passivate_after = 0;  // the idle time after which an entity stops; 0: never
    Share share = {};           // of this node, at its start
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
