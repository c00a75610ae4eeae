// What a handler sends passes the output gate of its actor, if that has one.
// Knows: the gate of this thread. Must never know: why it holds messages back.
#pragma once

#include "core/durable/step/step_ref.h"
#include "core/local/actor/context.h"
#include "core/local/actor/flow/answer.h"
#include "core/local/actor/gates.h"

namespace motet::capi {

inline Code tell_through_gate(ActorRef &target, TypeId type, Bytes payload, const ActorRef *sender,
                              const TraceContext &trace) {
    if (OutputGate *gate = CurrentGate::get()) [[unlikely]] {
        return tell_later(*gate, target, Envelope::make(type, payload, sender, trace));
    }
    return target.tell(type, payload, sender, trace);
}

// Does the same as Context::answer(). The reply to a post has no asker, and is stored with the step.
inline Code reply_through_gate(const ActorRef &self, const ActorRef *asker, TypeId type, Bytes payload,
                               const TraceContext &trace) {
    if (OutputGate *gate = CurrentGate::get(); gate && (asker || gate->owns_message())) [[unlikely]] {
        return asker ? gate->send(asker, make_answer(self, type, payload, trace))
                     : durable::StepRef::of_this_thread()->reply(nullptr, type, payload, trace);
    }
    return Context::answer(self, asker, type, payload, trace);
}

// Calls ask with the target for an ask or stream of this thread.
template <typename Ask> auto ask_through_gate(ActorRef &target, const Ask &ask) {
    OutputGate *gate = CurrentGate::get();
    return gate ? ask(*gate->ask_target(target)) : ask(target);
}

}  // namespace motet::capi
