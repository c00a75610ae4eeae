// Some messages of the engine contain another message, as its type name and its payload.
// Knows: which messages may be inside. Must never know: why a message contains one.
#pragma once

#include <string_view>

#include "core/local/actor/cell.h"

namespace motet {

// Creates the message inside a wrapper, with the sender and trace of the wrapper. Errors: MALFORMED, NO_MEMORY.
Code make_inner(const Envelope &wrapper, std::string_view type, Bytes payload, System &system, Envelope *&inner);

// Takes a ChildEnvelope that an actor has reached in its mailbox, and sends its content to the child on its path. Each
// actor on the path does this in its own turn, so the children that it creates at its start exist by then.
void pass_to_child(Cell &cell, Envelope *wrapper);

// Answers ActorRef::check_room() for the descendant to which a ChildEnvelope leads.
Code check_room_of_child(Cell &cell, Room &room) MOTET_OUTWARD;

}  // namespace motet
