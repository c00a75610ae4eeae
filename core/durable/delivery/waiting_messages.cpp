#include "core/durable/delivery/waiting_messages.h"

#include <algorithm>

#include "core/base/text.h"
#include "core/durable/report/actor_names.h"

namespace motet::durable {

std::string describe_waiting(int64_t count, const ActorId &oldest, Nanos age, const char *about_path) {
    return std::to_string(count) + (count == 1 ? " stored call waits for " : " stored calls wait for ") +
           printable(oldest.group) + about_path + "; the oldest" +
           (oldest.key.empty() ? "" : ", for " + oldest.path + ",") + " has waited for " +
           std::to_string(age / kSecond) + " s";
}

constexpr Nanos kOldMessage = 10 * kSecond;
constexpr size_t kMaxWaitingProblems = 10;

static std::string describe_error(const std::string &error, bool awaits_release) {
    return error.empty()    ? ""
           : awaits_release ? ", because " + error +
                                  ". Deploy such a release on all hosts; to give that work up, "
                                  "use `motet state discard`"
                            : ", and has failed: " + error;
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
        path.awaits_release = partition.awaits_release;
    }
}

void WaitingMessages::write_to(StoreReport &report) const {
    report.waiting = {};
    for (const auto &[name, path] : paths_) {
        const ActorId oldest = id_in_console({name, path.key});
        report.waiting.count += path.count;
        report.waiting.size += path.size;
        if (path.age > report.waiting.age) {
            report.waiting.age = path.age;
            report.waiting.oldest = oldest;
        }
        if (path.age >= kOldMessage) {
            std::string text =
                describe_waiting(path.count, oldest, path.age) + describe_error(path.error, path.awaits_release);
            const ProblemKind kind = path.awaits_release ? ProblemKind::mismatch : ProblemKind::backlog;
            report.waiting.problems.push_back({kind, std::move(text), oldest, path.age, name});
        }
    }
    std::vector<Problem> &problems = report.waiting.problems;
    std::ranges::stable_sort(problems, std::greater(), &Problem::age);
    problems.resize(std::min(problems.size(), kMaxWaitingProblems));
}

}  // namespace motet::durable
