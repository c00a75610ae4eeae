// EventLog writes a log line for each change of a member, but not hundreds if hundreds change at once.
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
    LogRestraint older_member_lines_{20, 10 * kSecond};  // those that were up before this node has joined
    LogRestraint routine_lines_{40, kSecond};
    LogRestraint problem_lines_{20, 10 * kSecond};
};

}  // namespace motet
