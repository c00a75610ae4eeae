#include "core/features/worker/worker_proxy.h"

#include "core/features/worker/worker_processes.h"
#include "core/local/actor/actor_timers.h"
#include "core/local/actor/context.h"
#include "core/local/actor/open_asks.h"
#include "core/local/actor/stash.h"
#include "core/local/actor/system.h"
#include "core/remote/peer/remote_ref.h"

namespace motet {

namespace {

// What all instances of a proxy share.
struct ProxyState {
    Ptr<WorkerProcess> process;        // a new instance waits for the process of the one before
    std::atomic<bool> is_full{false};  // the queue to the worker; messages then stay in the mailbox of the proxy
};

class WorkerProxy final : public Behavior {
  public:
    WorkerProxy(std::shared_ptr<const WorkerSettings> settings, std::shared_ptr<ProxyState> shared)
        : settings_(std::move(settings)), shared_(std::move(shared)), process_(shared_->process),
          phase_(process_ ? Phase::replacing : Phase::running) {}

    Code receive(Context &context, const Envelope &envelope) override;
    bool takes_poison() const override { return true; }

  private:
    enum class Phase {
        running,    // the process starts or runs, or there is none
        replacing,  // the process of the instance before must end first
        idle,       // the actor has received a PoisonPill, because no messages came
        stopping,   // the actor has received the PoisonPill of this proxy
    };

    static constexpr int64_t kPoison = 1;  // a timer
    static constexpr Nanos kPoisonAgain = 10 * kSecond;

    Code on_message(Context &context, const Envelope &envelope);
    Code forward(Context &context, const Envelope &envelope);
    Code on_change(Context &context);
    Code on_end(Context &context, const std::string &failure);
    Code start_process(Context &context);
    Code poison(Context &context, Phase next);

    const std::shared_ptr<const WorkerSettings> settings_;
    const std::shared_ptr<ProxyState> shared_;
    Ptr<WorkerProcess> &process_;  // nullptr: none runs
    Phase phase_;
    Ref actor_;  // while messages are forwarded
};

Code stop_proxy(Context &context) {
    context.self().deliver_system(SystemMessage::certain({SystemKind::stop, {}}));
    return Code::OK;
}

Code WorkerProxy::receive(Context &context, const Envelope &envelope) {
    switch (envelope.type()) {
    case types::pre_start:
    case types::post_restart:
        return process_ ? on_change(context) : start_process(context);
    case types::pre_restart:
    case types::post_stop:
        if (process_) {
            process_->stop();
        }
        return Code::OK;
    case types::check:
        return process_ ? on_change(context) : Code::OK;
    case types::receive_timeout:
        return actor_ ? poison(context, Phase::idle) : Code::OK;
    default:
        return is_sendable(envelope.type()) ? on_message(context, envelope) : Code::UNHANDLED;
    }
}

// A message that can be neither forwarded nor kept becomes a dead letter. The proxy does not fail.
Code WorkerProxy::on_message(Context &context, const Envelope &envelope) {
    if (envelope.type() == types::poison_pill && (actor_ || !process_)) {
        return actor_ ? poison(context, Phase::stopping) : stop_proxy(context);
    }
    if (actor_) {
        return forward(context, envelope);
    }
    if (const Code kept = context.self().stash().push(envelope.copy()); kept != Code::OK) {  // also a PoisonPill
        context.drop(kept);
    }
    return process_ ? Code::OK : start_process(context);
}

// If the worker is slow, the mailbox of the proxy fills up, and its senders get MAILBOX_FULL.
Code WorkerProxy::forward(Context &context, const Envelope &envelope) {
    auto *remote = dynamic_cast<RemoteRef *>(actor_.get());
    Envelope *again = remote && remote->is_full(envelope.payload().size()) ? envelope.copy() : nullptr;
    if (!again) {
        (void)context.forward(*actor_);
        return Code::OK;
    }
    hold_ask(*again);
    context.self().inbox().set_aside().push_front(again);
    shared_->is_full.store(true);
    patiently([&] {
        remote->notify_writable(envelope.payload().size(),
                                [shared = shared_, proxy = Ptr<Cell>(&context.self())](Code) {
                                    shared->is_full.store(false);
                                    proxy->nudge();
                                });
    });
    return Code::OK;
}

Code WorkerProxy::on_change(Context &context) {
    const WorkerProcess::State state = process_->state();
    if (state.ended) {
        return on_end(context, state.failure);
    }
    if (phase_ == Phase::running) {
        actor_ = state.actor;
    } else if (phase_ != Phase::replacing && state.actor) {  // repeated by the timer, because a message can be lost
        (void)state.actor->tell(types::poison_pill, {}, nullptr, context.trace());
    }
    if (!actor_) {
        return Code::OK;
    }
    (void)context.unstash_all();
    return context.self().timers().set_receive_timeout(settings_->idle_timeout).code();
}

Code WorkerProxy::on_end(Context &context, const std::string &failure) {
    const Phase phase = std::exchange(phase_, Phase::running);
    process_ = nullptr;
    actor_ = nullptr;
    context.self().timers().cancel(kPoison);
    if (phase == Phase::replacing) {
        return start_process(context);
    }
    if (phase == Phase::stopping && !failure.empty()) {
        context.system().log().warning(context.self().path() + ": " + failure);
    }
    if (phase == Phase::stopping || (phase == Phase::running && failure.empty())) {
        return stop_proxy(context);
    }
    (void)context.unstash_all();  // the first of them starts the next process
    return failure.empty() ? Code::OK : context.fail(Code::FAILED, failure);
}

Code WorkerProxy::start_process(Context &context) {
    WorkerProcesses *const processes = context.system().extensions().find<WorkerProcesses>();
    Result<Ptr<WorkerProcess>> started = processes->run(settings_, context.self());
    if (!started.ok()) {
        return context.fail(started.status().code(), started.status().message());
    }
    process_ = std::move(started.value());
    return Code::OK;
}

// The actor stops after the messages that were forwarded, and then the process exits.
Code WorkerProxy::poison(Context &context, Phase next) {
    phase_ = next;
    actor_ = nullptr;
    (void)context.self().timers().set_receive_timeout(0);
    return context.self().timers().start(kPoison, {.interval = kPoisonAgain}, types::check, {}, {}).code();
}

}  // namespace

Ptr<const Props> worker_proxy_props(const Props &actor, WorkerSettings settings) {
    constexpr int64_t kMostWaitingForWorker = 100'000;  // messages
    const auto props = make_counted<Props>();
    const auto shared = std::make_shared<ProxyState>();
    props->make_behavior = [fixed = std::make_shared<const WorkerSettings>(std::move(settings)),
                            shared](Context &) -> Result<std::unique_ptr<Behavior>> {
        return std::unique_ptr<Behavior>(std::make_unique<WorkerProxy>(fixed, shared));
    };
    props->may_act = [shared] { return !shared->is_full.load(); };
    props->make_handler_observer = actor.make_handler_observer;
    props->mailbox = actor.mailbox;
    props->mailbox_capacity = actor.mailbox_capacity;
    props->mailbox_overflow = actor.mailbox_overflow;
    props->stash_capacity = actor.stash_capacity > 0 ? actor.stash_capacity : kMostWaitingForWorker;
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
