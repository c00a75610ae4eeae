// What an actor handles next. On the way, this code starts the actor, processes its system messages, and answers the
// messages that every actor understands by itself.
// Knows: the inbox, the lifecycle. Must never know: how a handler runs.
#pragma once

#include "core/local/message/message.h"
#include "core/local/message/type_table.h"

namespace motet {

class Cell;
class HandlerObserver;

// Returns nullptr if the actor has none.
HandlerObserver *handler_observer_of(const Cell &cell);

// Takes the next message for the behavior, in a turn of the actor. Returns nullptr if there is none now.
Envelope *take_next_message(Cell &cell);

// Takes the next message if it has this type, and the actor takes batches. Otherwise returns nullptr.
Envelope *take_for_batch(Cell &cell, TypeId type);

// Returns whether a message that has left the mailbox is begun. If not, it has become a dead letter.
// The language of a polled actor decides again, just before the handler.
bool admit(Cell &cell, Envelope *message);

// Returns whether take_next_message() must look at a message of this type before a behavior gets it.
constexpr bool is_intercepted(TypeId type) {
    return type < types::first_user && (is_signal(type) || type == types::child_envelope || type == types::post);
}

// Returns whether the actor can handle a signal or message that waits outside of its mailbox. If only Props::may_act
// prevents that, the actor gets a nudge later.
bool has_ready_message(Cell &cell);

// An actor is not notified when it may act again. This makes it check after some time.
void nudge_later(Cell &cell);

}  // namespace motet
