// The messages that every actor understands without code of its own, such as PoisonPill and Identify. The engine
// handles them when they reach the front of the mailbox, so they keep their order with all other messages.
#pragma once

#include "core/local/message/message.h"
#include "core/local/message/type_table.h"
#include "core/local/message/wrapper.h"

namespace motet {

class Cell;

// Returns whether receive_builtin() must see a message of this type before a behavior gets it.
constexpr bool is_builtin(TypeId type) {
    return type < types::first_user && (is_signal(type) || type == types::child_envelope || is_for_gate(type));
}

// Takes such a message. Returns what is left for the behavior, if anything: a tick becomes the message of its timer.
Envelope *receive_builtin(Cell &cell, Envelope *message);

// Puts such a message back if the engine handles it, and earlier direct messages may still wait in the language of the
// actor. Returns whether it did. The language then gets the turn, and runs those messages first.
bool wait_for_direct_messages(Cell &cell, Envelope *message);

}  // namespace motet
