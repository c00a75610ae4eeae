// CoordinatedShutdown runs the shutdown of one system. It passes the time, the tasks and their results to the sequence,
// and begins the tasks that the sequence selects.
//
// It has no thread. It continues on the thread of an event: a timer, or the end of a task. It holds no lock while it
// calls other code.
#pragma once

#include <functional>
#include <mutex>
#include <unordered_map>

#include "core/base/lock_check.h"
#include "core/base/ref_counted.h"
#include "core/local/dispatch/timers.h"
#include "core/local/shutdown/sequence.h"

namespace motet {

class CoordinatedShutdown final : public RefCounted {
  public:
    // Begins a task, on any thread, without blocking. complete() follows, at once or later. The function is destroyed
    // after that, or if the task will never begin.
    using Begin = std::function<void(TaskNumber)>;

    // Called once, when all phases are done.
    using Finished = std::function<void(Status outcome, Nanos deadline)>;

    CoordinatedShutdown(std::vector<Phase> phases, Timers &timers, Logger &log, Finished finished)
        : timers_(timers), log_(log), finished_(std::move(finished)), sequence_(std::move(phases)) {}

    // See ShutdownSequence.
    Result<TaskNumber> add(std::string_view phase, std::string name, Begin begin, bool is_required = false);
    bool cancel(TaskNumber task);
    Status run(ShutdownReason reason, std::string_view from = {}, Nanos within = -1);
    std::optional<ShutdownReason> reason() const;
    Status unfinished() const;

    // Reports the end of a running task. Returns false if there is no such task, or if its end was reported before.
    bool complete(TaskNumber task, const Status &outcome);

    // See ShutdownSequence::prolong().
    void prolong();

  private:
    enum class Stage { waiting, begun };
    struct Task {
        Begin begin;
        Stage stage = Stage::waiting;
    };
    using Tasks = std::unordered_map<TaskNumber, Task>;

    Nanos now() const { return timers_.clock().now().mono; }
    void set_timer() MOTET_REQUIRES(mutex_);
    void on_timer(uint64_t number);
    void go_on(std::unique_lock<std::mutex> &lock) MOTET_UNANALYZED;
    void carry_out(ShutdownSequence::Effect &effect);
    void begin(TaskNumber task);
    void drop_waiting();

    Timers &timers_;
    Logger &log_;
    const Finished finished_;
    mutable std::mutex mutex_;
    ShutdownSequence sequence_ MOTET_GUARDED_BY(mutex_);
    Tasks tasks_ MOTET_GUARDED_BY(mutex_);           // waiting and running ones
    bool working_ MOTET_GUARDED_BY(mutex_) = false;  // a thread executes effects
    Timer timer_ MOTET_GUARDED_BY(mutex_);
    Nanos timer_deadline_ MOTET_GUARDED_BY(mutex_) = INT64_MAX;
    uint64_t timer_number_ MOTET_GUARDED_BY(mutex_) = 0;  // identifies the last timer
};

}  // namespace motet
