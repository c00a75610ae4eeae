#include "core/node/manage/problems.h"

#include <algorithm>
#include <set>

#include "core/base/machine.h"
#include "core/base/text.h"
#include "core/features/contract/contracts.h"
#include "core/sharding/partition/report.h"

namespace motet {

namespace {

// A program can also block its dispatcher outside of all handlers, for example the event loop of Python.
void find_stalled_dispatchers(System &system, const MonitorReport &report, std::vector<Problem> &problems) {
    const Nanos longest = system.config().duration("actor.slow-handler-after");
    for (const auto &[name, age] : system.dispatchers().stall_times(system.clock().mono())) {
        const auto blocks_it = [&dispatcher = name](const HandlerReport &handler) {
            return handler.dispatcher == dispatcher && !handler.waits;
        };
        if (longest > 0 && age >= longest && name != "blocking" && name != "pinned" &&
            std::none_of(report.handlers.begin(), report.handlers.end(), blocks_it)) {
            problems.push_back({ProblemKind::stuck,
                                "dispatcher \"" + name + "\" has work and has finished none for " +
                                    std::to_string(age / kSecond) + " s, though no handler blocks it",
                                {},
                                age});
            problems.back().subject = name;
        }
    }
}

// The transport refuses connections a little before the last descriptor is gone.
void check_resources(const ProcessUsage &usage, std::vector<Problem> &problems) {
    if (usage.file_limit > 0 && usage.files * 100 / 85 >= usage.file_limit) {
        problems.push_back({ProblemKind::files,
                            "the process uses " + std::to_string(usage.files) + " of its " +
                                std::to_string(usage.file_limit) +
                                " file descriptors, and each connection needs one; close files, or raise ulimit -n"});
    }
    if (const size_t limit = memory_limit(); usage.memory >= limit / 10 * 9) {
        problems.push_back({ProblemKind::memory, "the process uses " + std::to_string(usage.memory >> 20) + " of its " +
                                                     std::to_string(limit >> 20) + " MiB of memory"});
    }
}

void check_members(const ClusterSnapshot &cluster, std::vector<Problem> &problems) {
    constexpr Nanos kSlowLink = 200 * kMillisecond;
    if (!cluster.other_cluster.empty()) {
        problems.push_back(
            {ProblemKind::split, "a second cluster runs beside this one; a packet came " + cluster.other_cluster});
    }
    if (!cluster.table_failure.empty()) {
        problems.push_back(Problem{ProblemKind::store, cluster.table_failure}.about("members"));
    }
    std::vector<std::string> slow;
    Nanos longest = 0;
    for (const Member &member : cluster.members) {
        const auto link = cluster.links.find(member.uid());
        if (cluster.unreachable.contains(member.uid())) {
            problems.push_back({ProblemKind::unreachable, member.node.address.text() + " is unreachable"});
            problems.back().subject = member.node.address.text();
        } else if (link != cluster.links.end() && link->second.round_trip >= kSlowLink) {
            slow.push_back(member.node.address.text());
            longest = std::max(longest, link->second.round_trip);
        }
    }
    if (!slow.empty()) {
        problems.push_back({ProblemKind::link, "the link to " + joined(slow, " and ") +
                                                   " is slow: a round trip takes " +
                                                   std::to_string(longest / kMillisecond) + " ms"});
        problems.back().subject = joined(slow);
    }
}

// A node blames only its own clock, and only if most others agree, so that one wrong clock is one problem.
void check_clock(const ClusterSnapshot &cluster, std::vector<Problem> &problems) {
    constexpr Nanos kTolerance = 2 * kSecond;
    for (const int sign : {1, -1}) {
        std::vector<Nanos> differences;
        for (const auto &[uid, link] : cluster.links) {
            if (const Nanos difference = sign * link.clock_ahead.value_or(0); difference >= kTolerance) {
                differences.push_back(difference);
            }
        }
        if (2 * differences.size() > cluster.links.size()) {
            const Nanos seconds = (std::ranges::min(differences) / kMillisecond + 500) / 1000;
            problems.push_back(
                {ProblemKind::clock, "the clock of the node is " + std::to_string(seconds) +
                                         (sign > 0 ? " s behind" : " s ahead of") +
                                         " the other members, so its reminders come at the wrong time; check NTP"});
            problems.back().subject = sign > 0 ? "behind" : "ahead";
        }
    }
}

void check_types(System &system, std::vector<Problem> &problems) {
    constexpr size_t kMaxTypes = 5;
    std::set<std::string> types;
    for (const contract::Report &report : Contracts::of(system).reports()) {
        if (report.verdict == contract::Verdict::incompatible && types.size() < kMaxTypes &&
            types.insert(report.type).second) {
            problems.push_back(
                {ProblemKind::mismatch, "a type does not match: " + report.description, {}, 0, report.type});
        }
    }
}

// Trouble with the tables of one group explains no other problem.
bool is_outage(const Problem &problem) { return problem.kind == ProblemKind::store && problem.actor.group.empty(); }

bool is_effect_of(const Problem &problem, const Problem &cause) {
    const ProblemKind kind = problem.kind;
    if (is_outage(cause)) {
        return kind == ProblemKind::unready || kind == ProblemKind::partition || kind == ProblemKind::waits;
    }
    if (cause.kind == ProblemKind::throttled) {  // a handler that is stopped halfway looks busy
        return kind == ProblemKind::hot || kind == ProblemKind::backlog || kind == ProblemKind::pool ||
               kind == ProblemKind::paused;
    }
    if (cause.kind == ProblemKind::split) {
        return kind == ProblemKind::unready || kind == ProblemKind::partition;
    }
    if (cause.kind == ProblemKind::asks && kind == ProblemKind::lost) {
        return problem.type == cause.type && problem.cause == Code::TIMEOUT;
    }
    return kind == ProblemKind::waits && problem.actor.group == cause.actor.group &&
           (cause.kind == ProblemKind::asks || cause.kind == ProblemKind::stuck || cause.kind == ProblemKind::cycle ||
            cause.kind == ProblemKind::partition);
}

}  // namespace

ProcessUsage usage_of(const System &system) { return system.driver() ? ProcessUsage() : process_usage(); }

// A runtime without memory can stop reporting, so the problem stays until a report ends it.
void note_heap(System &system, uint64_t live, uint64_t limit) {
    constexpr Nanos kYear = 365 * 24 * 3600 * kSecond;
    const bool is_full = limit > 0 && live >= limit / 10 * 9;
    std::string text;
    if (is_full) {
        const std::string language = system.config().text("system.language");
        text = "the heap is full: " + std::to_string(live >> 20) + " of its " + std::to_string(limit >> 20) +
               " MiB are in use after a garbage collection; look for a leak, or raise " +
               (language == "java" ? "-Xmx"
                : language == "go" ? "GOMEMLIMIT"
                                   : "its limit");
    }
    system.monitor().note_problem("heap", "", {ProblemKind::memory, text}, is_full ? kYear : 0);
}

// Without its database, a node has one line for that, and one for the asks to all its targets.
void remove_effects(std::vector<Problem> &problems) {
    const std::vector<Problem> all = std::exchange(problems, {});
    const bool lacks_store = std::ranges::any_of(all, is_outage);
    for (const Problem &problem : all) {
        const bool is_repeated = lacks_store &&
                                 (problem.kind == ProblemKind::store || problem.kind == ProblemKind::asks) &&
                                 std::ranges::count(problems, problem.kind, &Problem::kind) > 0;
        if (!is_repeated &&
            std::ranges::none_of(all, [&](const Problem &cause) { return is_effect_of(problem, cause); })) {
            problems.push_back(problem);
        }
    }
}

std::vector<Problem> find_problems(System &system, const Health &health, const ClusterSnapshot &cluster,
                                   const MonitorReport &report, const ProcessUsage &usage) {
    std::vector<Problem> problems;
    check_types(system, problems);  // first, because it says more than the errors that follow from it
    problems.insert(problems.end(), report.problems.begin(), report.problems.end());
    find_stalled_dispatchers(system, report, problems);
    check_resources(usage, problems);
    check_members(cluster, problems);
    check_clock(cluster, problems);
    for (const PartitionsReport &each : partition_reports(system)) {
        if (!each.problem.empty()) {
            problems.push_back({ProblemKind::partition, each.problem, {each.group, each.group, {}}, each.longest_wait});
        }
    }
    if (const Status ready = health.ready(); !ready.ok() && !health.starts_or_ends()) {
        problems.push_back({ProblemKind::unready,
                            "it gets no work: " + (cluster.joining.empty()
                                                       ? ready.message()
                                                       : "the node has not joined its cluster: " + cluster.joining)});
        problems.back().subject = cluster.joining.empty() ? "" : "joining";
    }
    remove_effects(problems);
    return problems;
}

}  // namespace motet
