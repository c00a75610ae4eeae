// The actor /system/load measures the load of its node, spreads it by gossip, and answers the requests in messages.def.
// It exists only if cluster.load.interval is set. motet/load.h describes it.
#pragma once

#include <string_view>

#include "core/local/actor/spawn/modules.h"

namespace motet {

constexpr std::string_view kLoadPath = "/system/load";

// Has no properties.
extern const Module kLoadModule;

}  // namespace motet
