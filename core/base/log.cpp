#include "core/base/log.h"
#include "core/base/lock_check.h"

#include <spdlog/logger.h>
#include <spdlog/sinks/base_sink.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <mutex>

#include "core/base/log_queue.h"
#include "core/base/log_restraint.h"
#include "core/base/standard_error.h"
#include "core/base/text.h"

namespace motet {

namespace {

class StandardErrorSink final : public spdlog::sinks::base_sink<std::mutex> {
    void sink_it_(const spdlog::details::log_msg &message) override {
        spdlog::memory_buf_t line;
        formatter_->format(message, line);
        write_to_standard_error({line.data(), line.size()});
    }
    void flush_() override {}
};

}  // namespace

// A private logger without the registry and thread pool of spdlog, so that nothing outlives the system.
struct Logger::Sink {
    explicit Sink(spdlog::logger its_logger) : logger(std::move(its_logger)) {}

    spdlog::logger logger;
    std::mutex mutex;
    std::map<std::string, LogRestraint, std::less<>> restraints MOTET_GUARDED_BY(mutex);  // by kind
};

static spdlog::level::level_enum spdlog_level(LogLevel level) {
    switch (level) {
    case LogLevel::debug:
        return spdlog::level::debug;
    case LogLevel::info:
        return spdlog::level::info;
    case LogLevel::warning:
        return spdlog::level::warn;
    case LogLevel::error:
        return spdlog::level::err;
    case LogLevel::off:
        return spdlog::level::off;
    }
    return spdlog::level::off;
}

static spdlog::logger standard_error_logger(std::string name) {
    spdlog::logger logger(std::move(name), std::make_shared<StandardErrorSink>());
    logger.set_error_handler([](const std::string &) { count_dropped_log_line(); });  // there was no memory
    logger.set_level(spdlog::level::debug);
    logger.set_pattern("%Y-%m-%dT%H:%M:%S.%e %l %n %v");
    return logger;
}

void print_log_line(const LogLine &line) {
    const spdlog::log_clock::time_point time(
        std::chrono::duration_cast<spdlog::log_clock::duration>(std::chrono::nanoseconds(line.time)));
    standard_error_logger(line.system).log(time, {}, spdlog_level(line.level), line.category + ": " + line.text);
}

Logger::Logger(std::string name, LogLevels levels, std::shared_ptr<LogQueue> queue)
    : levels_(levels), lowest_(*std::min_element(levels.begin(), levels.end())), queue_(std::move(queue)) {
    sink_ = std::make_unique<Sink>(standard_error_logger(std::move(name)));
}

Logger::~Logger() = default;

size_t Logger::category_of(std::string_view file) {
    auto found = kLogCategories.end() - 1;
    for (int up = 0; up < 2 && found == kLogCategories.end() - 1; ++up) {
        file = file.substr(0, file.rfind('/'));
        found = std::find(kLogCategories.begin(), found, file.substr(file.rfind('/') + 1));
    }
    return static_cast<size_t>(found - kLogCategories.begin());
}

void Logger::log(LogLevel level, std::string_view text, const char *file) {
    if (!enabled(level, file)) {
        return;
    }
    const std::string line = printable(text);
    const std::string_view category = kLogCategories[category_of(file)];
    if (!queue_ || !queue_->add(level, sink_->logger.name(), category, line)) {
        sink_->logger.log(spdlog_level(level), std::string(category) + ": " + line);
    }
}

std::optional<std::string> Logger::admit(std::string_view kind, Nanos now, int64_t count) {
    constexpr Nanos kPause = 60 * kSecond;
    const std::lock_guard lock(sink_->mutex);
    auto found = sink_->restraints.find(kind);
    if (found == sink_->restraints.end()) {
        found = sink_->restraints.emplace(kind, LogRestraint(count, kPause)).first;
    }
    return found->second.admit(now);
}

}  // namespace motet
