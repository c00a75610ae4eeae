// The module of replicated maps.
#pragma once

#include "core/local/actor/spawn/modules.h"

namespace motet {

// Has the property "replicated-map". With it, the behavior of the props has no effect.
extern const Module kMapModule;

}  // namespace motet
