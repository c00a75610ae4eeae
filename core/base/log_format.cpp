#include <spdlog/pattern_formatter.h>

#include <array>
#include <atomic>
#include <chrono>

#include "core/base/json.h"
#include "core/base/log_queue.h"
#include "core/base/standard_error.h"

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
    std::string json = R"({"time":")" + time + R"(","level":")" + level + R"(","system":)";
    put_json_text(json, line.system);
    put_json_text(json.append(R"(,"category":)"), line.category);
    put_json_text(json.append(R"(,"message":)"), line.text);
    return json + "}\n";
}

void print_log_line(const LogLine &line) { write_to_standard_error(format_log_line(line)); }

}  // namespace motet
