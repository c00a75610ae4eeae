// RepeatedLines limits the log lines of each subject, and counts those that are left out. A group has a limited number
// of subjects at a time. Further ones share one limit.
// Knows: topics, and the time that it is given. Must never know: where lines go, locks.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/base/log.h"
#include "core/base/log_restraint.h"

namespace motet {

class RepeatedLines {
  public:
    struct Summary {
        LogLevel level;
        const char *file;
        std::string text;
    };

    // See Logger::admit(). Adds the summaries that are due.
    std::optional<std::string> admit(LogLevel level, const LogTopic &topic, Nanos now, const char *file,
                                     std::vector<Summary> &due);

    // Forgets the subjects whose pause has ended, and adds their summaries.
    void expire(Nanos now, std::vector<Summary> &due);

  private:
    static constexpr size_t kMaxSubjects = 20;  // of one group

    struct Subject {
        LogRestraint restraint;
        Summary example;  // the first one that was left out
    };
    using Group = std::map<std::string, Subject>;

    std::map<std::string, Group, std::less<>> groups_;
    Nanos next_expiry_ = INT64_MAX;  // no pause ends earlier
};

}  // namespace motet
