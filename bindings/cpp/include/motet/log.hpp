// Log: passes the log lines of the engine to the program's own logger. Without it, systems log to standard error.
//
//     motet::Log log([](const motet::LogLine &line) { my_logger.write(line.text); });
//     motet::System system(motet::Config().set_log(log));
//
// The setting log.level selects what is logged.
#pragma once

#include <motet/error.hpp>
#include <motet/log.h>
#include <motet/owned.hpp>

#include <chrono>
#include <functional>
#include <string_view>
#include <thread>
#include <utility>

namespace motet {

enum class LogLevel {
    debug = MOTET_LOG_DEBUG,
    info = MOTET_LOG_INFO,
    warning = MOTET_LOG_WARNING,
    error = MOTET_LOG_ERROR,
};

// A log line. The strings are valid only during the call that receives the line. The text has no line breaks.
struct LogLine {
    LogLevel level;
    std::chrono::system_clock::time_point time;
    std::string_view system;
    std::string_view text;
    std::string_view category;  // such as "actor" or "cluster"
};

// Calls a function for each log line, in its own thread. Systems that still run after the end of the Log write to
// standard error.
class Log {
  public:
    using Write = std::function<void(const LogLine &line)>;

    // write must not throw an exception.
    template <class = void> explicit Log(Write write) : log_(motet_log_new()) {
        if (!log_) {
            throw std::bad_alloc();
        }
        thread_ = std::thread([log = log_.get(), write = std::move(write)] { read(log, write); });
    }
    Log(const Log &) = delete;
    Log &operator=(const Log &) = delete;
    // Returns when the function has handled the last line.
    ~Log() {
        motet_log_flush(log_.get());
        motet_log_close(log_.get());
        thread_.join();
    }

    [[nodiscard]] motet_log_t *get() const { return log_.get(); }

  private:
    static void read(motet_log_t *log, const Write &write) {
        motet_log_line_t *taken = nullptr;
        motet_error_t *ended = nullptr;
        while ((ended = motet_log_take(log, -1, &taken)) == nullptr) {
            const detail::Owned<motet_log_line_t, motet_log_line_free> line(taken);
            const std::chrono::nanoseconds time(motet_log_line_time(taken));
            write({static_cast<LogLevel>(motet_log_line_level(taken)),
                   std::chrono::system_clock::time_point(
                       std::chrono::duration_cast<std::chrono::system_clock::duration>(time)),
                   motet_log_line_system(taken), motet_log_line_text(taken), motet_log_line_category(taken)});
        }
        motet_error_free(ended);
    }

    detail::Owned<motet_log_t, motet_log_free> log_;
    std::thread thread_;
};

}  // namespace motet
