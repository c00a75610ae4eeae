// With a table of members, a node that is removed for its silence does not end. Its Membership does, without the effect
// EndMembership, and names a successor: the next member of the same instance. Succession decides that.
#pragma once

#include <memory>
#include <optional>
#include <utility>

#include "core/cluster/membership/event_reporter.h"
#include "core/cluster/membership/leaving.h"
#include "core/cluster/membership/local_node.h"
#include "core/cluster/membership/own_entry.h"
#include "core/cluster/membership/table_actions.h"

namespace motet {

// What an instance keeps when it becomes another member.
struct Successor {
    UniqueAddress self;
    ClusterSettings settings;  // with its member data
    std::shared_ptr<MemberVersions> versions;
    Rejoin rejoin = {};
    EventSource events = {};
};

class Succession {
  public:
    Succession(LocalNode &node, EventReporter &events, OwnEntry &own_entry, Leaving &leaving, TableActions &table)
        : node_(node), events_(events), own_entry_(own_entry), leaving_(leaving), table_(table) {}

    // Ends the membership, with or without a successor.
    void on_removed(Now now);

    // Ends it with a successor, because the node continues in a cluster of another kind.
    void change_settings(ClusterSettings settings) { step_down(std::move(settings), {}); }

    // Returns the successor once. The driver must stop all work that this member was allowed to do, and must not use a
    // lease of the next one before that work has ended.
    std::optional<Successor> take() { return std::exchange(successor_, std::nullopt); }

    // Returns whether other nodes may be taking over the work of this one, given that it has no lease. That is unlikely
    // while it only misses the database, and still hears all members.
    bool may_be_replaced(Now now) const;

  private:
    void step_down(ClusterSettings settings, Rejoin rejoin);

    LocalNode &node_;
    EventReporter &events_;
    OwnEntry &own_entry_;
    Leaving &leaving_;
    TableActions &table_;
    std::optional<Successor> successor_;
};

}  // namespace motet
