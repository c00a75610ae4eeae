#include "core/features/worker/outlier_detector.h"

#include <algorithm>
#include <cmath>

namespace motet {

namespace {

// The suspicion is a cumulative sum (CUSUM) of the failures beyond the usual rate and a tolerance. Three failures in
// a row make a suspect in a pool that has had none.
constexpr double kToleratedRate = 0.15;
constexpr double kSuspectFrom = 2.5;
constexpr double kTrustedUpTo = 1;
constexpr double kMaxSuspicion = 4;
constexpr double kWeightOfJob = 1.0 / 32;  // in the usual rate

constexpr Nanos kLongestHold = 2 * kSecond;  // of a suspect that is needed

// Returns the logarithm of the likelihood of so many failures, at the rate that explains them best.
double log_likelihood(double failures, double jobs) {
    const auto part = [jobs](double count) { return count > 0 ? count * std::log(count / jobs) : 0; };
    return part(failures) + part(jobs - failures);
}

}  // namespace

void OutlierDetector::renew(Id id, bool on_probation) {
    remove(id);
    if (Member &member = members_[id]; on_probation) {
        member.suspicion = kMaxSuspicion;
        member.trial = Trial{.is_probation = true, .before_round = totals_};
    }
}

void OutlierDetector::remove(Id id) {
    if (const auto member = members_.extract(id)) {
        count_trusted(member.mapped(), -1);
        suspects_.erase(id);
    }
}

void OutlierDetector::count_trusted(const Member &member, int by) {
    if (member.runs && !member.trial) {
        trusted_ += by;
        trusted_with_room_ += member.has_room ? by : 0;
    }
    trusted_starting_ += member.starts && !member.trial ? by : 0;
}

OutlierDetector::Standing OutlierDetector::update(Id id, const Sample &sample, Nanos now) {
    Member &member = members_[id];
    count_trusted(member, -1);
    member.runs = member.starts = false;
    note_given(member, sample.given, now);
    for (const JobOutcome &job : sample.outcomes) {
        if (const CallOutcome outcome = discount_key(id, member, job); member.trial) {
            record_of_suspect(member, job, outcome, now);
        } else {
            record_of_trusted(member, outcome, now);
        }
    }
    Standing standing{.preference = sample.runs ? preference(member, now) : Preference::normal,
                      .has_peer = trusted_ > 0,
                      .is_suspect = member.trial.has_value(),
                      .evidence = member.trial ? verdict(*member.trial) : ""};
    if (standing.preference == Preference::avoided && now < end_of_hold(*member.trial)) {
        standing.review_at = end_of_hold(*member.trial);
    }
    if (member.trial && sample.runs) {
        suspects_.insert(id);
    } else {
        suspects_.erase(id);
    }
    member.runs = sample.runs;
    member.starts = sample.starts;
    member.has_room = sample.has_room;
    member.preference = standing.preference;
    count_trusted(member, 1);
    return standing;
}

std::vector<OutlierDetector::Id> OutlierDetector::outdated(Nanos now) const {
    std::vector<Id> ids;
    for (const Id id : suspects_) {
        if (const Member &member = members_.at(id); member.preference != preference(member, now)) {
            ids.push_back(id);
        }
    }
    return ids;
}

// Good requests must not wait for long beside a worker that may be healthy. So it gets a probe early if the peers are
// full and stand still, and a probe that is still open counts as a good sign when it has outlasted the failed ones.
Preference OutlierDetector::preference(const Member &member, Nanos now) const {
    if (!member.trial || trusted_ + trusted_starting_ == 0) {
        return Preference::normal;
    }
    const Trial &trial = *member.trial;
    const bool is_failing = trial.failing_since > 0;
    if (is_failing && trial.probe > 0 && now < end_of_hold(trial)) {
        return Preference::avoided;
    }
    if (totals_.given >= trial.probe_due) {
        return Preference::next;
    }
    const bool is_held = is_failing && trial.probe == 0 && (trusted_with_room_ > 0 || now < end_of_hold(trial));
    return is_held ? Preference::avoided : Preference::normal;
}

Nanos OutlierDetector::end_of_hold(const Trial &trial) const {
    return std::max(trial.held_at, trial.probe > 0 ? 0 : trusted_given_at_) + trial.held_for;
}

// Failures tend to come sooner than successes, so all rates are shares of the jobs that were given.
void OutlierDetector::note_given(Member &member, int64_t given, Nanos now) {
    const int64_t jobs = given - member.given;
    if (jobs <= 0) {
        return;
    }
    if (!member.trial) {
        totals_.given += jobs;
        trusted_given_at_ = now;
        usual_rate_ *= std::pow(1 - kWeightOfJob, static_cast<double>(jobs));
        member.suspicion = std::max(member.suspicion - static_cast<double>(jobs) * (usual_rate_ + kToleratedRate), 0.0);
    } else if (Trial &trial = *member.trial;
               member.preference == Preference::next || trial.gets_keys ||
               (member.preference == Preference::normal && trial.failing_since > 0 && trial.probe == 0)) {
        begin_probe(trial, member.given + 1, now);
        totals_.given += jobs - 1;
    } else {
        totals_.given += jobs;
    }
    member.given = given;
}

// A probe teaches nothing unless the peers have had a result since the last one, so such probes become rarer. The
// weight of the peers in a round is limited, or a long time of good requests would outweigh a burst of bad ones.
void OutlierDetector::begin_probe(Trial &trial, int64_t number, Nanos now) {
    constexpr double kMaxWeight = 8;
    constexpr int64_t kMaxRounds = 128;  // older ones would hide a new fault
    constexpr int kMaxDoublings = 6;
    const int64_t ended = totals_.ended_by_trusted - trial.before_round.ended_by_trusted;
    if (ended > 0) {
        if (trial.evidence.rounds >= kMaxRounds) {
            trial.evidence = {};
        }
        const int64_t failed = totals_.failed - trial.before_round.failed;
        const auto jobs = static_cast<double>(std::max({ended, failed, totals_.given - trial.before_round.given}));
        const double weight = std::min(jobs, kMaxWeight);
        trial.evidence.open.insert(number);
        ++trial.evidence.rounds;
        trial.evidence.peer_jobs += weight;
        trial.evidence.peer_failures += weight * static_cast<double>(failed) / jobs;
        trial.before_round = totals_;
    }
    trial.doublings = ended > 0 ? 0 : std::min(trial.doublings + 1, kMaxDoublings);
    trial.probes.insert(number);
    trial.probe = number;
    trial.probe_at = now;
    trial.held_at = now;
    trial.held_for = std::min(2 * trial.fails_within + 50 * kMillisecond, kLongestHold);
    plan_probe(trial);
}

void OutlierDetector::plan_probe(Trial &trial) {
    trial.probe_due = totals_.given + static_cast<int64_t>((1 + random_.below(8)) << trial.doublings);
}

CallOutcome OutlierDetector::discount_key(Id id, Member &member, const JobOutcome &job) {
    constexpr size_t kSeveral = 3;
    constexpr size_t kMaxKeys = 256;
    if (!job.key || job.outcome == CallOutcome::neutral) {
        return job.outcome;
    }
    if (job.outcome == CallOutcome::success) {
        member.failing_keys.clear();
    } else if (member.failing_keys.size() < kSeveral) {
        member.failing_keys.insert(*job.key);
    }
    const auto known = std::ranges::find(failed_keys_, *job.key, &std::pair<uint64_t, Id>::first);
    if (job.outcome == CallOutcome::success) {
        if (known != failed_keys_.end() && known->second != id) {
            failed_keys_.erase(known);
        }
    } else if (known != failed_keys_.end()) {
        return member.failing_keys.size() < kSeveral ? CallOutcome::neutral : CallOutcome::failure;
    } else if (failed_keys_.emplace_back(*job.key, id); failed_keys_.size() > kMaxKeys) {
        failed_keys_.pop_front();
    }
    return job.outcome;
}

void OutlierDetector::record_of_trusted(Member &member, CallOutcome outcome, Nanos now) {
    if (outcome == CallOutcome::neutral) {  // takes back what note_given() has subtracted
        member.suspicion += member.suspicion > 0 ? usual_rate_ + kToleratedRate : 0;
        member.suspicion = std::min(member.suspicion, kSuspectFrom);
        return;
    }
    ++totals_.ended_by_trusted;
    if (outcome == CallOutcome::failure) {
        ++totals_.failed;
        usual_rate_ = std::min(usual_rate_ + kWeightOfJob, 1.0);
        if (++member.suspicion >= kSuspectFrom) {
            member.trial = Trial{.given_before = member.given, .before_round = totals_};
            hold_back(*member.trial, now);
        }
    }
}

void OutlierDetector::record_of_suspect(Member &member, const JobOutcome &job, CallOutcome outcome, Nanos now) {
    const int64_t number = job.number;
    Trial &trial = *member.trial;
    const bool has_failed = outcome == CallOutcome::failure;
    trial.gets_keys = job.key.has_value();
    if (trial.probes.erase(number) == 0 && has_failed && number > trial.given_before && !job.key) {
        ++totals_.failed;  // keys are spread at random, so the other workers already have a fair sample of those
    }
    if (trial.evidence.open.erase(number) > 0) {
        trial.evidence.failed += has_failed ? 1 : 0;
        trial.evidence.rounds -= outcome == CallOutcome::neutral ? 1 : 0;
    }
    if (outcome == CallOutcome::neutral) {
        return;
    }
    member.suspicion = std::min(member.suspicion + (has_failed ? 1 : 0) - usual_rate_ - kToleratedRate, kMaxSuspicion);
    if (member.suspicion <= kTrustedUpTo) {
        member.suspicion = std::max(member.suspicion, 0.0);
        member.trial.reset();
    } else if (!has_failed) {
        trial.failing_since = 0;
        trial.probe = 0;
    } else if (number >= trial.probe || now >= end_of_hold(trial) || trial.failing_since == 0) {
        trial.fails_within = number == trial.probe ? now - trial.probe_at : trial.fails_within;
        hold_back(trial, now);
    }
}

void OutlierDetector::hold_back(Trial &trial, Nanos now) {
    trial.failing_since = trial.failing_since > 0 ? trial.failing_since : now;
    trial.held_at = now;
    trial.held_for = std::clamp((now - trial.failing_since) / (trusted_ > 0 ? 3 : 1), 20 * kMillisecond, kLongestHold);
    trial.probe = 0;
    plan_probe(trial);
}

// A likelihood-ratio test (G-test) of two rates. Chance gives a ratio of 16 less than once in a million trials.
std::string OutlierDetector::verdict(const Trial &trial) {
    const Evidence &seen = trial.evidence;
    if (seen.failed < (trial.is_probation ? 3 : 5)) {
        return {};
    }
    const auto rounds = static_cast<double>(seen.rounds);
    const auto failed = static_cast<double>(seen.failed);
    const double peer_rate = seen.peer_failures / seen.peer_jobs;
    const double ratio = log_likelihood(failed, rounds) + log_likelihood(seen.peer_failures, seen.peer_jobs) -
                         log_likelihood(failed + seen.peer_failures, rounds + seen.peer_jobs);
    if (failed / rounds < 2 * peer_rate + kToleratedRate || ratio < (trial.is_probation ? 8 : 16)) {
        return {};
    }
    return "it has failed " + std::to_string(seen.failed) + " of " + std::to_string(seen.rounds) +
           " sampled jobs, while its peers failed " + std::to_string(std::lround(100 * peer_rate)) + " % of theirs";
}

}  // namespace motet
