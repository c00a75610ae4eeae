#include "core/features/topic/first_reply.h"

#include "core/base/assertion.h"
#include "core/local/actor/cell.h"
#include "core/local/message/signals.h"

namespace motet {

FirstReply::FirstReply(Ref asker, size_t copies) : asker_(std::move(asker)), open_(copies) {
    await_answer();
    asker_->add_holder();
}

void FirstReply::ask(const Envelope &question, const std::vector<ActorRef *> &receivers, const Ptr<const Hop> &hop) {
    MOTET_ASSERT(question.sender() && question.sender()->is_ask());
    const auto first = Ptr<FirstReply>::adopt(new FirstReply(hold(question.sender()), receivers.size()));
    for (ActorRef *receiver : receivers) {
        Code code = Code::NO_MEMORY;
        if (!Cell::from(receiver)) {
            code = first->ask_remote(question, *receiver);
        } else if (Envelope *copy = Envelope::share(question.message(), first.get(), question.trace())) {
            if (question.passed_on()) {
                copy->set_hops(question.hops());
            }
            copy->pass(hop);
            (void)receiver->deliver(copy);  // a refusal comes back as a failure
            code = Code::OK;
        }
        if (code != Code::OK) {
            first->system().dead_letters().count(code, 1);
            Ask::fail(first.get(), question.trace(), code, code_text(code), nullptr);
        }
    }
}

// An ask that is known only by its path has no deadline to inherit.
Code FirstReply::ask_remote(const Envelope &question, ActorRef &receiver) {
    constexpr Nanos kLongestRelayedAsk = 600 * kSecond;
    const Nanos timeout = call() && call()->time_left() > 0 ? kMaxDelay : kLongestRelayedAsk;
    const Result<Ptr<Ask>> sent = Ask::send(
        system(), receiver, question.message(), AskOptions(timeout, asker_.get()).without_caller(), question.trace(),
        [self = Ptr<FirstReply>(this), trace = question.trace()](const Status &status, Envelope *reply) {
            if (reply) {
                self->deliver(reply);
            } else {
                Ask::fail(self.get(), trace, status.code(), status.message(), nullptr, status.reason());
            }
        });
    if (!sent.ok()) {
        return sent.status().code();
    }
    {
        const std::lock_guard lock(mutex_);
        if (open_ > 0) {
            remote_asks_.push_back(sent.value());
            return Code::OK;
        }
    }
    sent.value()->drop();
    return Code::OK;
}

// A later reply goes to the ask too, and is a dead letter there. The caller may retry only if no receiver has begun
// the message, so a retriable failure never replaces another kind.
Code FirstReply::deliver(Envelope *envelope) {
    const bool is_failure = envelope->type() == types::failure;
    const bool is_retriable = is_failure && code_retriable(decode_failure(envelope->payload()).code());
    bool passes = true;
    ByteVector earlier;
    std::vector<Ptr<Ask>> needless;
    {
        const std::lock_guard lock(mutex_);
        passes = !is_failure || open_ == 1;
        open_ = passes || open_ == 0 ? 0 : open_ - 1;
        if (passes) {
            needless.swap(remote_asks_);
            earlier.swap(final_failure_);
        } else if (!is_retriable) {
            final_failure_.assign(envelope->payload().begin(), envelope->payload().end());
        }
    }
    if (!passes) {
        envelope->destroy();
        return Code::OK;
    }
    if (is_retriable && !earlier.empty()) {
        std::exchange(envelope, Envelope::certain(types::failure, earlier, nullptr, envelope->trace()))->destroy();
    }
    answered();
    for (const Ptr<Ask> &other : needless) {
        other->drop();
    }
    return asker_->deliver(envelope);
}

}  // namespace motet
