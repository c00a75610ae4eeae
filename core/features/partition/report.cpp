#include "core/features/partition/report.h"

#include <algorithm>
#include <map>

#include "core/features/partition/singletons.h"
#include "core/local/actor/system.h"

namespace motet {

static std::string describe_wait(const PartitionsReport &report, const LocalPartition &longest, size_t partitions) {
    const Assignment assignment = longest.assignment();
    const std::string cause = !assignment.owner ? longest.allocator->describe_missing_owner()
                              : !assignment.reachable
                                  ? "its owner " + assignment.owner->address.text() + " is unreachable"
                                  : "it belongs to " + assignment.owner->address.text() +
                                        ", where it starts when all members have confirmed that it has ended";
    const std::string what =
        report.count == 0 ? "the singleton " : "partition " + std::to_string(longest.number) + " of ";
    return std::to_string(report.waiting) + " messages have waited up to " +
           std::to_string(report.longest_wait / kSecond) + " s for " + what + report.group +
           (partitions > 1 ? " and " + std::to_string(partitions - 1) + " more" : "") + ": " + cause;
}

std::vector<PartitionsReport> Singletons::reports(Nanos now) {
    constexpr Nanos kUsualWait = 5 * kSecond;
    std::map<std::string, PartitionsReport> reports;
    std::map<std::string, std::map<size_t, Ptr<LocalPartition>>> waits;  // by path and number
    {
        const std::lock_guard lock(mutex_);
        for (const Spawned &each : spawned_) {
            if (!each.actor->stopped()) {
                reports[each.allocator->path()] = {each.allocator->path(), each.count, {}, each.allocator->starts};
            }
        }
        for (const HeldPartition *held : running_) {
            if (const auto report = reports.find(held->partition().allocator->path()); report != reports.end()) {
                report->second.here.push_back(held->partition().number);
            }
        }
        for (const HeldPartition *held : waiting_) {
            if (held->partition().waiting > 0 && reports.contains(held->partition().allocator->path())) {
                waits[held->partition().allocator->path()][held->partition().number] =
                    Ptr<LocalPartition>(&held->partition());
            }
        }
    }
    std::vector<PartitionsReport> list;
    for (auto &[path, report] : reports) {
        std::sort(report.here.begin(), report.here.end());
        const LocalPartition *longest = nullptr;
        for (const auto &[number, partition] : waits[path]) {
            const Nanos since = partition->waiting_since;
            report.waiting += partition->waiting;
            if (now - since > report.longest_wait) {
                report.longest_wait = now - since;
                longest = partition.get();
            }
        }
        if (report.longest_wait >= kUsualWait) {
            report.problem = describe_wait(report, *longest, waits[path].size());
        }
        list.push_back(std::move(report));
    }
    return list;
}

std::string Singletons::explain_wait(const std::string &path) {
    Ptr<Allocator> allocator;
    {
        const std::lock_guard lock(mutex_);
        for (const Spawned &each : spawned_) {
            if (each.allocator->path() == (each.count == 0 ? path : path.substr(0, path.rfind('/')))) {
                allocator = each.allocator;
            }
        }
    }
    return allocator ? allocator->describe_missing_store() : "";
}

std::vector<PartitionsReport> partition_reports(System &system) {
    Singletons *singletons = system.extensions().find<Singletons>();
    return singletons ? singletons->reports(system.clock().mono()) : std::vector<PartitionsReport>();
}

}  // namespace motet
