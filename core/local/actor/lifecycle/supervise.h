// What a parent does about the failure of a child: it asks a Supervisor, logs the decision, and sends it to the
// children. Knows: parents, children. Must never know: how an actor restarts or stops.
#pragma once

#include "core/local/message/actor_ref.h"
#include "core/local/message/system_message.h"

namespace motet {

class Cell;

// Runs in a turn of the parent. Returns false if the failure is escalated: the parent must then fail with it.
[[nodiscard]] bool supervise(Cell &parent, const SystemMessage &failure);

}  // namespace motet
