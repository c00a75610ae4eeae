// DowningActions declare members down: those that the split brain resolver chooses, the ends of broken links, and those
// that a user or another part names.
#pragma once

#include <string>

#include "core/cluster/downing/resolver.h"
#include "core/cluster/membership/broken_links.h"
#include "core/cluster/membership/gossip_scheduler.h"

namespace motet {

class DowningActions {
  public:
    DowningActions(LocalNode &node, GossipScheduler &gossip)
        : node_(node), gossip_(gossip), resolver_(node.settings().downing, node.settings().monitor.interval,
                                                  node.settings().monitor.phi.acceptable_pause),
          links_(node) {}

    // Resolves a split, if there is one. Call it often. found: the view with all unreachable members, also those that
    // are held back. misses_any: whether a member is silent that is not found yet.
    void run(Now now, const View &found, bool misses_any);

    // Their votes stay until a quorum has removed them, unless ends_votes is set.
    void declare_down(Now now, const std::vector<uint64_t> &uids, const std::string &why, bool ends_votes = false);
    // An operator answers for the end of a member, so its vote ends. If this side is stranded and an earlier instance
    // at the address still has its vote, all such votes end instead. Errors: INVALID_STATE (this node is not a member),
    // NOT_FOUND.
    Status declare_down_by_hand(Now now, const Address &address);

    void on_heartbeat_reply(const Packet &packet, const HeartbeatReply &reply);
    // A node refuses this one. If it is a member here, its side has removed this node.
    void on_refused(const Address &by, Code code);
    // This node was paused, and has no valid view until the given time.
    void restart(Nanos until) {
        resolver_.restart(until);
        links_.restart();
    }

    // The members that seem reachable, but have not confirmed the present state for long.
    const std::set<uint64_t> &silent() const { return resolver_.silent(); }

  private:
    void carry_out(Now now, const SplitBrainResolver::Step &step);
    std::vector<uint64_t> blocking_voters() const;
    void warn_if_stranded(Now now);

    LocalNode &node_;
    GossipScheduler &gossip_;
    SplitBrainResolver resolver_;
    BrokenLinks links_;
    std::optional<Nanos> warn_at_;  // that this side is stranded; nothing: it is not
};

}  // namespace motet
