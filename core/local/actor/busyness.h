// Routers and services choose the least busy receiver by the same rule.
#pragma once

#include <optional>

#include "core/local/actor/ask/ask_load.h"

namespace motet {

// Combines what this node sees of a receiver with the asks that it has given to it. asks: may be nullptr. asked_at:
// now, for an ask. Other messages do not depend on asks.
Busyness busyness_of(ActorRef &receiver, const AskLoad *asks, std::optional<Nanos> asked_at);

}  // namespace motet
