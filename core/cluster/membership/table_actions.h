// TableActions join the table of members (cluster.url) to the gossip. The table decides which nodes exist and which may
// act. Gossip still spreads statuses, member data and reachability, and a member still checks the settings and message
// types of a new node before it admits it. This replaces the seed nodes, the resolver and the grantors of the lease.
// See docs/internals/membership.md.
#pragma once

#include "core/base/log_restraint.h"
#include "core/cluster/membership/admission.h"
#include "core/cluster/membership/own_entry.h"
#include "core/cluster/membership/table_copy.h"
#include "core/cluster/membership/table_splits.h"
#include "core/cluster/membership/takeover.h"
#include "core/cluster/table/link_check.h"

namespace motet {

// Each call except that of the constructor REQUIRES: the node has a table.
class TableActions {
  public:
    TableActions(LocalNode &node, const OwnEntry &own_entry, Takeover &takeover, Admission &admission);

    // Does what is due, apart from rounds. Call it often.
    void run(Now now);
    void begin_round(Now now);
    // Returns whether this node is still in the table.
    bool on_round(Now now, Result<TableContent> result);

    // Returns whether this instance may join again after it has lost its row.
    bool may_return() const;

    // Returns whether a member has said that an operator has downed an earlier member of this instance.
    bool is_banned() const { return is_banned_; }

    // Returns whether a member has fallen silent, or has warned this node. If this node has no lease, that one may be
    // about to take its work.
    bool may_be_removed(Now now) const;
    // This node was paused.
    void restart() { links_.restart(); }

    // Looks at each packet first. Returns whether the other parts must not get it.
    bool intercepts(Now now, const Packet &packet, const Address &from);
    // Returns whether gossip may be merged.
    bool check_gossip(Now now, const Packet &packet, const Address &from, const Gossip &gossip);
    // See Membership::on_refused(). Returns whether this node is still a member.
    bool on_refused(Now now, const Address &by, Code code, const std::string &reason, Reason detail);

    // Returns why this node is not a member yet, or has no lease.
    std::string situation() const;
    const std::string &failure() const { return failure_; }

  private:
    TableRule &rule() const { return *node_.table(); }
    bool has_row(uint64_t uid, const Address &at) const;
    void send(const MemberRow &to, const Body &body);
    void join(Now now);
    const MemberRow *find_missing_elder() const;
    void await_row(Now now, const Packet &packet, const Address &from);
    void admit_those_with_rows(Now now);
    void spare_the_running(Now now, TableRound &round);
    void readmit();
    void warn_the_silent(Now now);
    void give_up(const Address &address, Code code, const std::string &text);
    void remove_members(Now now);
    bool awaits_the_table() const;

    LocalNode &node_;
    const OwnEntry &own_entry_;
    Takeover &takeover_;
    Admission &admission_;
    LinkCheck links_;
    TableSplits splits_;
    TableCopy copy_;
    std::string on_copy_;  // a sentence, while this node seems to run on a copy of the database

    // The nodes that have asked to join, and whose rows this node has not seen.
    struct Applicant {
        Packet packet;
        Address from;
        Nanos since = 0;
    };
    std::map<uint64_t, Applicant> applicants_;

    std::set<uint64_t> evict_;  // in the next round
    std::optional<Nanos> started_;
    Nanos next_attempt_ = 0;  // to join
    uint64_t attempts_ = 0;
    bool has_given_up_ = false;
    Nanos warned_until_ = 0;
    bool is_banned_ = false;
    std::string failure_;  // of the last round
    bool has_logged_failure_ = false;
    LogRestraint failures_logged_{1, 30 * kSecond};
    LogRestraint refusals_logged_{5, 600 * kSecond};
};

}  // namespace motet
