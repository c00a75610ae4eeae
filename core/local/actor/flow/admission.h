// A tell is refused by its first station, or not at all. These functions are for the stations that cannot pass on the
// answer of the receiver, because they deliver later or to several. See docs/internals/backpressure.md.
#pragma once

#include <functional>

#include "core/base/clock.h"
#include "core/local/actor/gates.h"
#include "core/local/actor/system.h"
#include "core/local/message/actor_ref.h"
#include "core/local/message/wrapper.h"

namespace motet {

// Returns whether a type is a message of a program, or a wrapper around one. Only these are held back.
constexpr bool is_held_back(TypeId type) { return type >= types::first_user || contains_message(type); }

// Returns the question whether there is room for this message.
Room room_for(const Envelope &message);

// Returns OK if the way to the target has room, and marks a tell as accepted. Otherwise it takes the message, and
// returns the cause of its dead letter. It lets each ask pass, because that can still fail later.
Code admit_tell(ActorRef &target, Envelope *message) MOTET_OUTWARD;

// Gives a tell to the output gate of its sender, if the target has room. message can be nullptr.
Code tell_later(OutputGate &gate, ActorRef &target, Envelope *message) MOTET_OUTWARD;

// Return the answer for a message that goes to one of the receivers with room, or to all of them.
// receiver: returns the one with an index.
using ReceiverAt = std::function<ActorRef &(size_t)>;
Code check_any(Room &room, size_t count, const ReceiverAt &receiver) MOTET_OUTWARD;
Code check_all(Room &room, size_t count, const ReceiverAt &receiver) MOTET_OUTWARD;

// Returns the index of the chosen receiver; if that is full, of the next one with room, if there is one.
size_t pass_over_full(const Envelope &message, size_t chosen, size_t count, const ReceiverAt &receiver) MOTET_OUTWARD;

// Delivers a message to one of several receivers. If that is full, later messages pass over it.
Code deliver_to_choice(ActorRef &receiver, Envelope *message) MOTET_OUTWARD;

// Calls done once, as Backpressure::wait() does; at once, on this thread, if there is no need to wait.
void notify_writable(ActorRef &target, Room room, std::function<void(Code)> done) MOTET_OUTWARD;

// Blocks until then, and returns the same codes or TIMEOUT. A negative timeout means no limit.
Code wait_writable(ActorRef &target, Room room, Nanos timeout) MOTET_OUTWARD;

}  // namespace motet
