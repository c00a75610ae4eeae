#include "core/features/worker/given_jobs.h"

#include <algorithm>
#include <utility>

#include "core/local/actor/ask/ask.h"
#include "core/local/actor/ask/call.h"
#include "core/local/actor/offload.h"
#include "core/local/actor/system.h"

namespace motet {

bool is_waiting_ask(const ActorRef *sender) {
    const Call *call = Call::of(sender);
    return sender && sender->awaits_answer() && (!call || call->status() == Code::OK);
}

// A mailbox rounds the size of a message up.
static int64_t bytes_in_mailbox(const Envelope &message) { return static_cast<int64_t>(message.payload().size()) + 64; }

// The job stays a holder of its ask. So the loss of the connection does not end the ask before close() knows the
// reason.
bool GivenJobs::add(const Envelope &message) {
    Job job{decltype(Job::message)(message.copy())};
    const std::lock_guard lock(mutex_);
    if (is_closed_ || !job.message) {
        return false;
    }
    unfinished_.emplace(++given_, std::move(job));
    unfinished_bytes_ += bytes_in_mailbox(message);
    if (const std::optional<uint64_t> key = KeyedHop::key_of(message); key && keys_.size() < kMaxKept) {
        keys_.emplace(given_, *key);
    }
    unfinished_streams_ += is_stream(message.sender()) ? 1 : 0;
    if (message.sender()) {
        message.sender()->add_holder();
    }
    return true;
}

void GivenJobs::withdraw() {
    const std::lock_guard lock(mutex_);
    keys_.erase(given_);
    if (const auto job = unfinished_.extract(given_--)) {
        unfinished_streams_ -= is_stream(job.mapped().message->sender()) ? 1 : 0;
        unfinished_bytes_ -= bytes_in_mailbox(*job.mapped().message);
    }
}

Status GivenJobs::open(const Descriptor &reports) {
    const std::lock_guard lock(mutex_);
    return reports_.map(reports);
}

void GivenJobs::read_reports() {
    const std::lock_guard lock(mutex_);
    for (uint64_t count = 0; count < ReportRing::kCapacity; ++count) {  // a faulty process can report without an end
        const std::optional<JobReport> report = reports_.read();
        if (!report) {
            return;
        }
        on_report(*report);
    }
}

bool GivenJobs::request_signal() {
    const std::lock_guard lock(mutex_);
    return reports_.request_signal();
}

void GivenJobs::on_report(JobReport report) {
    if (report.kind == JobReport::Kind::restarts || report.kind == JobReport::Kind::restarted) {
        // Attempts that fail belong to the same restart.
        restarts_ += report.kind == JobReport::Kind::restarts && !is_restarting_ ? 1 : 0;
        is_restarting_ = report.kind == JobReport::Kind::restarts;
        return;
    }
    if (report.kind == JobReport::Kind::answered) {
        producing_.erase(report.number);
        if (auto ask = kept_.extract(report.number)) {
            note_answered(std::move(ask.mapped()));
        }
        return note_outcome(report);
    }
    const auto found = unfinished_.find(report.number);
    if (found == unfinished_.end()) {
        return;
    }
    if (report.kind == JobReport::Kind::begun) {
        found->second.has_begun = true;
        return;
    }
    const auto job = unfinished_.extract(found);
    const ActorRef *ask = job.mapped().message->sender();
    unfinished_bytes_ -= bytes_in_mailbox(*job.mapped().message);
    if (report.kind == JobReport::Kind::ended) {
        note_outcome(report);
    }
    if (is_stream(ask)) {
        --unfinished_streams_;
        if (report.kind == JobReport::Kind::kept && producing_.size() < kMaxKept) {
            producing_.insert(report.number);
        }
    }
    if (!is_waiting_ask(ask)) {
        return;
    }
    if (report.kind == JobReport::Kind::ended) {
        note_answered(hold(ask));
    } else if (kept_.size() < kMaxKept) {
        kept_.emplace(report.number, hold(ask));
    }
}

// The outcomes of a process that has been replaced are never taken.
void GivenJobs::note_outcome(const JobReport &report) {
    const auto key = keys_.extract(report.number);
    if (outcomes_.size() < ReportRing::kCapacity) {
        outcomes_.push_back({report.number, report.outcome, key ? std::optional(key.mapped()) : std::nullopt});
    }
}

std::vector<JobOutcome> GivenJobs::take_outcomes() {
    const std::lock_guard lock(mutex_);
    return std::exchange(outcomes_, {});
}

int64_t GivenJobs::unfinished_bytes() const {
    const std::lock_guard lock(mutex_);
    return unfinished_bytes_;
}

void GivenJobs::note_answered(Ref ask) {
    answered_.push_back(std::move(ask));
    while (!answered_.empty() && (answered_.size() > kMaxAnswered || !is_waiting_ask(answered_.front().get()))) {
        answered_.pop_front();
    }
}

int64_t GivenJobs::given() const {
    const std::lock_guard lock(mutex_);
    return given_;
}

int64_t GivenJobs::finished() const {
    const std::lock_guard lock(mutex_);
    return given_ - static_cast<int64_t>(unfinished_.size());
}

int64_t GivenJobs::unfinished() const {
    const std::lock_guard lock(mutex_);
    return static_cast<int64_t>(unfinished_.size());
}

int64_t GivenJobs::restart() const {
    const std::lock_guard lock(mutex_);
    return is_restarting_ ? restarts_ : 0;
}

bool GivenJobs::has_open_asks() {
    const std::lock_guard lock(mutex_);
    while (!kept_.empty() && !is_waiting_ask(kept_.begin()->second.get())) {
        kept_.erase(kept_.begin());
    }
    return !kept_.empty();
}

GivenJobs::Streams GivenJobs::streams() const {
    const std::lock_guard lock(mutex_);
    const auto producing = static_cast<int64_t>(producing_.size());
    return {producing, producing + unfinished_streams_};
}

void GivenJobs::list_asks(std::vector<Ref> &asks) const {
    const std::lock_guard lock(mutex_);
    asks.reserve(asks.size() + unfinished_.size() + kept_.size());
    for (const auto &[number, job] : unfinished_) {
        if (is_waiting_ask(job.message->sender())) {
            asks.push_back(hold(job.message->sender()));
        }
    }
    for (const auto &[number, ask] : kept_) {
        if (is_waiting_ask(ask.get())) {
            asks.push_back(ask);
        }
    }
}

bool GivenJobs::is_awaited() const {
    const auto waits = [](const ActorRef *sender) { return Ask::from(sender) && sender->awaits_answer(); };
    const std::lock_guard lock(mutex_);
    return std::ranges::any_of(unfinished_, [&](const auto &job) { return waits(job.second.message->sender()); }) ||
           std::ranges::any_of(kept_, [&](const auto &ask) { return waits(ask.second.get()); }) ||
           std::ranges::any_of(answered_, [&](const Ref &ask) { return waits(ask.get()); });
}

void GivenJobs::close(const ActorRef &proxy, const std::string &reason, bool was_orderly) {
    std::unique_lock lock(mutex_);
    is_closed_ = true;
    std::map<int64_t, Job> unfinished = std::move(unfinished_);
    const std::map<int64_t, Ref> kept = std::move(kept_);
    const std::deque<Ref> answered = std::move(answered_);
    unfinished_.clear();
    kept_.clear();
    answered_.clear();
    producing_.clear();
    unfinished_streams_ = 0;
    unfinished_bytes_ = 0;
    lock.unlock();
    const std::string text = "ask to " + proxy.public_path() + ": " + reason;
    const auto fail = [&](const ActorRef *ask, const TraceContext &trace, Code code) {
        if (ask && ask->awaits_answer()) {
            Ask::fail(ask, trace, code, text + (code == Code::FAILED ? "" : "; the handler had not begun"), &proxy);
        }
    };
    for (auto &[number, job] : unfinished) {
        fail(job.message->sender(), job.message->trace(), job.has_begun ? Code::FAILED : Code::NOT_BEGUN);
        proxy.system().dead_letters().take(job.message.release(), job.has_begun ? Code::UNREACHABLE : Code::STOPPED,
                                           proxy, 0, reason);
    }
    for (const auto &[number, ask] : kept) {
        fail(ask.get(), {}, Code::FAILED);
    }
    for (const Ref &ask : answered) {
        fail(was_orderly ? nullptr : ask.get(), {}, Code::FAILED);
    }
}

}  // namespace motet
