// The properties of routers. If a deployment names a router, that router must be complete, and replaces the router of
// the props. Otherwise, or with router = from-code, the deployment changes the router of the props.
//
// Knows: which keys belong to routers. Must never know: actors.
#pragma once

#include "core/local/actor/spawn/modules.h"

namespace motet {

extern const Module kRouterModule;

}  // namespace motet
