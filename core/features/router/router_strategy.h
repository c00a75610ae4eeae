// Creates a router with its routees from props.
#pragma once

#include "core/features/router/settings.h"
#include "core/local/actor/props.h"

namespace motet {

// Makes props describe a router with these settings. Spawning returns when all routees exist. The rest of the props
// describes the routees of a pool. Errors of spawning: BAD_VALUE (invalid settings, or a pool of props without a
// handler), BAD_NAME and BAD_ADDRESS (paths), and those of Spawner::create().
void set_router(Props &props, RouterSettings settings);

// Returns the settings of the router in some props. If the props describe no router, none are set.
RouterSettings router_of(const Props &props);

}  // namespace motet
