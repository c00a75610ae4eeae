// The command log-level, with which an operator changes the log of a running node.
#pragma once

#include <string_view>

#include "core/base/log.h"
#include "core/base/status.h"

namespace motet {

// level: a name, "reset", or empty for no change. category: empty for all. Errors: BAD_VALUE.
Status change_log_level(Logger &log, std::string_view level, std::string_view category);

}  // namespace motet
