// The end of an actor: its mailbox closes, its remaining messages become dead letters, and its watchers are notified.
// Knows: all that an actor holds. Must never know: why it ends.
#pragma once

#include "core/local/message/message.h"

namespace motet {

class Cell;

// Ends the last turn of an actor that has stopped. This can free the cell.
void terminate_actor(Cell &cell);

// Ends an actor and its descendants after their threads have ended. No hook runs.
void abandon_actor(Cell &cell);

// Takes a message that an actor does not handle because it is stopping.
void discard_late_message(Cell &cell, Envelope *message);

}  // namespace motet
