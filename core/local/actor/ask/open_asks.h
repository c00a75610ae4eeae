// An ask ends as soon as no actor is left that can answer it. These functions count an actor as a holder of the ask,
// from the arrival of its message until the answer, or until the instance ends.
// Knows: asks, instances. Must never know: what is asked.
#pragma once

#include "core/local/actor/ask/call_place.h"
#include "core/local/message/actor_ref.h"

namespace motet {

class Cell;

// Counts a message that starts to wait as a holder, if its sender is an ask.
inline void hold_ask(Envelope &message) {
    if (message.sender() && message.sender()->is_ask() && !message.question) [[unlikely]] {
        message.question = true;
        message.sender()->add_holder();
    }
}

// Notes where the message of an ask is, for the text of a timeout. Has no effect for other senders.
void note_place(const Cell &cell, const ActorRef *sender, CallPlace::Stage stage = CallPlace::Stage::queued);

// Returns whether this is an ask whose caller has given up.
bool is_ended_ask(const Envelope &message);

// Returns whether an ask still waits for an answer to this message.
inline bool is_open_ask(const Envelope &message) { return message.question && message.sender()->awaits_answer(); }

// Returns OK if an actor begins a message of this sender, and otherwise TIMEOUT or CANCELED; see Call::begin().
// Requests to the engine are always begun.
Code begin_ask(const Cell &cell, const ActorRef *sender, TypeId type);

// Makes a dead letter of a message that begin_ask() has refused.
void skip_ask(Cell &cell, Envelope *message, Code cause);

// Returns OK instead of the failure of a handler that only follows from a caller that has given up. Its output
// gate still sees the failure.
Code excuse(const Cell &cell, const ActorRef *sender, Code code);

// Destroys a message that was handled. If it has no answer yet and was not forwarded, the instance can answer later.
void release_handled(Cell &cell, Envelope *message);

// Does the same for a direct message, which has no envelope.
void release_ask(Cell &cell, const ActorRef &ask);

// Fails the asks that the instance has not answered, because it ends.
void fail_open_asks(Cell &cell);

// The instance ends before its handler for this message has. An ask fails, and any other message is a dead letter.
void abandon_handling(Cell &cell, const Envelope &message);

}  // namespace motet
