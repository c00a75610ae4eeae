#include "core/entity/task/task_report.h"

#include "core/base/text.h"

namespace motet::durable {

void report_tasks(std::span<const store::TasksOfKind> kinds, store::Millis now, StoreReport &report) {
    constexpr Nanos kOld = 10 * kSecond;
    constexpr size_t kMaxProblems = 20;
    std::vector<Problem> &problems = report.waiting.problems;
    report.tasks = {};
    for (const store::TasksOfKind &each : kinds) {
        const auto have = [&](int64_t count) {
            return std::to_string(count) + (count == 1 ? " task" : " tasks") + " of the kind " + printable(each.kind) +
                   (count == 1 ? " has " : " have ");
        };
        const Nanos age = each.waiting > 0 ? (now - each.since) * kMillisecond : 0;
        const Nanos failing = each.failing > 0 ? (now - each.failing_since) * kMillisecond : 0;
        report.tasks = {report.tasks.waiting + each.waiting, report.tasks.running + each.running};
        if (problems.size() < kMaxProblems && !each.has_host && age >= kOld) {
            const std::string text = "waited for " + std::to_string(age / kSecond) + " s, and no node serves it";
            problems.push_back({ProblemKind::unhosted, have(each.waiting) + text, {}, age});
        } else if (problems.size() < kMaxProblems && failing >= kOld) {
            const std::string text = "failed, and not ended after up to " + std::to_string(failing / kSecond) + " s: ";
            problems.push_back({ProblemKind::post, have(each.failing) + text + printable(each.error), {}, failing});
        }
    }
}

}  // namespace motet::durable
