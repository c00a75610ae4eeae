// LocalNode is what all parts of a membership share: the identity of this node, its view of the cluster, and the
// effects that the driver has to carry out.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "core/base/random.h"
#include "core/cluster/membership/effects.h"
#include "core/cluster/membership/ignored.h"
#include "core/cluster/membership/settings.h"
#include "core/cluster/table/table_rule.h"

namespace motet {

// How a member begins whose instance has been another one before.
struct Rejoin {
    Nanos begins = 0;         // its first round
    Nanos pause = 0;          // before that
    bool was_member = false;  // one of the earlier ones was admitted
};

class LocalNode {
  public:
    LocalNode(UniqueAddress self, ClusterSettings settings, Random random,
              std::shared_ptr<MemberVersions> versions = std::make_shared<MemberVersions>(), Rejoin rejoin = {})
        : self_(std::move(self)), settings_(std::move(settings)), rejoin_(rejoin), random_(random),
          state_(self_.uid, std::move(versions)) {
        if (const QuorumLeaseSettings &lease = settings_.quorum_lease; settings_.has_table) {
            table_.emplace(self_.uid, self_.address.text(), TableTimes{lease.duration, lease.margin, lease.wait()},
                           rejoin.begins);
        }
    }
    LocalNode(const LocalNode &) = delete;
    LocalNode &operator=(const LocalNode &) = delete;

    const UniqueAddress &self() const { return self_; }
    const ClusterSettings &settings() const { return settings_; }
    const Rejoin &rejoin() const { return rejoin_; }
    Random &random() { return random_; }

    // This node's use of the table of members; nullptr: the cluster has none.
    TableRule *table() { return table_ ? &*table_ : nullptr; }
    const TableRule *table() const { return table_ ? &*table_ : nullptr; }

    // The view of the cluster.
    State &state() { return state_; }
    const State &state() const { return state_; }
    const Member *own() const { return state_.own(); }  // nullptr: this node is not a member
    const Id128 &cluster() const { return cluster_; }   // zero: none
    void set_cluster(const Id128 &cluster) { cluster_ = cluster; }
    const std::set<uint64_t> &unreachable() const { return unreachable_; }
    void set_unreachable(std::set<uint64_t> unreachable) { unreachable_ = std::move(unreachable); }
    void add_departed(uint64_t uid) { departed_.insert(uid); }  // it has sent a leave notice
    void forget_departed();                                     // those that the state no longer contains
    View view() const { return view_without(unreachable_); }
    View view_without(const std::set<uint64_t> &unreachable) const {
        return {state_, self_.uid, unreachable, departed_};
    }

    // Returns the uid of the member at an address. Errors: INVALID_STATE (this node is not a member), NOT_FOUND.
    Result<uint64_t> find_living(const Address &address) const;

    // Whether the membership has ended. Then no part does anything.
    bool ended() const { return ended_; }
    void end() { ended_ = true; }

    // Whether this node sends unrequested packets to a member: it is another one, reachable, and has not departed.
    bool is_target(uint64_t uid) const;
    std::vector<uint64_t> targets_among(std::vector<uint64_t> members) const;
    // Returns one of the targets among the members, each with the same probability.
    std::optional<uint64_t> draw_target(const std::vector<uint64_t> &members);

    // Effects.
    void send(uint64_t uid, const Body &body);  // to a member; does nothing if it is not one
    void send(const Address &to, uint64_t uid, const Body &body);
    void log(LogLevel level, std::string text) { want(WriteLog{level, std::move(text)}); }
    void want(Effect effect) { effects_.push_back(std::move(effect)); }
    void report_refusal(const Address &address, Code code, const std::string &text);
    std::vector<Effect> take_effects() { return std::exchange(effects_, {}); }

    // Logs a step of a join, of this node or another, at the level debug. Attempts repeat twice a second, so an equal
    // line comes only once a minute. Other nodes can cause these lines, so their number in a minute is limited too.
    void explain(Now now, std::string text);

    // Counts a packet that has no effect, and logs the reason.
    void ignore(Now now, IgnoredPackets::Reason reason, const Address &from, const std::string &what);
    const IgnoredPackets &ignored() const { return ignored_; }

  private:
    const UniqueAddress self_;
    const ClusterSettings settings_;
    const Rejoin rejoin_;
    Random random_;
    State state_;
    std::optional<TableRule> table_;
    Id128 cluster_;
    std::set<uint64_t> unreachable_;  // see ReachabilityWindow
    std::set<uint64_t> departed_;
    bool ended_ = false;
    std::vector<Effect> effects_;
    IgnoredPackets ignored_;
    std::map<std::string, Nanos> explained_;  // the lines of the last minute, with their times
};

}  // namespace motet
