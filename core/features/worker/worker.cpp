#include "core/features/worker/worker.h"

#include <algorithm>

#include "core/base/random.h"
#include "core/base/text.h"
#include "core/features/worker/relay.h"
#include "core/features/worker/worker_processes.h"
#include "core/local/actor/system.h"
#include "core/remote/peer/remote_ref.h"

namespace motet {

void Worker::on_accepting(std::function<void()> listener) {
    auto shared = listener ? std::make_shared<const std::function<void()>>(std::move(listener)) : nullptr;
    const std::lock_guard lock(mutex_);
    listener_.swap(shared);
}

void Worker::catch_up() {
    {
        const std::lock_guard lock(mutex_);
        catching_up_at_ = catching_up_at_ > 0 ? catching_up_at_ : clock_.mono();
    }
    update();
}

std::string Worker::problem() const {
    const std::lock_guard lock(mutex_);
    return is_available() ? "" : failure_.empty() ? "it is starting" : failure_;
}

void Worker::attach(Cell &proxy) {
    {
        const std::lock_guard lock(mutex_);
        proxy_ = Ptr<Cell>(&proxy);
        phase_ = Phase::active;
    }
    update();
}

void Worker::detach(bool is_restart) {
    Ptr<Cell> released;  // after the lock
    const std::lock_guard lock(mutex_);
    released = std::exchange(proxy_, nullptr);
    phase_ = Phase::detached;
    Effects none;
    stop_all(is_restart);
    publish(none, clock_.mono());
}

void Worker::poison(bool awaits_calls) {
    {
        const std::lock_guard lock(mutex_);
        phase_ = Phase::poisoned;
        awaits_calls_ = awaits_calls;
    }
    update();
}

Inbox::Popped Worker::take(Cell &cell) {
    Envelope *next = cell.inbox().set_aside().empty() ? continue_batch(*cell.locked_mailbox()) : nullptr;
    return next ? Inbox::Popped{next} : Offload::take(cell);
}

bool Worker::give(Context &context) {
    const Envelope &message = *context.envelope();
    Ptr<WorkerProcess> process;
    Ref intake;
    int64_t batch_size = 1;
    bool is_relayed = false;
    {
        const std::lock_guard lock(mutex_);
        process = phase_ == Phase::active && accepts() ? current_ : nullptr;
        if (process) {
            WorkerProcess::State state = process->state();
            intake = std::move(state.intake);
            batch_size = state.batch_size;
            is_relayed = state.is_relayed;
        }
        phase_ = phase_ == Phase::dormant ? Phase::active : phase_;
        holds_message_ = true;  // so that the process does not end meanwhile
    }
    if (intake && intake->is_cut_off()) {
        process->disconnect();
        intake = nullptr;
    }
    const bool is_taken = intake && !wait_if_full(*intake, message.payload().size()) && process->jobs().add(message);
    if (is_taken && pass_job(context, *intake, is_relayed) != Code::OK) {
        process->jobs().withdraw();  // it is a dead letter
    }
    if (is_taken && batch_size > 1) {
        run_.note_given(message.type(), batch_size);
    }
    if (process) {
        process->jobs().read_reports();
    }
    {
        const std::lock_guard lock(mutex_);
        holds_message_ = !is_taken;
        busy_at_ = clock_.mono();
    }
    update();
    return is_taken;
}

// Returns true if the queue to the process cannot take a payload of this size yet.
bool Worker::wait_if_full(ActorRef &intake, size_t bytes) {
    auto *remote = dynamic_cast<RemoteRef *>(&intake);
    if (!remote || !remote->is_full(bytes)) {
        return false;
    }
    is_queue_full_.store(true);
    remote->notify_writable(bytes, [self = shared_from_this()](Code) {
        self->is_queue_full_.store(false);
        self->update();
    });
    return true;
}

// A replacement can be over before an operator has looked, so the problem stays for a while after it.
static void report_sickness(const SicknessCheck::Finding &finding, const Cell &proxy, int index) {
    const ActorId id = ActorMonitor::id_of(proxy);
    const std::string text = "worker process " + std::to_string(finding.pid) + " of " + id.text() +
                             ", with the index " + std::to_string(index) + ", was taken out: " + finding.sickness;
    proxy.system().monitor().note_problem("workers", id.path, {ProblemKind::sick, text, id, finding.age},
                                          finding.is_due ? 30 * kSecond : 3 * kSecond);
}

static void report_crash_loop(const WorkerProcess &last, const std::string &failure, const Cell &proxy) {
    const ActorId id = ActorMonitor::id_of(proxy);
    const std::string text = "the worker processes of " + id.group + " keep failing: " + failure.substr(0, 300) +
                             (last.last_words().empty() ? "" : "; it last wrote: " + last.last_words().substr(0, 300));
    proxy.system().monitor().note_problem("workers", id.group, {ProblemKind::sick, printable(text), id}, 30 * kSecond);
}

void Worker::update() {
    for (bool again = true; std::exchange(again, false);) {
        std::unique_lock lock(mutex_);
        const Effects effects = decide();
        const Ptr<Cell> proxy = proxy_;
        const std::shared_ptr<const std::function<void()>> listener = listener_;
        lock.unlock();
        if (!proxy) {
            return;
        }
        System &system = proxy->system();
        for (const auto &[level, line] : effects.log) {
            system.log().write(level, [&, &text = line] { return proxy->public_path() + ": " + text; });
        }
        if (effects.stop || !effects.fail.empty()) {
            proxy->deliver_system(new SystemMessage{.kind = effects.stop ? SystemKind::stop : SystemKind::fail,
                                                    .subject = {},
                                                    .code = effects.stop ? Code::OK : Code::FAILED,
                                                    .text = effects.fail});
        }
        if (!effects.finding.sickness.empty()) {
            report_sickness(effects.finding, *proxy, settings_->index);
        }
        if (effects.crashed) {
            report_crash_loop(*effects.crashed, effects.fail, *proxy);
        }
        if (Routing *routing = effects.gives_back ? proxy->parent()->routing() : nullptr) {
            routing->take_back(*proxy, *proxy->parent());
        }
        if (effects.resume) {
            if (listener) {
                (*listener)();
            }
            if (effects.has_held_message || proxy->locked_mailbox()->waiting() > 0) {
                proxy->wake();
            }
        }
        if (effects.start) {
            const Status started = system.extensions().find<WorkerProcesses>()->run(
                effects.start, *proxy, [self = shared_from_this()] { self->update(); });
            again = !started.ok();
            if (again) {
                effects.start->abandon("no worker process was started: " + std::string(code_text(started.code())));
            }
        }
    }
}

Worker::Effects Worker::decide() {
    Effects effects;
    const Nanos now = clock_.mono();
    remove_ended(effects, now);
    if (phase_ == Phase::active && current_) {
        recycle(effects, current_->state(), now);
    }
    retired_.stop_finished(now);
    publish(effects, now);
    check_health(effects, now);
    end_if_unneeded(effects, now);
    if (phase_ == Phase::active && !current_ && retired_.empty()) {
        current_ = create(effects, now);
    }
    publish(effects, now);
    return effects;
}

void Worker::remove_ended(Effects &effects, Nanos now) {
    retired_.remove_ended([&](const std::string &failure) { effects.log.emplace_back(LogLevel::warning, failure); });
    if (successor_ && successor_->state().ended) {
        effects.log.emplace_back(LogLevel::warning,
                                 "the worker process is not recycled yet, because its successor has ended: " +
                                     successor_->state().failure);
        successor_ = nullptr;
        recycle_at_ = now + kSuccessorPause;
    }
    if (!current_ || !current_->state().ended) {
        return;
    }
    const Ptr<WorkerProcess> ended = std::exchange(current_, nullptr);
    failure_ = ended->state().failure;
    const bool fails = phase_ == Phase::active && !failure_.empty() && catching_up_at_ == 0;
    stop_all(fails);
    if (fails) {
        effects.fail = failure_;
        effects.crashed = health_.note_crash(now) ? ended : nullptr;
        phase_ = Phase::dormant;  // the proxy takes no message until its supervisor lets it continue
        return;
    }
    if (!failure_.empty()) {
        effects.log.emplace_back(LogLevel::warning, failure_);
    }
    phase_ = Phase::poisoned;
}

// A successor gets its first job when the old process has finished its last one, so that jobs stay in order.
void Worker::recycle(Effects &effects, const WorkerProcess::State &current, Nanos now) {
    if (successor_ && successor_->state().intake && !holds_message_ && current_->jobs().unfinished() == 0) {
        retired_.take(current_, now + kLongestRetirement);
        current_ = std::exchange(successor_, nullptr);
    } else if (!successor_ && retired_.empty() && current.intake && !current.wear.empty() && now >= recycle_at_ &&
               catching_up_at_ == 0) {
        effects.log.emplace_back(LogLevel::info, "the worker process is recycled: " + current.wear);
        successor_ = create(effects, now);
    }
}

static bool takes_jobs(const Ptr<WorkerProcess> &process) {
    const WorkerProcess::State state = process ? process->state() : WorkerProcess::State();
    return state.intake && state.failing.empty();
}

// Retires the process at once, because it is sick. A new one starts when it has exited.
void Worker::eject(Effects &effects, const std::string &reason, Nanos now) {
    if (takes_jobs(current_)) {
        effects.log.emplace_back(LogLevel::warning, "the worker process gets no more work, and is replaced: " + reason);
        retired_.take(successor_);
        retired_.take(current_, now + settings_->grace_period);
    }
}

void Worker::end_if_unneeded(Effects &effects, Nanos now) {
    const bool runs = state() == State::running;
    if (!runs || unfinished() > 0 || !retired_.empty() ||
        (settings_->idle_timeout > 0 && current_->jobs().has_open_asks())) {
        busy_at_ = now;
    }
    if (phase_ == Phase::active && settings_->idle_timeout > 0 && now - busy_at_ >= settings_->idle_timeout) {
        stop_all();
        phase_ = Phase::dormant;
    }
    const bool is_too_late = catching_up_at_ > 0 && !is_available() &&
                             (state() == State::failed || now - catching_up_at_ > settings_->stop_timeout);
    if (phase_ == Phase::poisoned && (!current_ || current_->jobs().unfinished() == 0) &&
        !(awaits_calls_ && (open_streams() > 0 || (current_ && current_->jobs().has_open_asks())))) {
        stop_all();
    }
    if (proxy_ && (is_too_late || (phase_ == Phase::poisoned && !current_ && retired_.empty()))) {
        effects.stop = true;
        phase_ = Phase::detached;
    }
}

// While the system closes, a message that went to another routee could arrive there too late.
void Worker::check_health(Effects &effects, Nanos now) {
    const bool was_avoided = is_avoided();
    const bool has_waiting = proxy_ && (holds_message_ || proxy_->locked_mailbox()->waiting() > 0);
    effects.finding = health_.update(current_, accepts() && is_available(), has_waiting, now);
    effects.resume |= was_avoided && !is_avoided() && accepts();
    effects.gives_back = has_waiting && catching_up_at_ == 0 &&
                         (state() == State::failed || !effects.finding.sickness.empty() || is_avoided());
    if (effects.finding.is_due && phase_ == Phase::active && catching_up_at_ == 0) {
        failure_ = effects.finding.sickness;  // until the next process runs
        eject(effects, failure_, now);
    }
}

void Worker::publish(Effects &effects, Nanos now) {
    const WorkerProcess::State current = current_ ? current_->state() : WorkerProcess::State();
    const std::string sickness = current.intake ? health_.sickness(current_.get(), current) : "";
    const bool runs = current.intake && current.failing.empty() && sickness.empty() && current_->jobs().restart() == 0;
    if (runs || !current.failing.empty()) {
        failure_ = current.failing;
    } else if (!sickness.empty()) {
        failure_ = sickness;
    }
    const int64_t jobs = current_ ? current_->jobs().unfinished() : 0;
    const int64_t streams = open_streams();
    const int64_t most_streams =
        settings_->max_streams > 0 && catching_up_at_ == 0 ? settings_->max_streams : INT64_MAX;
    const bool has_space = current_ && jobs < capacity(current, now) && current_->jobs().streams().all < most_streams &&
                           (current.most_jobs == 0 || jobs < current.most_jobs) &&
                           current_->jobs().unfinished_bytes() < current.most_bytes;
    const bool accepting =
        phase_ == Phase::dormant || (phase_ == Phase::active && runs && has_space && !is_queue_full_.load());
    if (current_ && jobs + streams > 0 && !(accepting && settings_->is_plain)) {
        current_->watch_jobs();  // a pool compares the work of its routees
    }
    const State next = runs                       ? State::running
                       : !failure_.empty()        ? State::failed
                       : phase_ == Phase::dormant ? State::dormant
                                                  : State::starting;
    const bool has_changed = state_.exchange(next) != next;
    if (const bool accepted = accepts_.exchange(accepting); accepting && (!accepted || has_changed)) {
        effects.resume = true;
        effects.has_held_message |= std::exchange(holds_message_, false);  // it is taken again, or has expired
    }
    unfinished_.store(jobs + streams + (holds_message_ ? 1 : 0));
}

// Returns how many unfinished jobs the current process may have.
int64_t Worker::capacity(const WorkerProcess::State &current, Nanos now) {
    if (health_.is_paused() && catching_up_at_ == 0) {
        return 0;
    }
    if (catching_up_at_ > 0 || (successor_ && successor_->state().intake)) {
        return 1;
    }
    if (current.batch_size > 1 && health_.is_unproven()) {  // a broken device would fail two whole batches
        return 1;
    }
    if (settings_->max_in_flight > 0) {
        return std::max(settings_->max_in_flight, current.batch_size);
    }
    // With room for only one batch, the part that runs and the part that waits would each be half a batch.
    const int64_t least = current.batch_size > 1 ? 2 * std::min<int64_t>(current.batch_size, INT32_MAX) : 1;
    return std::max(least, settings_->is_plain ? pace_.update(now, current_->jobs().finished()) : 1);
}

// Returns the streams of all processes whose handlers have returned. An actor that is about to stop cuts its streams,
// so they do not count then.
int64_t Worker::open_streams() {
    const int64_t count = (current_ ? current_->jobs().streams().producing : 0) + retired_.open_streams();
    return catching_up_at_ > 0 ? 0 : count;
}

Ptr<WorkerProcess> Worker::create(Effects &effects, Nanos now) {
    const double chance = Random::keyed(proxy_->incarnation(), static_cast<uint64_t>(now)).unit();
    effects.start = make_counted<WorkerProcess>(settings_, chance);
    return effects.start;
}

// spares_retired: the answers of an earlier process must not be cut because its successor has crashed.
void Worker::stop_all(bool spares_retired) {
    retired_.take(successor_);
    retired_.take(current_);
    retired_.stop_finished(spares_retired ? clock_.mono() : INT64_MAX);
}

}  // namespace motet
