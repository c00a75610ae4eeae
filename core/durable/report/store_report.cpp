#include "core/durable/report/store_report.h"

#include <algorithm>

#include "core/base/text.h"
#include "core/durable/report/actor_names.h"

namespace motet::durable {

void StoreLatency::add(Nanos time, Nanos now) {
    sum_ += static_cast<double>(time);
    sum_of_squares_ += static_cast<double>(time) * static_cast<double>(time);
    if (now >= second_ends_) {
        seconds_.add(static_cast<Nanos>(sum_of_squares_ / std::max(sum_, 1.0)));
        second_ends_ = now + kSecond;
        sum_ = sum_of_squares_ = 0;
    }
}

Nanos StoreReport::wait(Nanos now) const {
    return std::max<Nanos>(now - (error.empty() ? busy_since.value_or(now) : failing_since), 0);
}

// The first blocker is the one that waits for no other.
std::string describe_blockers(std::span<const store::Holder> blockers, const std::string &deed) {
    const store::Holder &first = blockers.front();
    const std::string rest = joined(blockers.subspan(1), " and ", std::mem_fn(&store::Holder::name));
    return first.name + " " + deed +
           (first.age > 0 ? ", in a transaction that is " + std::to_string(first.age / 1000) + " s old" : "") + "; " +
           first.remedy + (rest.empty() ? "" : "; also in the way: " + rest);
}

std::string StoreReport::TableWait::describe(Nanos now) const {
    const std::string more = std::to_string(others) + (others == 1 ? " more key have" : " more keys have");
    return name_in_text(actor) + (others == 0 ? " has" : " and " + more) + " waited for " + tables + " for " +
           std::to_string((now - since) / kSecond) + " s: " + printable(why);
}

// The trigger of one table can use up the patience of a commit, and a single connection can break. Neither says
// anything about the store, so only the request after that counts.
std::string StoreReport::trouble(Nanos now) const {
    if (!error.empty() && (failures > 1 || id.empty())) {
        return "the store " + name + " fails: " + error;
    }
    if (!rival.empty()) {
        return rival;
    }
    return wait(now) < kSlowAfter + patience
               ? ""
               : "the store " + name + " has not answered for " + std::to_string(wait(now) / kSecond) + " s";
}

void StoreReport::add_problems(Nanos now, std::vector<Problem> &problems, const std::string &blocker) const {
    constexpr Nanos kSlowRound = 250 * kMillisecond;
    constexpr Nanos kLongWait = 500 * kMillisecond;
    constexpr Nanos kIsShown = 30 * kSecond;
    constexpr Nanos kLateReminder = 60 * kSecond;
    if (const std::string text = trouble(now); !text.empty()) {
        problems.push_back({text == rival ? ProblemKind::split : ProblemKind::store,
                            "durable entities wait, because " + (text == rival || blocker.empty() ? text : blocker),
                            {},
                            wait(now)});
    } else if (const Nanos time = latency.usual(); time >= kSlowRound) {
        problems.push_back({ProblemKind::slow_store, "the store " + name + " is slow: its requests take " +
                                                         std::to_string(time / kMillisecond) +
                                                         " ms, and each call that changes an entity waits for them"});
    }
    for (const TableWait &each : waits) {
        if (error.empty() && now - each.since >= kLongWait) {
            problems.push_back({ProblemKind::store, each.describe(now), id_in_console(each.actor), now - each.since});
        }
    }
    if (error.empty() && !jobs.recent(now).empty() && jobs.last - jobs.since >= kSlowAfter) {
        problems.push_back({ProblemKind::store,
                            "some requests to the store " + name + " keep failing: " + jobs.error,
                            {},
                            now - jobs.since});
        problems.back().subject = "jobs";
    }
    if (!lost_claim.empty() && now - lost_claim_at < kIsShown) {
        problems.push_back({ProblemKind::claims, lost_claim, {}, now - lost_claim_at});
    }
    if (lag >= kLateReminder) {
        problems.push_back({ProblemKind::backlog, "reminders are up to " + std::to_string(lag / kSecond) + " s late"});
    }
    if (!tables.text.empty()) {
        problems.push_back(tables);
    }
    problems.insert(problems.end(), findings.begin(), findings.end());
    problems.insert(problems.end(), waiting.problems.begin(), waiting.problems.end());
    if (parked > 0) {
        problems.push_back({ProblemKind::parked,
                            "the store " + name + " has " + (parked == store::Survey::kMaxParked ? "at least " : "") +
                                std::to_string(parked) + (parked == 1 ? " parked call" : " parked calls") +
                                "; `motet state parked` shows the errors",
                            first_parked});
        problems.back().subject = "calls";
    }
}

}  // namespace motet::durable
