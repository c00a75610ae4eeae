#include "core/durable/task/task_policy.h"

#include <algorithm>

#include "core/base/text.h"
#include "core/call/deferral.h"
#include "core/durable/step/output.h"
#include "core/store/stored_error.h"

namespace motet::durable {

namespace {

constexpr store::Millis kLongestTaskPause = 3'600'000;

// It doubles up to a minute, and then grows by a fifth. So a task is late by only a small part of a long outage.
store::Millis pause_of_task(int32_t failures, Random &random) {
    constexpr store::Millis kMinute = 60'000;
    store::Millis pause = 100;
    for (; failures > 1 && pause < kLongestTaskPause; --failures) {
        pause = pause < kMinute ? std::min(2 * pause, kMinute) : std::min(pause + pause / 5, kLongestTaskPause);
    }
    return pause * 3 / 4 + static_cast<store::Millis>(random.below(static_cast<uint64_t>(pause / 2)));
}

std::string stored_task_error(std::string_view text) {
    constexpr size_t kMaxError = 1000;
    return text.empty() ? "no reason is known" : printable(text.substr(0, kMaxError));
}

}  // namespace

store::TaskEnd end_after_failure(const store::Task &task, const Status &failure, bool is_final, store::Millis now,
                                 Random &random) {
    const Code code = failure.code();
    const Fate fate = fate_of(code == Code::REFUSAL ? Cause::refusal : Cause::error,
                              task.on_failure.empty() ? Listener::none : Listener::failed,
                              is_final || task.attempts + 1 >= TaskTerms::of(task).attempts);
    store::TaskEnd end{.attempts = 1, .error = store::stored_error(stored_task_error(failure.message()), false)};
    if (fate == Fate::is_repeated) {
        end.due = now + pause_of_task(task.attempts + 1, random);
    } else if (fate == Fate::is_parked) {
        end.then = store::TaskEnd::Then::parks;
    } else {
        const bool keeps_code = is_final || is_declined(code) || code == Code::TIMEOUT || code == Code::TOO_LARGE;
        store::Message post = make_failure(keeps_code ? code : Code::FAILED, failure.message());
        end = {.then = store::TaskEnd::Then::fails,
               .type = std::move(post.type),
               .data = std::move(post.data),
               .origin = task.on_failure};
    }
    return end;
}

// No task is blamed. But the pauses are random, and spread wider each time, so that a guilty task parts from the others
// before they have had as many crashes.
store::TaskEnd end_after_crash(const store::Task &task, store::Millis now, Random &random) {
    constexpr store::Millis kSpread = 10'000;  // within which the tasks come back after their second crash
    const int32_t crashes = task.crashes + 1;
    const std::string error = "its node was lost while the method ran" +
                              (crashes > 1 ? ", in " + std::to_string(crashes) + " of its runs" : "");
    store::TaskEnd end{.error = error};
    if (crashes >= kMostCrashes) {
        end = end_after_failure(task, {Code::FAILED, error}, true, now, random);
        end.attempts = 0;
    } else if (task.crashes > 0) {
        const store::Millis longest = std::min(kSpread * task.crashes * task.crashes, kLongestTaskPause);
        end.due = now + pause_after_crashes(crashes) +
                  static_cast<store::Millis>(random.below(static_cast<uint64_t>(longest)));
    }
    end.crashes = 1;
    return end;
}

store::TaskEnd end_for_other_release(const Status &failure, std::string release) {
    static_assert(fate_of(Cause::release, Listener::none, true) == Fate::awaits_release &&
                  fate_of(Cause::release, Listener::failed, true) == Fate::awaits_release);
    return {.then = store::TaskEnd::Then::returns,
            .error = store::stored_error(stored_task_error(cause_of_deferral(failure)), true),
            .release = std::move(release)};
}

}  // namespace motet::durable
