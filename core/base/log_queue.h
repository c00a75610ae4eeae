// LogQueue holds log lines until the program takes them for its own logger. Systems and the program share it, so that
// the program also gets the first and the last lines of a system.
// A warning or error that the program has not written in time also goes to standard error. A thread watches for this
// while such lines wait.
#pragma once

#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <thread>

#include "core/base/clock.h"
#include "core/base/lock_check.h"
#include "core/base/log.h"
#include "core/base/status.h"

namespace motet {

constexpr size_t kMaxLogBytes = size_t{4} << 20;  // of the lines that wait for one destination

// The number of lines that this process has dropped, because their destination did not take them in time.
void count_dropped_log_line();
uint64_t dropped_log_lines();

// Returns the time of day, in nanoseconds since 1970.
int64_t log_time();

class LogQueue {
  public:
    // patience: the time in which the program must write a warning or an error.
    explicit LogQueue(Nanos patience = 2 * kSecond) : patience_(patience) {}
    ~LogQueue() { close(); }

    // Returns false if the queue is closed, or if it is a warning or an error and
    // the queue is full. The caller then writes the line to standard error.
    bool add(LogLevel level, std::string_view system, std::string_view category, std::string_view text,
             int64_t tag = 0);

    // Returns the oldest line, which counts as written when it is destroyed. Waits for at most timeout; negative:
    // without limit. Errors: TIMEOUT; CLOSED if it is closed and all lines were taken.
    Result<std::shared_ptr<const LogLine>> take(Nanos timeout);

    // Waits until all lines are written, for at most 5 s, and not for a reader that has taken none for a second. If
    // lines are left, prints the warnings and errors among them, and returns false.
    bool flush();

    // Accepts no more lines. Further calls have no effect.
    void close();

  private:
    using Steady = std::chrono::steady_clock;
    struct Warning {
        std::weak_ptr<const LogLine> line;
        Steady::time_point due;
    };

    static constexpr size_t kMax = 10'000;  // lines that wait

    void watch(const std::shared_ptr<LogLine> &line) MOTET_REQUIRES(mutex_);
    void run_watcher();
    void print_warnings_until(Steady::time_point due);

    const std::chrono::nanoseconds patience_;
    std::mutex mutex_;
    std::condition_variable changed_;
    std::condition_variable progress_;  // the reader has come back, or the queue was closed
    std::deque<std::shared_ptr<LogLine>> lines_ MOTET_GUARDED_BY(mutex_);
    size_t size_ MOTET_GUARDED_BY(mutex_) = 0;  // of their texts, in bytes
    std::weak_ptr<const LogLine> last_taken_ MOTET_GUARDED_BY(mutex_);
    std::deque<Warning> warnings_ MOTET_GUARDED_BY(mutex_);
    std::thread watcher_ MOTET_GUARDED_BY(mutex_);
    bool watching_ MOTET_GUARDED_BY(mutex_) = false;
    bool closed_ MOTET_GUARDED_BY(mutex_) = false;
};

}  // namespace motet
