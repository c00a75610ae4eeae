#include "core/durable/task/task_report.h"

#include "core/base/text.h"
#include "core/durable/report/actor_names.h"
#include "core/durable/step/stored_message.h"

namespace motet::durable {

TaskReport::Queue TaskReport::advance(Queue queue, const store::TasksOfKind &kind, store::Millis now) {
    constexpr store::Millis kPeriod = 15'000;
    if (now - queue.counted_at >= kPeriod) {
        queue.rises = queue.counted_at != 0 && kind.waiting > queue.count ? queue.rises + 1 : 0;
        queue.counted_at = now;
        queue.count = kind.waiting;
    }
    if (std::exchange(queue.first_due, kind.since) != kind.since) {
        queue.first_since = now;
    }
    if (queue.first_since == now || kind.running > 0 || !kind.has_host || kind.is_paused) {
        queue.idle_since = now;
    }
    return queue;
}

std::optional<Problem> TaskReport::judge(const Queue &queue, const store::TasksOfKind &kind, store::Millis now) {
    constexpr store::Millis kOld = 10'000, kVeryOld = 30'000;
    constexpr int kRises = 3;
    const auto have = [&](int64_t count) {
        return std::to_string(count) + (count == 1 ? " task" : " tasks") + " of the kind " + printable(kind.kind) +
               (count == 1 ? " has " : " have ");
    };
    const store::Millis age = kind.wait(now);
    const auto waiting = [&](ProblemKind as, const std::string &why) {
        return Problem{as, have(kind.waiting) + "waited for up to " + std::to_string(age / 1000) + " s, " + why,
                       id_in_console({kind.oldest.path, kind.oldest.key}), age * kMillisecond, kind.kind};
    };
    if (kind.is_paused && age >= kOld) {
        return waiting(ProblemKind::backlog, "because it is paused; `motet tasks resume` ends that");
    }
    const store::ActorId failed{kind.failed.path, kind.failed.key};
    const std::string worst = kind.failed.attempts > 1
                                  ? "; the task " + excerpt(kind.failed.name) + " of " + name_in_text(failed) +
                                        " has failed " + std::to_string(kind.failed.attempts) +
                                        " times: " + printable(kind.error)
                                  : "";
    if (!kind.has_host && age >= kOld) {  // perhaps because that task keeps ending it
        return waiting(ProblemKind::unhosted, "and no node serves it" + worst);
    }
    if (!kind.return_reason.empty() && age >= kOld) {
        return waiting(ProblemKind::mismatch,
                       "and the oldest cannot run, because " + printable(kind.return_reason) +
                           ". Deploy such a release; to give that work up, use `motet tasks cancel`");
    }
    // The runs show this too, but the pause between two attempts can be longer than they look back.
    if (const store::Millis failing = now - kind.failing_since; !worst.empty() && failing >= kOld) {
        return Problem{ProblemKind::failing,
                       have(kind.failing) + "failed, and not ended after up to " + std::to_string(failing / 1000) +
                           " s" + worst,
                       id_in_console(failed), failing * kMillisecond, kind.kind};
    }
    if (age >= kVeryOld && now - queue.idle_since >= kVeryOld) {
        return waiting(ProblemKind::backlog, "and the nodes that serve it take none; see whether they are ready, and "
                                             "whether their logs name canceled attempts that keep the places");
    }
    if (age >= kVeryOld && queue.rises >= kRises) {
        const bool is_moving = now - queue.first_since < kVeryOld;
        return waiting(ProblemKind::backlog,
                       "and their number keeps growing, with " + std::to_string(kind.running) + " running; " +
                           (is_moving ? "serve it with a higher limit or rate, or on more nodes"
                                      : "none has ended for " + std::to_string((now - queue.first_since) / 1000) +
                                            " s, so they may hang; an attempt_timeout ends them"));
    }
    return std::nullopt;
}

void TaskReport::add(std::span<const store::TasksOfKind> kinds, store::Millis now, StoreReport &report) {
    constexpr size_t kMaxProblems = 20;
    std::map<std::string, Queue> queues;
    report.tasks = {.kinds = {kinds.begin(), kinds.end()}, .counted_at = now, .surveys = report.tasks.surveys + 1};
    for (const store::TasksOfKind &kind : kinds) {
        report.tasks.waiting += kind.waiting;
        report.tasks.running += kind.running;
        if (kind.parked > 0 && report.waiting.problems.size() < kMaxProblems) {
            report.waiting.problems.push_back(
                {ProblemKind::parked, "the kind " + printable(kind.kind) + " has " + std::to_string(kind.parked) +
                                          (kind.parked == 1 ? " parked task" : " parked tasks") +
                                          "; `motet tasks list --status parked` shows the errors"});
            report.waiting.problems.back().subject = "tasks " + kind.kind;
        }
        const Queue &queue = queues[kind.kind] = advance(queues_[kind.kind], kind, now);
        if (auto problem = judge(queue, kind, now); problem && report.waiting.problems.size() < kMaxProblems) {
            report.waiting.problems.push_back(std::move(*problem).about(kind.kind));
        }
    }
    queues_.swap(queues);
}

}  // namespace motet::durable
