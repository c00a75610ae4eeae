#include "core/base/standard_error.h"

#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <condition_variable>
#include <cstdlib>
#include <deque>
#include <mutex>
#include <thread>
#include <utility>

#include "core/base/fork.h"
#include "core/base/lock_check.h"
#include "core/base/log_queue.h"
#include "core/base/patience.h"
#include "core/base/thread.h"

namespace motet {

namespace {

// Does not use stdio: a thread that waits there would hold its lock against the program.
void write_whole_line(std::string_view line) {
    while (!line.empty()) {
        const ssize_t written = ::write(STDERR_FILENO, line.data(), line.size());
        if (written >= 0) {
            line.remove_prefix(static_cast<size_t>(written));
        } else if (errno == EAGAIN) {
            pollfd writable{STDERR_FILENO, POLLOUT, 0};
            poll(&writable, 1, -1);
        } else if (errno != EINTR) {
            return;
        }
    }
}

class ErrorWriter {
  public:
    // It is never destroyed, because its thread may wait for ever. A forked child gets its own.
    static ErrorWriter &of_process() {
        static std::mutex mutex;
        static ErrorWriter *writer = (hold_at_fork(mutex), std::atexit(flush_standard_error), nullptr);
        const std::lock_guard lock(mutex);
        if (writer == nullptr || writer->fork_depth_ != fork_depth()) {
            writer = new ErrorWriter(writer);
        }
        return *writer;
    }

    void add(std::string line) {
        const std::lock_guard lock(mutex_);
        if (size_ >= kMaxLogBytes) {
            ++lines_.back().dropped_after;
            count_dropped_log_line();
            return;
        }
        lines_.push_back({std::move(line)});
        size_ += lines_.back().text.size();
        if (!running_) {
            join();
            progress_at_ = Steady::now();
            if (Result<std::thread> started = start_thread("motet-log", [this] { run(); }); started.ok()) {
                thread_ = std::move(started.value());
                running_ = true;
            }
        }
    }

    void flush() {
        const auto end = Steady::now() + std::chrono::seconds(5);
        std::unique_lock lock(mutex_);
        while (running_ && Steady::now() < std::min(end, progress_at_ + std::chrono::seconds(1))) {
            idle_.wait_for(lock, std::chrono::milliseconds(100));
        }
        if (!running_) {
            join();
        }
    }

  private:
    using Steady = std::chrono::steady_clock;
    struct Line {
        std::string text;
        size_t dropped_after = 0;
    };

    explicit ErrorWriter(ErrorWriter *of_parent) : of_parent_(of_parent) {}

    void join() MOTET_REQUIRES(mutex_) {
        if (thread_.joinable()) {
            thread_.join();
        }
    }

    void run() {
        std::unique_lock lock(mutex_);
        while (!lines_.empty()) {
            Line line = std::move(lines_.front());
            lines_.pop_front();
            size_ -= line.text.size();
            lock.unlock();
            write_whole_line(line.text);
            (void)if_memory_allows([dropped = line.dropped_after] {
                if (dropped > 0) {
                    const std::string text =
                        std::to_string(dropped) + " lines of the log were dropped: standard error was not read in time";
                    write_whole_line(format_log_line({LogLevel::warning, log_time(), "motet", "system", text}));
                }
            });
            lock.lock();
            progress_at_ = Steady::now();
        }
        running_ = false;
        idle_.notify_all();
    }

    const uint32_t fork_depth_ = fork_depth();
    [[maybe_unused]] ErrorWriter *const of_parent_;  // so that it is not a leak
    std::mutex mutex_;
    std::condition_variable idle_;
    std::deque<Line> lines_ MOTET_GUARDED_BY(mutex_);
    size_t size_ MOTET_GUARDED_BY(mutex_) = 0;  // of lines_, in bytes
    std::thread thread_ MOTET_GUARDED_BY(mutex_);
    bool running_ MOTET_GUARDED_BY(mutex_) = false;  // if no thread can be started, the lines wait for the next one
    Steady::time_point progress_at_ MOTET_GUARDED_BY(mutex_);
};

}  // namespace

void write_to_standard_error(std::string line) {
    struct stat kind {};
    if (fstat(STDERR_FILENO, &kind) == 0 && S_ISREG(kind.st_mode)) {
        write_whole_line(line);
    } else {
        ErrorWriter::of_process().add(std::move(line));
    }
}

void flush_standard_error() {
    (void)if_memory_allows([] { ErrorWriter::of_process().flush(); });
}

}  // namespace motet
