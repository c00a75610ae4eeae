#include "core/entity/delivery/waiting_messages.h"

#include <algorithm>

#include "core/base/text.h"
#include "core/entity/report/actor_names.h"

namespace motet::durable {

std::string describe_waiting(int64_t count, const ActorId &oldest, Nanos age, const char *about_path) {
    return std::to_string(count) + (count == 1 ? " stored message waits for " : " stored messages wait for ") +
           printable(oldest.group) + about_path + "; the oldest" +
           (oldest.key.empty() ? "" : ", for " + oldest.path + ",") + " has waited for " +
           std::to_string(age / kSecond) + " s";
}

void WaitingMessages::add(const Layout &layout, const store::Waiting &partition, store::Millis now) {
    if (partition.count == 0) {
        return;
    }
    OfPath &path = paths_[layout.path];
    path.count += partition.count;
    path.size += partition.size;
    const store::Millis since = partition.since == 0 ? now : std::clamp<store::Millis>(partition.since, 0, now);
    if (const Nanos age = (now - since) * kMillisecond; age > path.age) {
        path.age = age;
        path.key = layout.has_entities() ? partition.key : "";
        path.error = printable(partition.error);
    }
}

void WaitingMessages::write_to(StoreReport &report) const {
    constexpr Nanos kOld = 10 * kSecond;
    constexpr size_t kMaxProblems = 10;
    report.waiting = {};
    for (const auto &[name, path] : paths_) {
        const ActorId oldest = id_in_console({name, path.key});
        report.waiting.count += path.count;
        report.waiting.size += path.size;
        if (path.age > report.waiting.age) {
            report.waiting.age = path.age;
            report.waiting.oldest = {name, name, printable(path.key)};
        }
        if (path.age >= kOld) {
            std::string text = describe_waiting(path.count, oldest, path.age) +
                               (path.error.empty() ? "" : ", and has failed: " + path.error);
            report.waiting.problems.push_back(
                {path.error.empty() ? ProblemKind::backlog : ProblemKind::post, std::move(text), oldest, path.age});
        }
    }
    std::vector<Problem> &problems = report.waiting.problems;
    std::ranges::stable_sort(problems, std::greater(), &Problem::age);
    problems.resize(std::min(problems.size(), kMaxProblems));
}

}  // namespace motet::durable
