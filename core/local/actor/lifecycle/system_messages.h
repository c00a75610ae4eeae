// System messages start, stop, supervise and watch an actor. They overtake all other messages, and no handler sees
// them.
#pragma once

#include "core/base/trace/context.h"

namespace motet {

class Cell;
struct SystemMessage;

// Processes all that wait, in a turn of the actor. If one of them starts the actor, creation gets its trace.
void process_system_messages(Cell &cell, TraceContext &creation);

// Any thread. Appends Terminated to the mailbox of a watcher, unless its watch has ended. It goes through the mailbox,
// so that it comes after all that its subject has sent.
void queue_terminated(Cell &cell, const SystemMessage &message);

}  // namespace motet
