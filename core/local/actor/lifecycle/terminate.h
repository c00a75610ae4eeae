// The end of an actor: its mailbox closes, its remaining messages become dead letters, and its watchers are notified.
// Knows: all that an actor holds. Must never know: why it ends.
#pragma once

#include "core/local/message/message.h"

namespace motet {

class ActorRef;
class Cell;

// Ends the last turn of an actor that has stopped. This can free the cell.
void terminate_actor(Cell &cell);

// The parent of entities gets a Terminated for each of them without a watch, which would take more memory than an
// entity itself. Returns whether a Terminated for this ref is such a one.
bool is_ended_entity_of(const Cell &parent, const ActorRef &ref);

// Ends an actor and its descendants after their threads have ended. No hook runs.
void abandon_actor(Cell &cell);

// Takes a message that an actor does not handle because it is stopping.
void discard_late_message(Cell &cell, Envelope *message);

}  // namespace motet
