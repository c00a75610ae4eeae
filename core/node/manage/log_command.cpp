#include "core/node/manage/log_command.h"

#include "core/base/text.h"

namespace motet {

Status change_log_level(Logger &log, std::string_view level, std::string_view category) {
    if (level.empty()) {
        return {};
    }
    if (!parse_log_level(level) && level != "reset") {
        return Status(Code::BAD_VALUE,
                      "log level " + excerpt(level) + ": expected reset, or one of " + joined(kLogLevelNames));
    }
    if (!category.empty() && !find_log_category(category)) {
        return Status(Code::BAD_VALUE,
                      "log category " + excerpt(category) + ": expected one of " + joined(kLogCategories));
    }
    // The line comes before the change if it can, so that a log that falls silent says why.
    const std::string notice = "an operator changes the log level" +
                               (category.empty() ? "" : " of " + std::string(category)) + ": " + std::string(level);
    const bool is_written_before = log.level_of(*find_log_category("system")) <= LogLevel::info;
    if (is_written_before) {
        log.info(notice);
    }
    for (size_t each = 0; each < kLogCategories.size(); ++each) {
        if (category.empty() || category == kLogCategories[each]) {
            log.override_level(each, parse_log_level(level));
        }
    }
    if (!is_written_before) {
        log.info(notice);
    }
    return {};
}

}  // namespace motet
