#include "core/local/actor/context.h"

#include "core/local/actor/flow/answer.h"
#include "core/local/actor/lifecycle/handover.h"
#include "core/local/actor/method_rules.h"
#include "core/local/actor/stash.h"
#include "core/local/actor/system.h"

namespace motet {

constinit thread_local CurrentTrace::Traces CurrentTrace::current_ __attribute__((tls_model("initial-exec"))) = {};
constinit thread_local OutputGate *CurrentGate::current_ __attribute__((tls_model("initial-exec"))) = nullptr;

// A method always gives its result, also if its call was told without a sender. That loses nothing.
static Code drop_answer(const ActorRef &self, TypeId type, Bytes payload, const TraceContext &trace) {
    if (const MethodRules *rules = self.system().extensions().methods(); rules && rules->is_result(type)) {
        return Code::OK;
    }
    Envelope *envelope = Envelope::make(type, payload, &self, trace);
    return envelope ? self.system().dead_letters().take(envelope, Code::STOPPED, "no receiver") : Code::NO_MEMORY;
}

static Code send_answer(const ActorRef &self, ActorRef &asker, TypeId type, Bytes payload, const TraceContext &trace) {
    if (asker.is_ask() || !is_held_back(type)) {
        return asker.tell(type, payload, &self, trace);
    }
    Envelope *answer = make_answer(self, type, payload, trace);
    return answer ? asker.deliver(answer) : Code::NO_MEMORY;
}

Code Context::answer(const ActorRef &self, const ActorRef *asker, TypeId type, Bytes payload,
                     const TraceContext &trace) {
    const Code code = asker ? send_answer(self, *const_cast<ActorRef *>(asker), type, payload, trace)
                            : drop_answer(self, type, payload, trace);
    switch (code) {
    case Code::INVALID:
    case Code::MALFORMED:
    case Code::TOO_LARGE:
    case Code::NO_MEMORY:
        return code;
    default:
        return Code::OK;
    }
}

Code Context::forward(ActorRef &target) {
    if (!envelope_) {
        return Code::INVALID_STATE;
    }
    const Ptr<const Hop> &self = cell_.hop();
    Envelope *copy = envelope_->copy();
    if (!copy) {
        return Code::NO_MEMORY;
    }
    copy->set_trace(trace_);
    copy->pass(self);
    copy->accepted = cell_.forwarding() != nullptr;
    return cell_.output_gate() ? tell_later(*cell_.output_gate(), target, copy) : target.deliver(copy);
}

Code Context::stash() { return envelope_ ? cell_.stash().push(envelope_->copy()) : Code::INVALID_STATE; }

void Context::stash_or_drop() {
    if (envelope_ && !is_signal(envelope_->type()) && stash() == Code::MAILBOX_FULL) {
        drop(Code::MAILBOX_FULL);
    }
}

void Context::drop(Code cause, std::string_view why) {
    if (Envelope *copy = envelope_ ? envelope_->copy() : nullptr) {
        system().dead_letters().take(copy, cause, cell_, 0, why);
    }
}

int64_t Context::unstash_all() {
    const int64_t count = cell_.stash().unstash_all();
    skip_again(cell_);
    return count;
}

Code Context::fail(Code code, std::string text) {
    cell_.state().cold().explanation = std::move(text);
    return code;
}

}  // namespace motet
