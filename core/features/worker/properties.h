// The properties "process.*", and the strategy that spawns an actor in a worker process.
// Knows: the properties and their valid combinations. Must never know: running processes.
#pragma once

#include "core/local/actor/spawn/modules.h"

namespace motet {

extern const Module kProcessModule;

// Replaces a worker process whose handler has been silent for this time, once its caller has given up.
void replace_hanging_workers(Props &props, Nanos silence);

}  // namespace motet
