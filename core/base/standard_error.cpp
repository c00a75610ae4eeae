#include "core/base/standard_error.h"

#include <poll.h>
#include <pthread.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>
#include <chrono>
#include <condition_variable>
#include <cstdlib>
#include <memory>
#include <mutex>
#include <system_error>
#include <utility>

#include <nlohmann/json.hpp>
#include <spdlog/async.h>
#include <spdlog/pattern_formatter.h>
#include <spdlog/sinks/base_sink.h>

#include "core/base/fork.h"
#include "core/base/lock_check.h"
#include "core/base/log_queue.h"
#include "core/base/thread.h"

namespace motet {

static std::atomic<LogFormat> log_format{LogFormat::text};

void set_log_format(LogFormat format) { log_format.store(format, std::memory_order_relaxed); }

// RFC 3339, in UTC.
static std::string format_log_time(int64_t time) {
    spdlog::details::log_msg message;
    message.time = spdlog::log_clock::time_point(
        std::chrono::duration_cast<spdlog::log_clock::duration>(std::chrono::nanoseconds(time)));
    spdlog::memory_buf_t text;
    spdlog::pattern_formatter("%Y-%m-%dT%H:%M:%S.%eZ", spdlog::pattern_time_type::utc, "").format(message, text);
    return {text.data(), text.size()};
}

std::string format_log_line(const LogLine &line) {
    constexpr std::array kLevels = {"debug", "info", "warning", "error", "off"};
    const std::string time = format_log_time(line.time);
    const std::string level = kLevels[static_cast<size_t>(line.level)];
    if (log_format.load(std::memory_order_relaxed) == LogFormat::text) {
        return time + " " + level + " " + line.system + " " + line.category + ": " + line.text + "\n";
    }
    const nlohmann::ordered_json json = {
        {"time", time}, {"level", level}, {"system", line.system}, {"category", line.category}, {"message", line.text}};
    return json.dump(-1, ' ', false, nlohmann::ordered_json::error_handler_t::replace) + "\n";
}

namespace {

// This takes the place of spdlog's own sink for standard error, which uses stdio: a thread that waits there would hold
// the lock of the stream against the program.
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

// The sink behind spdlog's queue. That queue is bounded only in lines, and when it is full it either blocks or
// overwrites the oldest line. So add() keeps it from becoming full, and also bounds its bytes.
class ErrorWriter final : public spdlog::sinks::base_sink<spdlog::details::null_mutex> {
  public:
    // It is never destroyed, because its thread may wait for ever, and because lines can come while static objects are
    // destroyed. For that reason it is not in spdlog's registry either. A forked child gets its own, as the thread of
    // its parent does not exist there.
    static ErrorWriter &of_process() {
        static std::mutex mutex;
        static ErrorWriter *writer = (hold_at_fork(mutex), std::atexit(flush_standard_error), nullptr);
        const std::lock_guard lock(mutex);
        if (writer == nullptr || writer->fork_depth_ != fork_depth()) {
            writer = new ErrorWriter(writer);
        }
        return *writer;
    }

    void add(const std::string &line) {
        const std::lock_guard lock(state_mutex_);
        if (bytes_ >= kMaxLogBytes || lines_ >= kMaxLines || !start()) {
            ++dropped_;
            count_dropped_log_line();
            return;
        }
        const std::string text = report_of_dropped() + line;
        pool_->post_log(std::shared_ptr(logger_), {"", spdlog::level::info, text},
                        spdlog::async_overflow_policy::overrun_oldest);
        dropped_ = 0;
        bytes_ += text.size();
        if (lines_++ == 0) {
            progress_at_ = Steady::now();
        }
    }

    void drain() {
        const auto end = Steady::now() + std::chrono::seconds(5);
        std::unique_ptr<spdlog::details::thread_pool> idle_pool;  // joins its thread after the lock is released
        std::unique_lock lock(state_mutex_);
        while (lines_ > 0 && Steady::now() < std::min(end, progress_at_ + std::chrono::seconds(1))) {
            idle_.wait_for(lock, std::chrono::milliseconds(100));
        }
        if (lines_ == 0) {
            idle_pool = std::move(pool_);
        }
    }

  private:
    using Steady = std::chrono::steady_clock;
    static constexpr size_t kMaxLines = 2048;  // spdlog allocates all slots at once, with about 400 bytes each

    explicit ErrorWriter(ErrorWriter *of_parent) : of_parent_(of_parent) {}

    // Returns false if no thread can be started.
    bool start() MOTET_REQUIRES(state_mutex_) {
        try {
            if (!pool_) {
                const EngineSignals signals;
                pool_ = std::make_unique<spdlog::details::thread_pool>(
                    kMaxLines, 1, [] { pthread_setname_np(pthread_self(), "motet-log"); });
            }
            return true;
        } catch (const std::system_error &) {
            return false;
        }
    }

    std::string report_of_dropped() const MOTET_REQUIRES(state_mutex_) {
        if (dropped_ == 0) {
            return {};
        }
        const std::string text =
            std::to_string(dropped_) + " lines of the log were dropped: standard error was not read in time";
        return format_log_line({LogLevel::warning, log_time(), "motet", "system", text});
    }

    // The next accepted line reports the dropped ones. If none has come when the queue runs empty, this does it.
    void sink_it_(const spdlog::details::log_msg &message) override {
        write_whole_line({message.payload.data(), message.payload.size()});
        std::unique_lock lock(state_mutex_);
        bytes_ -= message.payload.size();
        if (lines_ == 1 && dropped_ > 0) {
            const std::string report = report_of_dropped();
            dropped_ = 0;
            lock.unlock();
            write_whole_line(report);
            lock.lock();
        }
        progress_at_ = Steady::now();
        if (--lines_ == 0) {
            idle_.notify_all();
        }
    }

    void flush_() override {}

    const uint32_t fork_depth_ = fork_depth();
    [[maybe_unused]] ErrorWriter *const of_parent_;  // so that it is not a leak
    const std::shared_ptr<spdlog::async_logger> logger_ = std::make_shared<spdlog::async_logger>(
        "", spdlog::sink_ptr(spdlog::sink_ptr(), this), std::weak_ptr<spdlog::details::thread_pool>());
    std::mutex state_mutex_;
    std::condition_variable idle_;
    std::unique_ptr<spdlog::details::thread_pool> pool_ MOTET_GUARDED_BY(state_mutex_);
    size_t lines_ MOTET_GUARDED_BY(state_mutex_) = 0;    // in the queue, or being written
    size_t bytes_ MOTET_GUARDED_BY(state_mutex_) = 0;    // of those lines
    size_t dropped_ MOTET_GUARDED_BY(state_mutex_) = 0;  // and not reported yet
    Steady::time_point progress_at_ MOTET_GUARDED_BY(state_mutex_);
};

}  // namespace

void print_log_line(const LogLine &line) {
    struct stat kind{};
    if (fstat(STDERR_FILENO, &kind) == 0 && S_ISREG(kind.st_mode)) {
        write_whole_line(format_log_line(line));
    } else {
        ErrorWriter::of_process().add(format_log_line(line));
    }
}

void flush_standard_error() { ErrorWriter::of_process().drain(); }

}  // namespace motet
