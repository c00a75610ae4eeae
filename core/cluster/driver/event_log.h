// EventLog writes a log line for each change of a member, but not hundreds if hundreds change at once.
// Knows: events, and which ones report a problem. Must never know: the log.
#pragma once

#include <optional>

#include "core/base/log_restraint.h"
#include "core/cluster/membership/membership.h"

namespace motet {

class EventLog {
  public:
    // Returns nothing for events that need no line, and for those that are above the limit. Other lines report the
    // changes of this node itself.
    std::optional<WriteLog> line_for(const ClusterEvent &event, const State &state, Nanos now);

  private:
    static constexpr int64_t kLogCount = 20;
    static constexpr Nanos kLogPause = 10 * kSecond;

    LogRestraint routine_lines_{kLogCount, kLogPause};
    LogRestraint problem_lines_{kLogCount, kLogPause};
};

}  // namespace motet
