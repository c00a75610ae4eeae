#include "core/base/log_queue.h"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <utility>

#include "core/base/standard_error.h"
#include "core/base/thread.h"

namespace motet {

static std::atomic<uint64_t> dropped_lines{0};

void count_dropped_log_line() { dropped_lines.fetch_add(1, std::memory_order_relaxed); }

uint64_t dropped_log_lines() { return dropped_lines.load(std::memory_order_relaxed); }

int64_t log_time() { return std::chrono::nanoseconds(std::chrono::system_clock::now().time_since_epoch()).count(); }

bool LogQueue::add(LogLevel level, std::string_view system, std::string_view category, std::string_view text,
                   int64_t tag) {
    const std::lock_guard lock(mutex_);
    if (closed_) {
        return false;
    }
    const bool is_full = lines_.size() >= kMax || size_ >= kMaxLogBytes;
    const bool is_warning = level >= LogLevel::warning;
    if (!is_full) {
        lines_.push_back(std::make_shared<LogLine>(
            LogLine{level, log_time(), std::string(system), std::string(category), std::string(text), tag}));
        size_ += text.size();
        if (is_warning) {
            watch(lines_.back());
        }
    } else {
        if (lines_.back()->lost == 0) {
            lines_.push_back(
                std::make_shared<LogLine>(LogLine{LogLevel::warning, log_time(), std::string(system), "system", {}}));
        }
        ++lines_.back()->lost;
        count_dropped_log_line();
    }
    changed_.notify_one();
    return !(is_full && is_warning);
}

// If no thread can be started, the warning waits for the next one, or for flush().
void LogQueue::watch(const std::shared_ptr<LogLine> &line) {
    while (!warnings_.empty() && warnings_.front().line.expired()) {
        warnings_.pop_front();
    }
    warnings_.push_back({line, Steady::now() + patience_});
    if (watching_) {
        return;
    }
    if (watcher_.joinable()) {
        watcher_.join();
    }
    if (Result<std::thread> started = start_thread("motet-log", [this] { run_watcher(); }); started.ok()) {
        watcher_ = std::move(started.value());
        watching_ = true;
    }
}

void LogQueue::run_watcher() {
    std::unique_lock lock(mutex_);
    while (!closed_ && !warnings_.empty()) {
        const Steady::time_point due = warnings_.front().due;
        progress_.wait_until(lock, due, [this]() MOTET_REQUIRES(mutex_) { return closed_; });
        lock.unlock();
        print_warnings_until(Steady::now());
        lock.lock();
    }
    watching_ = false;
}

void LogQueue::print_warnings_until(Steady::time_point due) {
    std::unique_lock lock(mutex_);
    while (!warnings_.empty() && warnings_.front().due <= due) {
        const std::shared_ptr<const LogLine> line = warnings_.front().line.lock();
        warnings_.pop_front();
        if (line) {
            lock.unlock();
            print_log_line(*line);
            lock.lock();
        }
    }
}

Result<std::shared_ptr<const LogLine>> LogQueue::take(Nanos timeout) {
    std::unique_lock lock(mutex_);
    progress_.notify_all();
    const auto ready = [this]() MOTET_REQUIRES(mutex_) { return closed_ || !lines_.empty(); };
    if (timeout < 0) {
        changed_.wait(lock, ready);
    } else if (!changed_.wait_for(lock, std::chrono::nanoseconds(timeout), ready)) {
        return Status(Code::TIMEOUT, "nothing was logged within " + std::to_string(timeout / kMillisecond) + " ms");
    }
    if (lines_.empty()) {
        return Status(Code::CLOSED, "the log is closed, and all of its lines are taken");
    }
    const std::shared_ptr<LogLine> line = std::move(lines_.front());
    lines_.pop_front();
    size_ -= line->text.size();
    if (line->lost > 0) {
        line->text =
            std::to_string(line->lost) + " lines of the log were dropped: the program did not take them in time";
    }
    last_taken_ = line;
    return std::shared_ptr<const LogLine>(line);
}

bool LogQueue::flush() {
    const Steady::time_point end = Steady::now() + std::chrono::seconds(5);
    std::unique_lock lock(mutex_);
    for (bool has_progress = true; has_progress;) {
        if (lines_.empty() && last_taken_.expired()) {
            return true;
        }
        has_progress = progress_.wait_until(lock, std::min(end, Steady::now() + std::chrono::seconds(1))) ==
                       std::cv_status::no_timeout;
    }
    const bool is_written = lines_.empty() && last_taken_.expired();
    lock.unlock();
    print_warnings_until(Steady::time_point::max());
    return is_written;
}

void LogQueue::close() {
    std::unique_lock lock(mutex_);
    closed_ = true;
    changed_.notify_all();
    progress_.notify_all();
    std::thread watcher = std::move(watcher_);
    lock.unlock();
    if (watcher.joinable()) {
        watcher.join();
    }
}

}  // namespace motet
