#include "core/features/worker/sickness_check.h"

#include <algorithm>
#include <utility>

namespace motet {

std::string SicknessCheck::sickness(const WorkerProcess *process, const WorkerProcess::State &state) const {
    return process == process_.get() && !evidence_.empty() ? evidence_
           : state.report.empty()                          ? ""
                                                           : "it reports " + state.report;
}

SicknessCheck::Finding SicknessCheck::update(const Ptr<WorkerProcess> &process, bool has_room, bool is_needed,
                                             Nanos now) {
    if (process != process_) {
        follow(process);
    }
    if (!process) {
        return {};
    }
    const WorkerProcess::State state = process->state();
    OutlierDetector::Sample sample{.has_room = has_room, .outcomes = process->jobs().take_outcomes()};
    sample.given = process->jobs().given();
    sample.runs = state.intake && state.failing.empty() && state.report.empty() && evidence_.empty();
    sample.starts = !state.intake && !state.ended && state.failing.empty();
    OutlierDetector::Standing standing = compare(sample, now);
    preference_.store(standing.preference);
    is_paused_ = standing.preference == Preference::avoided && !standing.has_peer;
    is_proven_ = is_proven_ || std::ranges::any_of(sample.outcomes, [](const JobOutcome &job) {
                     return job.outcome != CallOutcome::failure;
                 });
    if (evidence_.empty() && !standing.evidence.empty()) {
        evidence_ = std::move(standing.evidence);
    }
    if (evidence_.empty() && state.report.empty()) {
        sick_since_ = 0;
        ejections_ = sample.runs && !standing.is_suspect ? 0 : ejections_;
        return {};
    }
    sick_since_ = sick_since_ > 0 ? sick_since_ : now;
    // The router takes most messages back, which needs a moment.
    const Nanos wait = std::max(evidence_.empty() ? kTimeToRecover : 0,
                                standing.has_peer && !(is_needed && now - sick_since_ >= kSecond) ? pause() : 0);
    // A process that has never been ready may report that it still loads. Its limit is the timeout of its start.
    if (state.intake && now - sick_since_ >= wait && !std::exchange(is_due_, true)) {
        ++ejections_;
    }
    return {.sickness = sickness(process.get(), state), .age = now - sick_since_, .pid = state.pid, .is_due = is_due_};
}

Nanos SicknessCheck::pause() const {
    constexpr Nanos kFirst = 30 * kSecond;
    constexpr Nanos kLongest = 600 * kSecond;
    return ejections_ == 0 ? 0 : std::min(kFirst << std::min(ejections_ - 1, 5), kLongest);
}

void SicknessCheck::follow(const Ptr<WorkerProcess> &process) {
    if (pool_) {
        const std::lock_guard lock(pool_->mutex);
        pool_->detector.remove(id());
        pool_->processes.erase(id());
        if (process) {
            pool_->processes.emplace(id(), process);
            pool_->detector.renew(id(), ejections_ > 0);
        }
    }
    process_ = process;
    preference_.store(Preference::normal);
    evidence_.clear();
    sick_since_ = 0;
    is_due_ = false;
    is_proven_ = is_paused_ = false;
}

// The thread of a suspect sleeps while it has no job, so the peers wake it when it may have one again.
OutlierDetector::Standing SicknessCheck::compare(const OutlierDetector::Sample &sample, Nanos now) {
    if (!pool_) {
        return {};
    }
    const std::lock_guard lock(pool_->mutex);
    OutlierDetector::Standing standing = pool_->detector.update(id(), sample, now);
    process_->wake_at(standing.review_at);
    for (const OutlierDetector::Id other : pool_->detector.outdated(now)) {
        pool_->processes.at(other)->wake_at(now);
    }
    return standing;
}

bool SicknessCheck::note_crash(Nanos now) { return now < std::exchange(crash_counts_until_, now + 120 * kSecond); }

}  // namespace motet
