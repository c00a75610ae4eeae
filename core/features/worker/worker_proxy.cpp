#include "core/features/worker/worker_proxy.h"

#include "core/local/actor/ask/open_asks.h"
#include "core/local/actor/context.h"
#include "core/local/actor/lifecycle/lifecycle_driver.h"

#include "core/local/message/type_table.h"

namespace motet {

namespace {

class WorkerProxy final : public Behavior {
  public:
    WorkerProxy(Cell &self, std::shared_ptr<Worker> worker) : self_(self), worker_(std::move(worker)) {}
    ~WorkerProxy() override { worker_->detach(restarts_); }

    Code receive(Context &context, const Envelope &envelope) override {
        switch (envelope.type()) {
        case types::pre_start:
        case types::post_restart:
            worker_->attach(self_);
            return Code::OK;
        case types::pre_restart:
            restarts_ = true;
            return Code::UNHANDLED;
        case types::poison_pill:
        case types::stop_after_calls:
            worker_->poison(envelope.type() == types::stop_after_calls);
            return Code::OK;
        default:
            if (is_lifecycle_signal(envelope.type()) || !is_sendable(envelope.type())) {
                return Code::UNHANDLED;
            }
            if (!worker_->give(context)) {
                put_back(envelope);
            }
            return Code::OK;
        }
    }

    bool takes_poison() const override { return true; }

    // A message from the queue of a pool must take the usual way, on which a late ask is skipped.
    bool passes_messages() const override {
        return worker_->settings().is_plain && worker_->state() == Offload::State::running;
    }

  private:
    void put_back(const Envelope &envelope) {
        Envelope *again = envelope.certain_copy();
        hold_ask(*again);
        self_.inbox().set_aside().push_front(again);
    }

    Cell &self_;
    const std::shared_ptr<Worker> worker_;
    bool restarts_ = false;
};

}  // namespace

Ptr<const Props> worker_proxy_props(const Props &actor, const std::shared_ptr<Worker> &worker) {
    const auto props = make_counted<Props>();
    props->make_behavior = [worker](Context &context) -> Result<std::unique_ptr<Behavior>> {
        return std::unique_ptr<Behavior>(std::make_unique<WorkerProxy>(context.self(), worker));
    };
    props->is_from_program = true;
    props->input_gate = worker;
    props->make_handler_observer = actor.make_handler_observer;
    props->mailbox = actor.mailbox;
    props->mailbox_capacity = actor.mailbox_capacity;
    props->mailbox_overflow = actor.mailbox_overflow;
    props->supervision = actor.supervision;
    const auto never_resume = [](Directive &directive) {  // only a restart has a pause before the next process
        directive = directive == Directive::resume ? Directive::restart : directive;
    };
    never_resume(props->supervision.directive);
    for (auto &entry : props->supervision.by_code) {
        never_resume(entry.second);
    }
    if (Backoff &backoff = props->supervision.backoff; backoff.least == 0) {
        backoff.least = 100 * kMillisecond;
        backoff.most = backoff.most > 0 ? backoff.most : 30 * kSecond;
    }
    return props;
}

}  // namespace motet
