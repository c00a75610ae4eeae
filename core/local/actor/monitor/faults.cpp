#include "core/local/actor/monitor/faults.h"

#include <algorithm>

#include "core/local/actor/monitor/groups.h"
#include "core/local/actor/path.h"

namespace motet {

// Returns a path in which the ids of actors are "*". The address stays.
static std::string target_pattern(std::string_view target) {
    if (is_lasting_path(target)) {
        return std::string(target.substr(0, target.find('/'))) + "/*";
    }
    const size_t scheme = target.find("://");
    const size_t path = scheme == std::string_view::npos ? 0 : std::min(target.find('/', scheme + 3), target.size());
    return std::string(target.substr(0, path)) + name_pattern(target.substr(path));
}

// No actor waits for a late reply, a canceled ask, or an event of the engine for an actor that has stopped.
static bool is_missed(const LostReport &lost) {
    return lost.cause != Code::CANCELED && lost.target.find("/temp/") == std::string::npos &&
           !(lost.cause == Code::STOPPED && lost.type.starts_with("motet."));
}

void Faults::Burst::add(Nanos now) {
    if (count == 0 || now - last >= kQuiet) {
        *this = {.first = now};
    }
    ++count;
    last = now;
}

void Faults::add_failure(ActorId actor, std::string_view text, Now now) {
    constexpr size_t kLongestText = 200;
    const std::lock_guard lock(mutex_);
    Failures &failures = failures_[actor.group];
    failures.burst.add(now.mono);
    failures.text = text.substr(0, std::min(text.find('\n'), kLongestText));
    failures.actor = std::move(actor);
}

void Faults::add_lost(Code cause, std::string_view target, const std::string &type, Now now) {
    constexpr size_t kMaxKinds = 32;
    constexpr size_t kLongestTarget = 300;
    target = target.substr(0, kLongestTarget);
    const auto key = std::tuple(cause, target_pattern(target), type);
    const int64_t now_ms = now.wall / kMillisecond;
    const std::lock_guard lock(mutex_);
    ++all_lost_;
    if (lost_.size() == kMaxKinds && !lost_.contains(key)) {  // forget the least that has happened lately
        const auto weight = [&now](const Burst &burst) {
            return std::pair(now.mono - burst.last < Burst::kQuiet ? burst.count : 0, burst.last);
        };
        lost_.erase(std::min_element(lost_.begin(), lost_.end(), [&weight](const auto &a, const auto &b) {
            return weight(a.second.burst) < weight(b.second.burst);
        }));
    }
    Lost &lost = lost_[key];
    if (lost.report.count == 0) {
        lost.report = {cause, std::string(target), type, 0, now_ms};
    } else if (lost.report.target != target) {
        lost.report.target = std::get<1>(key);
    }
    lost.burst.add(now.mono);
    ++lost.report.count;
    lost.report.last_ms = now_ms;
}

void Faults::add_note(const char *source, const std::string &subject, Note note) {
    constexpr size_t kMaxGroups = 10;
    const std::lock_guard lock(mutex_);
    std::map<std::string, Note> &notes = notes_[source];
    std::erase_if(notes, [&](const auto &each) { return each.second.until <= note.at || each.first == subject; });
    std::map<std::string_view, size_t> of_group;
    for (const auto &[other_subject, other] : notes) {
        ++of_group[other.problem.actor.group];
    }
    if (++of_group[note.problem.actor.group] <= kMaxProblemsOfGroup && of_group.size() <= kMaxGroups &&
        note.until > note.at) {
        notes.emplace(subject, std::move(note));
    }
}

void Faults::report(Nanos now, MonitorReport &into) const {
    const std::lock_guard lock(mutex_);
    for (const auto &[source, notes] : notes_) {
        for (const auto &[subject, note] : notes) {
            if (now < note.until) {
                into.problems.emplace_back(note.problem).age += std::max<Nanos>(now - note.at, 0);
            }
        }
    }
    for (const auto &[group, failures] : failures_) {
        if (const Burst &burst = failures.burst; burst.is_problem(now)) {
            into.problems.push_back({ProblemKind::failing,
                                     "the handlers of " + group + " have failed " + std::to_string(burst.count) +
                                         " times, last in " + failures.actor.text() + ": " + failures.text,
                                     failures.actor, now - burst.first, group});
        }
    }
    for (const auto &[key, lost] : lost_) {
        const LostReport &report = into.lost.emplace_back(lost.report);
        if (!lost.burst.is_problem(now) || !is_missed(report)) {
            continue;
        }
        const bool is_full = report.cause == Code::MAILBOX_FULL;
        const std::string messages = std::to_string(lost.burst.count) + " messages " + report.type;
        into.problems.push_back(
            {is_full                               ? ProblemKind::full
             : report.cause == Code::TYPE_MISMATCH ? ProblemKind::mismatch
                                                   : ProblemKind::lost,
             is_full ? "the mailbox of " + report.target + " is full, and has refused " + messages
                     : messages + " to " + report.target + " were not delivered: " + code_name(report.cause),
             {report.target, {}, {}},
             now - lost.burst.first,
             report.type});
        into.problems.back().cause = report.cause;
        into.problems.back().subject = report.target + ' ' + report.type + ' ' + code_name(report.cause);
    }
    std::sort(into.lost.begin(), into.lost.end(),
              [](const LostReport &a, const LostReport &b) { return a.last_ms > b.last_ms; });
}

uint64_t Faults::lost() const {
    const std::lock_guard lock(mutex_);
    return all_lost_;
}

}  // namespace motet
