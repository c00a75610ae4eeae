// Logs the failures of actors. Equal ones are limited, and then counted.
// Knows: the texts of errors. Must never know: what follows a failure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "core/local/actor/system.h"

namespace motet {

// See Logger::admit(). group: what is logged about the failure, as a plural.
inline std::optional<std::string> admit_failure(System &system, LogLevel level, std::string_view group,
                                                std::string_view error) {
    return system.log().admit(level, {group, error, system.config().integer("log.failure-count")},
                              system.clock().mono());
}

// Writes the result of what(), and the error.
template <typename What> void log_failure(System &system, LogLevel level, std::string_view error, What &&what) {
    if (const std::optional<std::string> addition = admit_failure(system, level, "failures", error)) {
        system.log().log(level, what() + ": " + std::string(error) + *addition);
    }
}

}  // namespace motet
