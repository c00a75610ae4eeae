// The properties of singletons and partitions, and the strategy that spawns them.
// Knows: the properties and their valid combinations. Must never know: members.
#pragma once

#include <string>

#include "core/actor/modules.h"
#include "core/singleton/share.h"

namespace motet {

extern const Module kSingletonModule;

struct PartitionSettings {
    int count = 0;     // 0: the actor has no partitions
    std::string key;   // the field of a message that selects the partition
    std::string role;  // of the members that run them; empty: all members
    bool entities = false;
    Nanos passivate_after = 0;  // the idle time after which an entity stops; 0: never
    Share share;                // of this node, at its start
};

}  // namespace motet
