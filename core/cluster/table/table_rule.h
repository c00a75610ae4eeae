// TableRule is one node's use of the table of members, as a pure machine. The rule is:
//
//   A node may act for one lease from the moment at which it began a renewal of its row that succeeded.
//   Another node may remove the row when it has seen it unchanged for a lease, 5 % and the margin.
//   Work moves when the row is gone.
//
// Each node measures on its own clock. Two additions cover a failover that loses commits: no node acts in a new era
// until the leases of the earlier one have expired, and a node does not act while a row that it saw removed is back.
// While the nodes differ in their leases, all use the shortest. See docs/internals/membership.md.
//
// Knows: rows and times. Must never know: gossip, the work, the database.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <set>

#include "core/cluster/table/member_table.h"

namespace motet {

struct TableTimes {
    Nanos lease = 0;
    Nanos margin = 0;  // the longest time of one action
    Nanos wait = 0;    // from the last renewal until no action can still run, on the clock of any other node
};

class TableRule {
  public:
    // How long this node has seen a row with the same beat.
    struct Silence {
        uint64_t beat = 0;
        Nanos duration = 0;
        std::optional<Nanos> dead_since;  // when this node learned that the process of the row has ended
    };

    // All that the machine remembers. A search over its states reads it.
    struct Memory {
        TableContent content;  // of the last round that succeeded
        uint64_t since = 0;    // of the own row; 0: no round has shown it yet
        bool out = false;
        Nanos valid_until = 0;
        uint64_t epoch = 0;
        std::optional<Nanos> began;     // the last round
        std::optional<Nanos> answered;  // the last round, if it succeeded
        bool is_running = false;
        Nanos era_seen = 0;
        Nanos lease = 0;        // in use: its own, or a shorter one of another node
        Nanos lease_until = 0;  // when it may become longer
        std::map<uint64_t, Silence> silences;
        std::set<uint64_t> present;  // they had a row before the last round began, and are not known to be gone
        std::set<uint64_t> gone;
    };

    // What the other parts of a node have found out.
    struct Findings {
        std::vector<uint64_t> joined;  // nodes that have certainly had a row, though this node may never have seen it
        std::set<uint64_t> dead;       // nodes whose processes have certainly ended
        std::set<uint64_t> evict;
        std::vector<uint64_t> unreachable;
        uint64_t min_version = 0;
    };

    TableRule(uint64_t uid, std::string address, const TableTimes &times, Nanos first_round = 0)
        : uid_(uid), address_(std::move(address)), times_(times), next_round_(first_round) {
        memory_.lease = times.lease;
    }

    // Returns when the next round is due; an earlier one does no harm. INT64_MAX while one runs, and when this node is
    // out.
    Nanos next_round() const { return next_round_; }
    // REQUIRES: next_round() is not INT64_MAX.
    TableRound begin(Nanos now, const Findings &findings);
    // One of these ends each round. The first one returns the nodes that are gone from now on.
    std::vector<uint64_t> succeeded(Nanos now, TableContent content);
    void failed();

    // Returns the last round of a node that has stopped acting. It lets the others remove its row after the margin.
    TableRound leave() const;

    // Returns until when this node may begin an action.
    Nanos valid_until() const { return memory_.valid_until; }
    // Returns the epoch of its fencing tokens, which is higher than that of each node that is gone.
    uint64_t epoch() const { return memory_.epoch; }
    // Whether a node will never act again, and its last action is over.
    bool is_gone(uint64_t uid) const { return memory_.gone.contains(uid); }
    // Returns whether only the margin is left of the wait of a row. REQUIRES: it is in content().
    bool is_nearly_removed(Nanos now, const MemberRow &row) const;

    // Whether the row of this node was evicted or removed. Then it is no longer a member.
    bool is_out() const { return memory_.out; }

    const TableContent &content() const { return memory_.content; }
    const Memory &memory() const { return memory_; }

  private:
    Nanos interval() const { return memory_.lease / 6; }
    Nanos plan_round() const;
    Nanos counted(Nanos now) const;
    Nanos era_wait() const;
    void choose_lease(Nanos now);
    void count_silences(Nanos now, const TableContent &content);
    std::vector<uint64_t> find_gone();

    uint64_t uid_;
    std::string address_;
    TableTimes times_;
    Memory memory_;
    Nanos next_round_;                 // follows from the memory; it is asked for after each packet
    std::deque<uint64_t> gone_order_;  // the oldest first
};

}  // namespace motet
