#include "core/process/worker_proxy.h"

#include "core/actor/actor_timers.h"
#include "core/actor/context.h"
#include "core/actor/stash.h"
#include "core/actor/system.h"
#include "core/process/worker_processes.h"

namespace motet {

namespace {

class WorkerProxy final : public Behavior {
  public:
    // All instances of a proxy share process, so a new one can wait for the process of the one before.
    WorkerProxy(std::shared_ptr<const WorkerSettings> settings, Ptr<WorkerProcess> &process)
        : settings_(std::move(settings)), process_(process), phase_(process ? Phase::replacing : Phase::running) {}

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
    Code on_change(Context &context);
    Code on_end(Context &context, const std::string &failure);
    Code start_process(Context &context);
    Code poison(Context &context, Phase next);

    const std::shared_ptr<const WorkerSettings> settings_;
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
        (void)context.forward(*actor_);
        return Code::OK;
    }
    if (const Code kept = context.self().stash().push(envelope.copy()); kept != Code::OK) {  // also a PoisonPill
        context.drop(kept);
    }
    return process_ ? Code::OK : start_process(context);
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
    props->make_behavior =
        [shared = std::make_shared<const WorkerSettings>(std::move(settings)),
         process = std::make_shared<Ptr<WorkerProcess>>()](Context &) -> Result<std::unique_ptr<Behavior>> {
        return std::unique_ptr<Behavior>(std::make_unique<WorkerProxy>(shared, *process));
    };
    props->make_handler_observer = actor.make_handler_observer;
    props->mailbox = actor.mailbox;
    props->mailbox_capacity = actor.mailbox_capacity;
    props->stash_capacity = actor.stash_capacity > 0 ? actor.stash_capacity : kMostWaitingForWorker;
    props->supervision = actor.supervision;
    if (Backoff &backoff = props->supervision.backoff; backoff.least == 0) {
        backoff.least = 100 * kMillisecond;
        backoff.most = backoff.most > 0 ? backoff.most : 30 * kSecond;
    }
    return props;
}

}  // namespace motet
