#include "core/classes/task_options.h"

#include "core/base/config/value.h"
#include "core/base/text.h"

namespace motet::classes {

// The bindings pass milliseconds, of which their languages can have more than fit into nanoseconds.
static std::optional<store::Millis> whole_milliseconds(std::string_view text) {
    if (const std::optional<Nanos> time = parse_duration(text)) {
        return *time / kMillisecond + (*time % kMillisecond != 0);
    }
    return text.ends_with("ms") ? parse_integer(text.substr(0, text.size() - 2)) : std::nullopt;
}

Status bad_option(std::string_view option, std::string_view value, std::string_view expected) {
    return {Code::BAD_VALUE,
            "the option " + std::string(option) + " is " + excerpt(value) + "; expected " + std::string(expected)};
}

Status set_task_option(durable::StepRef::TaskStart &start, std::string_view option, std::string_view value) {
    if (option == "retry-of") {
        start.retry_of = value;
    } else if (option == "group") {
        start.group = value;
    } else if (option == "attempts") {
        const std::optional<int64_t> count = parse_integer(value);
        if (!count || *count < INT32_MIN || *count > INT32_MAX) {
            return bad_option(option, value, "a number from 1, or 0 for the default");
        }
        start.attempts = static_cast<int32_t>(*count);
    } else if (option == "delay" || option == "timeout") {
        const std::optional<store::Millis> time = whole_milliseconds(value);
        if (!time) {
            return bad_option(option, value, "a duration such as 500ms or 2h");
        }
        (option == "delay" ? start.delay : start.timeout) = *time;
    } else {
        return {Code::BAD_VALUE,
                "a task has no option " + excerpt(option) + ", only timeout, attempts, delay, group and retry-of"};
    }
    return {};
}

Status set_task_options(durable::StepRef::TaskStart &start, std::string_view lines) {
    while (!lines.empty()) {
        const std::string_view line = lines.starts_with("group=") ? lines : lines.substr(0, lines.find('\n'));
        const std::string_view option = line.substr(0, line.find('='));
        if (Status set = set_task_option(start, option, line.substr(std::min(option.size() + 1, line.size())));
            !set.ok()) {
            return set;
        }
        lines.remove_prefix(std::min(line.size() + 1, lines.size()));
    }
    return {};
}

}  // namespace motet::classes
