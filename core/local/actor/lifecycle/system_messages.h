// System messages start, stop, supervise and watch an actor. They overtake all other messages, and no handler sees
// them.
#pragma once

namespace motet {

class Cell;

// Processes all that wait, in a turn of the actor.
void process_system_messages(Cell &cell);

}  // namespace motet
