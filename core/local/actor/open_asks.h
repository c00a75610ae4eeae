// An ask ends as soon as no actor is left that can answer it. These functions count an actor as a holder of the ask,
// from the arrival of its message until the answer, or until the instance ends.
// Knows: asks, instances. Must never know: what is asked.
#pragma once

#include "core/local/message/actor_ref.h"

namespace motet {

class Cell;

// Counts a message that starts to wait as a holder, if its sender is an ask.
inline void hold_ask(Envelope &message) {
    if (message.sender() && message.sender()->awaits_answer() && !message.question) [[unlikely]] {
        message.question = true;
        message.sender()->add_holder();
    }
}

// Returns whether an ask still waits for an answer to this message.
inline bool is_open_ask(const Envelope &message) { return message.question && message.sender()->awaits_answer(); }

// Destroys a message that was handled. If it has no answer yet and was not forwarded, the instance can answer later.
void release_handled(Cell &cell, Envelope *message);

// Does the same for a direct message, which has no envelope.
void release_ask(Cell &cell, const ActorRef &ask);

// Fails the asks that the instance has not answered, because it ends.
void fail_open_asks(Cell &cell);

// The instance ends before its handler for this message has. An ask fails, and any other message is a dead letter.
void abandon_handling(Cell &cell, const Envelope &message);

}  // namespace motet
