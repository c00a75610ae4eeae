// A replicated map is an actor that exists under the same path on many nodes. Each has a copy of all entries.
// motet/types.h describes its messages.
//
// Knows: which nodes exist, the users of the map on this node. Must never know: how the copies become equal.
#pragma once

#include "core/local/actor/modules.h"

namespace motet {

// Has the property "replicated-map". With it, the behavior of the props has no effect.
extern const Module kMapModule;

}  // namespace motet
