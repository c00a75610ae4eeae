#include "core/local/actor/monitor/diagnosis.h"

#include <algorithm>
#include <map>
#include <set>

namespace motet {

static std::string percent_text(double share) {
    return std::to_string(std::min(static_cast<int>(share * 100), 100)) + " %";
}

static std::string waiting_text(int64_t waiting) {
    return waiting == 0   ? ""
           : waiting == 1 ? ", and 1 message waits"
                          : ", and " + std::to_string(waiting) + " messages wait";
}

std::string describe_handler(const HandlerReport &handler) {
    return "has handled " + handler.type + " for " + std::to_string(handler.age / kSecond) + " s" +
           (handler.waits ? ", in which it awaits something" : "") + waiting_text(handler.waiting);
}

// A handler that blocks is a cause, and one that awaits is mostly a victim. So those come first.
static void find_stuck(MonitorReport &report, Nanos slow_after) {
    std::map<std::string, size_t> named;
    for (const bool waits : {false, true}) {
        for (const HandlerReport &handler : report.handlers) {
            if (handler.waits == waits && handler.age >= slow_after &&
                ++named[handler.id.group] <= kMaxProblemsOfGroup) {
                report.problems.push_back({ProblemKind::stuck, handler.id.text() + " " + describe_handler(handler),
                                           handler.id, handler.age, handler.type, handler.trace, handler.stack});
            }
        }
    }
}

// A backlog that the actor works off within moments is usual under load.
static void find_overload(MonitorReport &report, const ActorReport &actor, const GroupReport &group) {
    constexpr Nanos kLeastAge = 3 * kSecond;
    constexpr double kLongestDelay = 2;  // seconds
    constexpr int64_t kLeastActors = 10;
    constexpr double kHotShare = 0.3;
    constexpr double kHotBusy = 0.6;
    const double rate = actor.message_rate > 0 ? actor.message_rate : group.message_rate;
    const bool is_behind = actor.backlog_age >= kLeastAge && static_cast<double>(actor.waiting) > kLongestDelay * rate;
    const double share = group.message_rate > 0 ? actor.message_rate / group.message_rate : 0;
    // An actor that cannot keep up handles a smaller share than it gets.
    const bool has_most_waiting = is_behind && 2 * actor.waiting > group.waiting;
    if (group.actors >= kLeastActors && actor.busy >= kHotBusy && (share >= kHotShare || has_most_waiting)) {
        report.problems.push_back({ProblemKind::hot,
                                   actor.id.text() + " handles " + percent_text(share) + " of the messages of " +
                                       std::to_string(group.actors) + " actors, is busy " + percent_text(actor.busy) +
                                       " of the time" + waiting_text(actor.waiting),
                                   actor.id, actor.backlog_age});
    } else if (is_behind) {
        report.problems.push_back({ProblemKind::backlog,
                                   actor.id.text() + " handles " +
                                       std::to_string(static_cast<int64_t>(actor.message_rate)) + " messages a second" +
                                       waiting_text(actor.waiting),
                                   actor.id, actor.backlog_age});
    }
}

void diagnose(MonitorReport &report, Nanos slow_after) {
    std::set<std::string> stuck;
    if (slow_after > 0) {
        find_stuck(report, slow_after);
        for (const HandlerReport &handler : report.handlers) {
            if (handler.age >= slow_after) {
                stuck.insert(handler.id.path);
            }
        }
    }
    for (const ActorReport &actor : report.actors) {
        const auto group = std::find_if(report.groups.begin(), report.groups.end(),
                                        [&actor](const GroupReport &each) { return each.name == actor.id.group; });
        if (group != report.groups.end() && !stuck.contains(actor.id.path)) {
            find_overload(report, actor, *group);
        }
    }
}

}  // namespace motet
