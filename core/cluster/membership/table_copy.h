// A copy of the database has the rows of the original's members, and none of them renews its row there. A node that
// starts on the copy would remove them as dead, and then run the reminders and posts of the original a second time.
// TableCopy finds the rows whose processes run nevertheless, so that such a node leaves them, and never becomes a
// member.
//
// It never decides for good. After a failover the members may only need longer to find the new primary.
// Knows: rows, and which processes have answered. Must never know: packets, leases.
#pragma once

#include <map>

#include "core/cluster/table/member_table.h"

namespace motet {

// Only a node that has never been a member uses it.
class TableCopy {
  public:
    void follow(Nanos now, const TableContent &table, uint64_t self);

    // The process of a row has answered, if only by refusing the key of this node.
    void heard(Nanos now, uint64_t uid);

    // Takes out of a round what would let this node act in place of members that run. Returns one of these if its row
    // would have been removed.
    const MemberRow *restrain(Nanos now, const TableContent &table, TableRound &round) const;

  private:
    struct Row {
        uint64_t first_beat = 0;
        Nanos first_seen = 0;
        Nanos heard_at = -1;
    };

    bool runs_elsewhere(Nanos now, const TableContent &table, const MemberRow &row) const;

    std::map<uint64_t, Row> older_;  // by uid
};

}  // namespace motet
