// System messages start, stop, supervise and watch an actor. They overtake all other messages, and no handler sees
// them.
#pragma once

#include "core/base/trace/context.h"

namespace motet {

class Cell;

// Processes all that wait, in a turn of the actor. If one of them starts the actor, creation gets its trace.
void process_system_messages(Cell &cell, TraceContext &creation);

}  // namespace motet
