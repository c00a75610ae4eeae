#include <motet/binding/support.h>
#include <motet/log.h>

#include "capi/src/config.h"
#include "capi/src/guard.h"
#include "capi/src/objects.h"
#include "core/base/log_entry.h"
#include "core/base/log_queue.h"
#include "core/base/standard_error.h"
#include "core/local/actor/lifecycle/failure_log.h"
#include "core/local/actor/polled/polled_dispatcher.h"

using namespace motet::capi;

struct motet_log : OfProcess {
    std::shared_ptr<motet::LogQueue> queue = std::make_shared<motet::LogQueue>();
};

struct motet_log_line {
    std::shared_ptr<const motet::LogLine> line;
};

motet_log_t *motet_log_new(void) {
    return guard_or(nullptr, [] { return new motet_log; });
}

motet_error_t *motet_config_set_log(motet_config_t *config, motet_log_t *log) {
    return guard({{"config", config}}, [&]() -> Status {
        if (log != nullptr) {
            log->check();
        }
        config->log = log == nullptr ? nullptr : log->queue;
        return {};
    });
}

void motet_log_add(motet_log_t *log, int32_t level, const char *system, const char *category, const char *text,
                   int64_t tag) {
    guard_or(0, [&] {
        if (level < MOTET_LOG_DEBUG || level > MOTET_LOG_ERROR || system == nullptr || category == nullptr ||
            text == nullptr) {
            return 0;
        }
        const auto known = static_cast<motet::LogLevel>(level);
        const std::string entry = motet::log_entry(text);
        if (log == nullptr || log->inherited() || !log->queue->add(known, system, category, entry, tag)) {
            motet::print_log_line({known, motet::log_time(), system, category, entry});
        }
        return 0;
    });
}

int32_t motet_log_admit_stack_trace(const motet_system_t *system, const char *error) {
    return guard_or(1, [&] {
        const Result<motet::Ptr<motet::Node>> node = find_node(system);
        return !node.ok() || error == nullptr ||
                       motet::admit_failure(node.value()->system(), motet::LogLevel::error, "stack traces", error)
                   ? 1
                   : 0;
    });
}

motet_error_t *motet_log_failed_actor(const motet_ref_t *actor, const uint8_t *trace, size_t trace_size,
                                      motet_bytes_t **out) {
    return guard({{"actor", actor}, cleared(out)}, [&] {
        if (!is_trace(trace, trace_size)) {
            return bad_trace(trace_size);
        }
        const motet::Cell *cell = motet::Cell::from(to_ref(actor));
        *out = new motet_bytes{cell && cell->polled() ? cell->polled()->dispatcher().name_for_stack_trace(*cell)
                                                      : to_ref(actor)->public_path()};
        (*out)->bytes += (*out)->bytes.empty() ? "" : motet::in_trace(to_trace(trace, trace_size));
        return Status();
    });
}

int32_t motet_log_level_override(const motet_system_t *system, const char *category) {
    return guard_or(-1, [&] {
        const Result<motet::Ptr<motet::Node>> node = find_node(system);
        const std::optional<size_t> found = motet::find_log_category(category == nullptr ? "" : category);
        const auto level = node.ok() && found ? node.value()->system().log().overrides()[*found] : std::nullopt;
        return level ? static_cast<int32_t>(*level) : -1;
    });
}

motet_error_t *motet_log_take(motet_log_t *log, int64_t timeout_ns, motet_log_line_t **out) {
    return guard({{"log", log}, cleared(out)}, [&]() -> Status {
        log->check();
        auto line = std::make_unique<motet_log_line>();
        Result<std::shared_ptr<const motet::LogLine>> taken = log->queue->take(to_timeout(timeout_ns));
        if (!taken.ok()) {
            return std::move(taken.status());
        }
        line->line = std::move(taken.value());
        *out = line.release();
        return {};
    });
}

int32_t motet_log_line_level(const motet_log_line_t *line) {
    return line == nullptr ? MOTET_E_INVALID : static_cast<int32_t>(line->line->level);
}

int64_t motet_log_line_time(const motet_log_line_t *line) { return line == nullptr ? 0 : line->line->time; }

const char *motet_log_line_system(const motet_log_line_t *line) {
    return line == nullptr ? "" : line->line->system.c_str();
}

const char *motet_log_line_category(const motet_log_line_t *line) {
    return line == nullptr ? "" : line->line->category.c_str();
}

const char *motet_log_line_text(const motet_log_line_t *line) {
    return line == nullptr ? "" : line->line->text.c_str();
}

int64_t motet_log_line_tag(const motet_log_line_t *line) { return line == nullptr ? 0 : line->line->tag; }

void motet_log_line_free(motet_log_line_t *line) { delete line; }

int32_t motet_log_flush(motet_log_t *log) {
    const bool is_written = log == nullptr || log->inherited() || log->queue->flush();
    motet::flush_standard_error();  // a program in Go ends without atexit
    return is_written ? MOTET_OK : MOTET_E_TIMEOUT;
}

void motet_log_close(motet_log_t *log) {
    if (log != nullptr && !log->inherited()) {
        log->queue->close();
    }
}

void motet_log_free(motet_log_t *log) {
    if (log != nullptr && !log->inherited()) {
        motet_log_close(log);
        delete log;
    }
}
