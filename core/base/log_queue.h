// LogQueue holds log lines until the program takes them for its own logger. Systems and the program share it, so that
// the program also gets the first and the last lines of a system.
// Knows: lines. Must never know: their source and destination.
#pragma once

#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <mutex>
#include <string>
#include <string_view>

#include "core/base/clock.h"
#include "core/base/lock_check.h"
#include "core/base/log.h"
#include "core/base/status.h"

namespace motet {

constexpr size_t kMostLogBytes = size_t{4} << 20;  // of the lines that wait for one destination

// The number of lines that this process has dropped, because their destination did not take them in time.
void count_dropped_log_line();
uint64_t dropped_log_lines();

struct LogLine {
    LogLevel level = LogLevel::info;
    int64_t time = 0;  // nanoseconds since 1970
    std::string system;
    std::string category;
    std::string text;
    size_t lost = 0;  // above 0: the number of lines that were dropped here; this one has no text yet
};

class LogQueue {
  public:
    // Returns false if the queue is closed or there is no memory for the line. The caller then writes the line
    // elsewhere.
    bool add(LogLevel level, std::string_view system, std::string_view category, std::string_view text);

    // Returns the oldest line. Waits for at most timeout; negative: without limit. Errors: TIMEOUT; CLOSED if it is
    // closed and all lines were taken.
    Result<LogLine> take(Nanos timeout);

    // Accepts no more lines. Further calls have no effect.
    void close();

  private:
    static constexpr size_t kMost = 10'000;  // lines that wait

    std::mutex mutex_;
    std::condition_variable changed_;
    std::deque<LogLine> lines_ MOTET_GUARDED_BY(mutex_);
    size_t size_ MOTET_GUARDED_BY(mutex_) = 0;  // of their texts, in bytes
    bool closed_ MOTET_GUARDED_BY(mutex_) = false;
};

}  // namespace motet
