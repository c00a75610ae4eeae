// LinkCheck finds the nodes of the table that this node cannot reach directly. The failure detector does not: it
// watches only a few members, and accepts an answer that comes through another one. But a partition moves only when its
// new owner has asked every member, so each link matters.
// Knows: rows, and when each node was last heard. Must never know: packets, members.
#pragma once

#include <map>
#include <optional>
#include <vector>

#include "core/cluster/table/member_table.h"

namespace motet {

class LinkCheck {
  public:
    // interval: between two pings of a silent node. patience: how long it may leave them unanswered.
    LinkCheck(uint64_t self, Nanos interval, Nanos patience) : self_(self), interval_(interval), patience_(patience) {}

    // Checks the links to these rows from now on.
    void follow(Nanos now, const std::vector<MemberRow> &rows);
    void heard(Nanos now, uint64_t uid);
    // This node was paused, and may have missed answers.
    void restart();

    // Returns the nodes to ping now. Call it often.
    std::vector<uint64_t> due(Nanos now);
    std::vector<uint64_t> unreachable(Nanos now) const;

    // Return whether a node has ever been heard, and whether it leaves a ping unanswered for longer than usual.
    bool has_answered(uint64_t uid) const;
    bool is_silent(Nanos now, uint64_t uid) const;

  private:
    struct Link {
        Nanos heard = 0;
        std::optional<Nanos> first_ping;  // since it was heard
        Nanos last_ping = 0;
        bool has_answered = false;
    };

    Nanos for_its_size(Nanos time) const;

    uint64_t self_;
    Nanos interval_;
    Nanos patience_;
    std::map<uint64_t, Link> links_;
};

}  // namespace motet
