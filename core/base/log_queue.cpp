#include "core/base/log_queue.h"

#include <atomic>
#include <chrono>

#include "core/base/patience.h"

namespace motet {

static std::atomic<uint64_t> dropped_lines{0};

void count_dropped_log_line() { dropped_lines.fetch_add(1, std::memory_order_relaxed); }

uint64_t dropped_log_lines() { return dropped_lines.load(std::memory_order_relaxed); }

static int64_t time_of_day() {
    return std::chrono::nanoseconds(std::chrono::system_clock::now().time_since_epoch()).count();
}

bool LogQueue::add(LogLevel level, std::string_view system, std::string_view category, std::string_view text) {
    const std::lock_guard lock(mutex_);
    if (closed_) {
        return false;
    }
    const bool added = if_memory_allows([&]() MOTET_REQUIRES(mutex_) {
        if (lines_.size() < kMost && size_ < kMostLogBytes) {
            lines_.push_back({level, time_of_day(), std::string(system), std::string(category), std::string(text)});
            size_ += text.size();
            return;
        }
        if (lines_.back().lost == 0) {
            lines_.push_back({LogLevel::warning, time_of_day(), std::string(system), "system", {}});
        }
        ++lines_.back().lost;
        count_dropped_log_line();
    });
    changed_.notify_one();
    return added;
}

Result<LogLine> LogQueue::take(Nanos timeout) {
    std::unique_lock lock(mutex_);
    const auto ready = [this]() MOTET_REQUIRES(mutex_) { return closed_ || !lines_.empty(); };
    if (timeout < 0) {
        changed_.wait(lock, ready);
    } else if (!changed_.wait_for(lock, std::chrono::nanoseconds(timeout), ready)) {
        return Status(Code::TIMEOUT, "nothing was logged within " + std::to_string(timeout / kMillisecond) + " ms");
    }
    if (lines_.empty()) {
        return Status(Code::CLOSED, "the log is closed, and all of its lines are taken");
    }
    LogLine line = std::move(lines_.front());
    lines_.pop_front();
    size_ -= line.text.size();
    if (line.lost > 0) {
        line.text = std::to_string(line.lost) + " lines of the log were dropped: the program did not take them in time";
    }
    return line;
}

void LogQueue::close() {
    const std::lock_guard lock(mutex_);
    closed_ = true;
    changed_.notify_all();
}

}  // namespace motet
