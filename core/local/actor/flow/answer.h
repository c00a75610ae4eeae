// A handler is not told what becomes of its reply, so a full queue must not refuse one. See
// docs/internals/backpressure.md.
#pragma once

#include "core/local/actor/flow/admission.h"
#include "core/local/message/inline_envelope.h"

namespace motet {

// Returns the envelope of a reply, or nullptr. It counts as accepted until such messages have used up their memory.
inline Envelope *make_answer(const ActorRef &self, TypeId type, Bytes payload, const TraceContext &trace) {
    Envelope *answer = InlineEnvelope::make(type, payload, &self, trace);
    if (answer && is_held_back(type)) [[likely]] {
        System &system = self.system();
        answer->accepted = !system.backpressure().is_strained() || !system.mailboxes().is_overdrawn();
    }
    return answer;
}

}  // namespace motet
