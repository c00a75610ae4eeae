#include "core/features/worker/job_reports.h"

#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <thread>
#include <vector>

#include "core/features/worker/given_jobs.h"
#include "core/local/actor/ask/call.h"
#include "core/local/actor/lifecycle/lifecycle_driver.h"
#include "core/local/actor/mailbox/mailbox_load.h"
#include "core/local/actor/system.h"

namespace motet {

// This process does not see the end of a stream that it has forwarded to another node.
static bool is_open_here(const ActorRef *sender) {
    return is_waiting_ask(sender) &&
           !(is_stream(sender) && sender->call()->place().seen().stage == CallPlace::Stage::sent);
}

// An ask that is still open has been forwarded, and one that has timed out may only have waited for too long.
static CallOutcome outcome_of_ask(const Call &call) {
    return call.status() == Call::kReplied ? outcome_of(call.result()) : CallOutcome::neutral;
}

// The member of a failed batch remains a job until it has run alone. Otherwise the parent would send another batch
// before it has learned of any failure.
static bool is_repeated(const Call *call) { return call && call->is_isolated() && !call->is_stream(); }

// A job travels with its envelope as a hop. So it notices every way in which the engine drops the message.
class JobReports::Job final : public Hop {
  public:
    Job(JobReports &reports, Cell &actor, const Envelope &message, int64_t number)
        : Hop("worker", Ptr<const Hop>(message.last_hop())), reports_(&reports), actor_(&actor), number_(number) {}

    // The parent accounts for the jobs that an actor has left at its end.
    ~Job() override {
        if (!has_ended_.load() && !actor_->stopped()) {
            reports_->send(JobReport::Kind::ended, number_);
        }
    }

    // Returns nullptr if the message is not an unfinished job.
    static const Job *of(const Envelope &message) {
        for (const Hop *hop = message.last_hop(); hop; hop = hop->before()) {
            if (const auto *job = dynamic_cast<const Job *>(hop)) {
                return job->has_ended_.load() ? nullptr : job;
            }
        }
        return nullptr;
    }

    void begin() const { reports_->send(JobReport::Kind::begun, number_); }
    void end(const Envelope &message, Code code) const {
        if (!has_ended_.exchange(true)) {
            reports_->report_end(number_, message, code);
        }
    }

  private:
    const Ptr<JobReports> reports_;
    const Ptr<Cell> actor_;
    const int64_t number_;
    mutable std::atomic<bool> has_ended_{false};
};

class JobReports::Observer final : public HandlerObserver {
  public:
    Observer(Ptr<JobReports> reports, const Cell &actor) : reports_(std::move(reports)), actor_(actor) {
        const std::lock_guard lock(reports_->mutex_);
        reports_->observers_.insert(this);
    }
    ~Observer() override {
        const std::lock_guard lock(reports_->mutex_);
        reports_->observers_.erase(this);
    }

    // A handler that sends the items of a stream itself, as that of a task does, is only as old as its last item.
    Nanos handler_age(Nanos now) const {
        if (const Ref ask = stream()) {
            const Call::Progress progress = ask->call()->progress();
            return items_.tick(now, progress.is_writable || !is_open_here(ask.get()),
                               progress.items + static_cast<uint64_t>(busy_since_.load()));
        }
        const Nanos since = busy_since_.load();
        return since > 0 ? now - since : 0;
    }

    bool is_awaited() const { return is_open_here(ask().get()); }
    bool runs_signal() const { return busy_since_.load() == kInSignal; }

    // An actor that pauses before a restart is idle.
    bool awaits_turn() const { return !stream() && !MailboxLoad(actor_).is_idle(); }

    // The time of a start has its own limit. A batch runs as long as its first message.
    void begins(const Envelope &envelope) override {
        const bool is_lifecycle = is_lifecycle_signal(envelope.type());
        if (is_lifecycle || !first_ || first_ == &envelope) {
            first_ = &envelope;
            busy_since_.store(is_lifecycle ? kInSignal : reports_->clock_.mono());
            set_ask(Call::of(envelope.sender()) ? hold(envelope.sender()) : nullptr);
        }
        if (envelope.type() == types::pre_restart) {  // also after a failure that was not that of a handler
            report_restart(JobReport::Kind::restarts);
        }
        if (const Job *job = Job::of(envelope)) {
            job->begin();
        }
    }

    void ended(const Envelope &envelope, Code code) override {
        reports_->handled_.fetch_add(1, std::memory_order_relaxed);
        if (first_ == &envelope) {
            first_ = nullptr;
            busy_since_.store(0);
            set_ask(nullptr);
        }
        const bool is_start = envelope.type() == types::pre_start || envelope.type() == types::post_restart;
        if (code != Code::OK && !is_declined(code)) {  // before the end of the job, after which the next one is given
            if (Supervisor(actor_.props().supervision).decide(code, FailedAt::work).directive == Directive::restart) {
                report_restart(JobReport::Kind::restarts);
            }
        } else if (is_start) {
            report_restart(JobReport::Kind::restarted);
        }
        if (const Job *job = Job::of(envelope)) {
            job->end(envelope, code);
        } else if (is_start && (code == Code::OK || is_declined(code))) {
            (void)reports_->channel_.send({"failing", ""});
        }
    }

  private:
    static constexpr Nanos kInSignal = -1;

    Ref ask() const {
        const std::lock_guard lock(mutex_);
        return ask_;
    }
    Ref stream() const {
        const Ref own = ask();
        return is_stream(own.get()) ? own : nullptr;
    }
    void set_ask(Ref next) {
        const std::lock_guard lock(mutex_);
        std::swap(ask_, next);
    }

    // If the actor of the process is a pool, its other routees still work.
    void report_restart(JobReport::Kind kind) const {
        if (!actor_.parent()->routing()) {
            reports_->send(kind, 0);
        }
    }

    const Ptr<JobReports> reports_;
    const Cell &actor_;                 // owns this object
    const Envelope *first_ = nullptr;   // of the messages that have begun; only compared
    std::atomic<Nanos> busy_since_{0};  // 0: idle
    mutable std::mutex mutex_;
    Ref ask_ MOTET_GUARDED_BY(mutex_);  // the sender of first_, if that is a call
    mutable Stall items_;               // only for the thread of the heartbeats
};

class JobReports::Intake final : public Routing {
  public:
    Intake(Ptr<JobReports> reports, Ptr<Cell> actor) : reports_(std::move(reports)), actor_(std::move(actor)) {}

    bool routes(TypeId) const override { return true; }
    int64_t waiting() const override { return 0; }
    void close(Cell &) override {}

    Code route(Envelope *envelope, Cell &) override {
        const int64_t number = ++reports_->arrived_;
        if (actor_->stopped()) {  // the parent knows that this job has not begun
            envelope->destroy();
            return Code::OK;
        }
        envelope->pass_own(make_counted<Job>(*reports_, *actor_, *envelope, number));
        if (actor_->routing() || envelope->type() == types::child_envelope) {  // its handler may have no observer
            reports_->send(JobReport::Kind::begun, number);
        }
        return actor_->deliver(envelope);
    }

  private:
    const Ptr<JobReports> reports_;
    const Ptr<Cell> actor_;
};

void JobReports::observe(Props &actor) {
    constexpr size_t kMaxReason = 2048;  // bytes
    const Ptr<JobReports> reports(this);
    actor.make_handler_observer = [reports](Cell &cell) { return std::make_unique<Observer>(reports, cell); };
    actor.on_failure = [reports](FailedAt at, std::string_view text) {
        if (at == FailedAt::start || at == FailedAt::restart) {
            (void)reports->channel_.send(
                {"failing", "its actor cannot start: " + std::string(text.substr(0, kMaxReason))});
        }
    };
}

Ptr<const Props> JobReports::intake_props(Cell &actor) {
    struct Idle final : Behavior {
        Code receive(Context &, const Envelope &) override { return Code::UNHANDLED; }
    };
    const auto props = Props::internal([](Context &) { return std::make_unique<Idle>(); });
    props->make_routing = [reports = Ptr<JobReports>(this), cell = Ptr<Cell>(&actor)] {
        return std::make_unique<Intake>(reports, cell);
    };
    return props;
}

// The parent needs to know of a begin only after a crash, so that causes no signal.
void JobReports::send(JobReport::Kind kind, int64_t number, CallOutcome outcome) {
    const auto signal = [this] { return channel_.send({"reports"}); };
    const std::lock_guard lock(ring_mutex_);
    while (!ring_.write({kind, number, outcome}) && signal()) {
        std::this_thread::sleep_for(std::chrono::milliseconds(1));
    }
    if (kind != JobReport::Kind::begun && ring_.take_request()) {
        (void)signal();
    }
}

// code: of the handler. It is the outcome of a tell.
void JobReports::report_end(int64_t number, const Envelope &message, Code code) {
    const Call *call = Call::of(message.sender());
    if (!is_open_here(message.sender())) {
        return send(JobReport::Kind::ended, number, call ? outcome_of_ask(*call) : outcome_of(code));
    }
    if (!is_repeated(call)) {
        send(JobReport::Kind::kept, number);  // first, because a heartbeat can report the answer at once
    }
    std::unique_lock lock(mutex_);
    if (kept_.size() >= kMaxKept) {
        lock.unlock();
        send(JobReport::Kind::kept, number);
        return send(JobReport::Kind::answered, number);
    }
    kept_.emplace(number, hold(message.sender()));
    lock.unlock();
    if (call) {  // a stream counts as work, and a failure as a sign of sickness, so neither can wait for a heartbeat
        const auto ended = [self = Ptr<JobReports>(this), number](Code) { self->report_answer(number); };
        message.sender()->call()->wait(static_cast<uint64_t>(number), Call::Until::ended, ended);
    }
}

// Only the first call for a number has an effect.
void JobReports::report_answer(int64_t number) {
    std::unique_lock lock(mutex_);
    const auto ask = kept_.extract(number);
    if (ask && is_stream(ask.mapped().get())) {
        const Call &call = *ask.mapped()->call();
        earlier_items_ += call.progress().items + (call.status() == Call::kReplied ? 1 : 0);
    }
    lock.unlock();
    if (ask) {
        const Call *call = ask.mapped()->call();
        if (is_repeated(call)) {
            send(JobReport::Kind::kept, number);  // the parent ignores a second one
        }
        send(JobReport::Kind::answered, number, call ? outcome_of_ask(*call) : CallOutcome::neutral);
    }
}

// Producers of streams run outside of handlers. One that hangs shows in two ways: no stream sends an item although some
// may, or it blocks the thread that should begin the next handler. A process that is only slow still makes progress.
Nanos JobReports::longest_standstill() {
    const Nanos now = clock_.mono();
    uint64_t items = earlier_items_;
    bool may_send = false;
    for (const auto &[number, ask] : kept_) {
        if (is_stream(ask.get())) {
            const Call::Progress progress = ask->call()->progress();
            items += progress.items;
            may_send = may_send || (progress.is_writable && is_open_here(ask.get()));
        }
    }
    const bool may_begin = std::ranges::any_of(observers_, &Observer::awaits_turn) &&
                           std::ranges::none_of(observers_, &Observer::runs_signal);
    Nanos longest =
        std::max(streams_.tick(now, may_send, items), messages_.tick(now, may_begin, items + handled_.load()));
    for (const Observer *observer : observers_) {
        longest = std::max(longest, observer->handler_age(now));
    }
    return longest;
}

void JobReports::send_heartbeat() {
    std::vector<int64_t> answered;
    Nanos age = 0;
    bool is_awaited = false;
    {
        const std::lock_guard lock(mutex_);
        age = longest_standstill();
        is_awaited = std::ranges::any_of(observers_, &Observer::is_awaited);
        for (const auto &[number, ask] : kept_) {
            if (!is_open_here(ask.get())) {
                answered.push_back(number);
            }
        }
    }
    for (const int64_t number : answered) {
        report_answer(number);
    }
    int64_t pages = 0;
    std::ifstream("/proc/self/statm") >> pages >> pages;  // the second number is the resident part
    (void)channel_.send({"alive", std::to_string(arrived_.load()), std::to_string(age),
                         std::to_string(pages * sysconf(_SC_PAGESIZE)), is_awaited ? "1" : "0"});
}

void JobReports::close() {
    std::map<int64_t, Ref> released;  // after the lock
    const std::lock_guard lock(mutex_);
    released.swap(kept_);
}

}  // namespace motet
