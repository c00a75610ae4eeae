// A host that does not understand a call gives it back. The caller sends it again until a host of another
// release has the key. So a call that waits costs its host nothing, and holds up neither other calls nor a move. Its
// caller also knows that it has not run.
// Knows: the text and the payload of such a failure. Must never know: why a host does not understand a call.
#pragma once

#include <string>
#include <string_view>

#include "core/base/clock.h"
#include "core/base/status.h"
#include "core/local/message/actor_ref.h"
#include "core/local/message/signals.h"

namespace motet {

// It precedes the reason in the error of all work that waits, also of that in the store.
constexpr std::string_view kNeedsRelease = "it needs a host of another release: ";

// Return the text of such a failure, and whether an error is one.
std::string deferral_text(std::string_view reason);
bool is_deferral(const Status &error);

// Returns the payload of the failure that gives a call back.
ByteVector encode_deferral(const Envelope &call, const Status &reason, const ActorRef &receiver);

// Sends that failure. Returns false if the sender is not an ask.
bool defer_call(const Envelope &call, const Status &reason, const ActorRef &receiver) MOTET_OUTWARD;

// Sends the call in such a failure again after a pause, unless the ask has ended by then. Returns false if the failure
// is about another message, as when the target has forwarded the ask: its own handler must not run twice.
bool repeat_deferred(const Envelope &failure, ActorRef &ask, ActorRef &target, TypeId type, Nanos pause);

}  // namespace motet
