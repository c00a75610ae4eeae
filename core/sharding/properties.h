// The properties of entities, partitions and singletons, and the strategy that spawns them.
// Knows: the properties and their valid combinations. Must never know: members.
#pragma once

#include "core/local/actor/spawn/modules.h"

namespace motet {

extern const Module kEntityModule;

}  // namespace motet
