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

// Returns the error of such a call, and whether an error is one.
Status deferral(Code code, std::string_view why);
inline bool is_deferral(const Status &error) { return error.reason() == Reason::given_back; }

// Returns the `why` of a deferral, and the whole text of any other error.
std::string_view cause_of_deferral(const Status &error);

// Returns the payload of the failure that gives a call back, and whether a failure is one. error: a deferral().
ByteVector encode_deferral(const Envelope &call, const Status &error, const ActorRef &receiver);
bool returns_call(const Envelope &failure);

// Sends that failure. Returns false if the sender is not an ask.
bool defer_call(const Envelope &call, const Status &error, const ActorRef &receiver) MOTET_OUTWARD;

// Sends the call in such a failure again after a pause, unless the ask has ended by then. Returns false if the failure
// is about another message, as when the target has forwarded the ask: its own handler must not run twice.
bool repeat_deferred(const Envelope &failure, ActorRef &ask, ActorRef &target, TypeId type, Nanos pause);

}  // namespace motet
