// Logger writes the log lines of one system, and keeps the last ones.
// Knows: a level for each category, a destination. Must never know: registries of the whole process, loggers of other
// systems.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/clock.h"
#include "core/base/lock_check.h"

namespace motet {

class LogQueue;

enum class LogLevel { debug, info, warning, error, off };

constexpr std::array<std::string_view, 5> kLogLevelNames = {"debug", "info", "warning", "error", "off"};
std::optional<LogLevel> parse_log_level(std::string_view name);

// The category of a line follows from the source file that logs it: it is the first or second folder below core/.
// core/durable has the category store, and core/sharding has partition. The last category stands for all other folders.
constexpr std::array<std::string_view, 9> kLogCategories = {"actor",  "client", "cluster", "map",   "partition",
                                                            "remote", "router", "store",   "system"};

// Returns the position in kLogCategories.
std::optional<size_t> find_log_category(std::string_view name);

// The lowest level that is written, for each of kLogCategories.
struct LogLevels : std::array<LogLevel, kLogCategories.size()> {
    LogLevels(LogLevel of_all) { fill(of_all); }
};

// The levels that an operator has set while the system runs. Nothing: the configured level applies.
using LogOverrides = std::array<std::optional<LogLevel>, kLogCategories.size()>;

// The tag of a line in a category with such a level. A binding writes it even if the program's logger has a higher one.
constexpr int64_t kOverriddenLogTag = -1;

struct LogLine {
    LogLevel level = LogLevel::info;
    int64_t time = 0;  // nanoseconds since 1970
    std::string system;
    std::string category;
    std::string text;
    int64_t tag = 0;  // chosen by the program, for its own lines
    size_t lost = 0;  // above 0: the number of lines that were dropped here; this one has no text yet
};

// What a line reports, if that can happen for each message. Subjects that differ only in words with digits are equal.
struct LogTopic {
    std::string_view group;    // a plural from a small set: "failures"
    std::string_view subject;  // any text: "the database is down"
    int64_t count = 10;        // of equal lines that are written before a pause
    Nanos pause = 60 * kSecond;
};

class Logger {
  public:
    // Line breaks in a text are escaped, so each text is one line. The lines go to the queue. Without a queue, or if it
    // is closed, they go to standard error with the name in front.
    Logger(std::string name, LogLevels levels, std::shared_ptr<LogQueue> queue = nullptr);
    ~Logger();

    // Any thread may change a level. category: its position in kLogCategories.
    void override_level(size_t category, std::optional<LogLevel> level);
    LogOverrides overrides() const;
    LogLevel level_of(size_t category) const { return levels_[category]; }

    // Returns whether a line is written or kept. file: that of the caller, which determines the category.
    bool enabled(LogLevel level, const char *file = __builtin_FILE()) const {
        return level >= LogLevel::info || (level >= lowest_ && level >= level_of(category_of(file)));
    }
    void log(LogLevel level, std::string_view text, const char *file = __builtin_FILE()) MOTET_OUTWARD;

    // Writes the result of text().
    template <typename Text>
    void write(LogLevel level, Text &&text, const char *file = __builtin_FILE()) MOTET_OUTWARD {
        if (enabled(level, file)) {
            log(level, text(), file);
        }
    }

    // Limits lines that other nodes can cause at any rate: some lines of each kind are written, then none for a minute.
    // Returns nothing if the line must be left out. Otherwise returns a text to append to the line.
    std::optional<std::string> admit(std::string_view kind, Nanos now, int64_t count = 10);

    // Does the same for each subject of a topic. summarize() gives the number of lines that were left out.
    std::optional<std::string> admit(LogLevel level, const LogTopic &topic, Nanos now,
                                     const char *file = __builtin_FILE()) MOTET_OUTWARD;

    // Writes one line for each subject whose pause has ended, if lines were left out. INT64_MAX ends all pauses.
    void summarize(Nanos now) MOTET_OUTWARD;

    // Returns up to 100 of the last lines of level info and above, the oldest first, whatever the levels are. Their
    // texts are cut at 300 bytes. A category with many lines displaces only its own. Does not wait for the destination.
    std::vector<LogLine> recent() const;

    void debug(std::string_view text, const char *file = __builtin_FILE()) MOTET_OUTWARD {
        log(LogLevel::debug, text, file);
    }
    void info(std::string_view text, const char *file = __builtin_FILE()) MOTET_OUTWARD {
        log(LogLevel::info, text, file);
    }
    void warning(std::string_view text, const char *file = __builtin_FILE()) MOTET_OUTWARD {
        log(LogLevel::warning, text, file);
    }
    void error(std::string_view text, const char *file = __builtin_FILE()) MOTET_OUTWARD {
        log(LogLevel::error, text, file);
    }

  private:
    struct State;
    static size_t category_of(std::string_view file);

    const LogLevels configured_;
    std::array<std::atomic<LogLevel>, kLogCategories.size()> levels_;
    std::atomic<LogLevel> lowest_;
    std::shared_ptr<LogQueue> queue_;
    std::unique_ptr<State> state_;
};

}  // namespace motet
