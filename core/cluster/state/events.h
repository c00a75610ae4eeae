// Events report to the users of a cluster what has changed, in order. A snapshot and the events after it lead to the
// present state.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/cluster/state/convergence.h"

namespace motet {

struct ClusterEvent {
    enum class Kind {
        member_joined,
        member_weakly_up,
        member_up,
        member_left,
        member_exited,
        member_downed,
        member_removed,
        member_unreachable,
        member_reachable,
        leader_changed,
        join_refused,
        member_preparing_for_shutdown,
        member_ready_for_shutdown,
        role_leader_changed,
        convergence_blocked,
        member_data_changed,
        shutting_down,
    };
    Kind kind;
    Member member;                         // of the member_* kinds
    std::optional<MemberStatus> previous;  // its status before; none when it was not known
    std::optional<Address> address;        // the leader, or the node that refused or was refused
    Code code = Code::OK;                  // of join_refused
    std::string error;
    std::string role;               // of role_leader_changed
    std::vector<Address> blockers;  // of convergence_blocked; empty: no longer blocked
    std::vector<std::string> keys;  // of member_data_changed
    bool downed = false;            // of shutting_down

    // Whether it reports the status of a member.
    bool of_member() const {
        return kind <= Kind::member_removed || kind == Kind::member_preparing_for_shutdown ||
               kind == Kind::member_ready_for_shutdown;
    }
};

// Describes an event of a member in a few words for the log; "": other events already cover it.
std::string in_words(const ClusterEvent &event);

// Why a member is suspected: an observer has received nothing from it for this time, directly or indirectly.
struct Suspicion {
    Address observer;
    Address subject;
    uint32_t silence_ms;

    std::string reason() const;
};

// What the heartbeats show of a member that this node monitors.
struct LinkTimes {
    Nanos round_trip = 0;
    std::optional<Nanos> clock_ahead;  // of that of this node, at least; negative: behind
};

struct ClusterSnapshot {
    UniqueAddress self;
    Id128 cluster;                // zero: none
    std::string joining;          // while this node tries to join: the nodes that it has asked, and their replies
    std::vector<Member> members;  // in address order
    std::set<uint64_t> unreachable;
    std::optional<Address> leader;
    std::map<std::string, Address> role_leaders;
    std::set<uint64_t> seen;                  // members that are known to have this state
    std::vector<uint64_t> blockers;           // of convergence
    int64_t local_health = 0;                 // see LocalHealth::score()
    std::map<std::string, uint64_t> ignored;  // packets that were not acted upon, by reason
    std::map<uint64_t, LinkTimes> links;
    std::string other_cluster;  // the last sign of one, if that is recent
    std::string table_failure;  // of the last round on the table of members

    const Member *own() const;  // nullptr: this node is not a member
    const Member *find(const Address &address) const;
    std::vector<Suspicion> suspicions() const;
};

// The events that lead from nothing to a snapshot.
std::vector<ClusterEvent> events_leading_to(const ClusterSnapshot &snapshot);

class EventSource {
  public:
    // What has changed since the last call: removals first, then changes of status and data in address order,
    // reachability, leader. unreachable: the members to report as unreachable.
    std::vector<ClusterEvent> update(const View &view, const std::set<uint64_t> &unreachable);

    // Reports the removal of this node, which continues as a new member with a new state. Users keep their view of the
    // others, so that they get no events about members for which nothing has changed.
    std::vector<ClusterEvent> begin_again(uint64_t self);

    // Reports the removal of those earlier members that the new state will never have, since they have ended meanwhile.
    std::vector<ClusterEvent> forget_ended(const State &state, const std::function<bool(uint64_t)> &may_still_come);
    bool has_earlier_members() const { return !earlier_.empty(); }

    // What was reported so far: members without their reserved data, unreachable ones, leaders.
    ClusterSnapshot snapshot() const;

    // Whether the last update has found other reserved data at a known member.
    bool reserved_data_changed() const { return reserved_data_changed_; }

  private:
    void report_removed(const std::vector<MemberRef> &changed, std::vector<ClusterEvent> &events);
    void report_statuses(const std::vector<MemberRef> &changed, std::vector<ClusterEvent> &events);
    void report_data(const Member *before, const Member &member, std::vector<ClusterEvent> &events);
    void report_leaders(const View &view, const std::vector<MemberRef> &changed, std::vector<ClusterEvent> &events);
    void report_reachability(const std::set<uint64_t> &unreachable, std::vector<ClusterEvent> &events);

    void report_removal(uint64_t uid, std::vector<ClusterEvent> &events);

    Members reported_;
    std::set<uint64_t> earlier_;     // reported for an earlier member of this instance, and not in the state yet
    uint64_t reported_changes_ = 0;  // the state's changes up to this one are reported
    bool reserved_data_changed_ = false;
    std::set<uint64_t> unreachable_;
    std::optional<Address> leader_;
    std::map<std::string, Address> role_leaders_;
};

// Names the members that have kept the cluster from converging for a while, and reports when that is over.
class ConvergenceWatch {
  public:
    // Call it often.
    std::optional<ClusterEvent> update(Nanos now, const View &view);

  private:
    static constexpr Nanos kPatience = 3 * kSecond;
    std::optional<Nanos> blocked_since_;
    Nanos next_tick_ = 0;
    std::vector<Address> named_;
};

}  // namespace motet
