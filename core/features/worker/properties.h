// The properties "process.*", and the strategy that spawns an actor in a worker process.
// Knows: the properties and their valid combinations. Must never know: running processes.
#pragma once

#include "core/local/actor/spawn/modules.h"

namespace motet {

extern const Module kProcessModule;

}  // namespace motet
