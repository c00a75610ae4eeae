// process_span() records the handling of one message, when the message belongs to a trace that is recorded.
// Knows: the recorder. Must never know: what is handled.
#pragma once

#include <memory>
#include <string>

#include "core/local/actor/system.h"

namespace motet {

// Starts a span for the handling of a message by an actor. Returns nullptr if the trace is not recorded.
std::unique_ptr<Span> process_span(System &system, const Envelope &envelope, const ActorRef &actor);

}  // namespace motet
