// The finder is the actor that gives each route to entities its way. While a route has none, it asks members which
// names they host, and with which settings. It also answers these questions.
//
// A member that only sends then spawns proxies of its own with the settings of the hosts. So its messages take one hop,
// and keep their order during a move. It replaces these proxies when the settings change, and when it becomes a host.
// A client has no proxies, and sends through the first host that has answered.
#pragma once

#include "core/local/actor/props.h"

namespace motet {

class EntityDirectory;

inline constexpr const char *kEntityFinder = "entities";  // its name below /system

Ptr<const Props> entity_finder_props(EntityDirectory &directory);

}  // namespace motet
