// BrokenLinks finds pairs of members that reach each other only through others, and chooses the members to remove.
//
// The failure detector accepts an answer that comes through a helper, and watches only a few members, so it reports no
// such pair. But a singleton or partition starts only when its next owner has asked every member directly. One broken
// link would therefore block all moves to its two ends for ever.
//
// Each member publishes the members that leave its heartbeats unanswered. When these links have been the same for a
// while, the leader removes as few members as possible so that none remains. That is only a proposal, like
// any decision of the resolver, so a wrong choice is never unsafe.
#pragma once

#include <map>
#include <set>
#include <utility>
#include <vector>

#include "core/cluster/membership/local_node.h"

namespace motet {

class BrokenLinks {
  public:
    explicit BrokenLinks(LocalNode &node) : node_(node), last_tried_(node.self().uid) {}

    // Tries the links of this node, and publishes the broken ones. Call it often. REQUIRES: this node is a member.
    void check(Now now, const View &view);
    // A member has answered a heartbeat directly.
    void on_answer(uint64_t uid) { unanswered_since_.erase(uid); }
    // This node was paused, and may have missed answers.
    void restart() { unanswered_since_.clear(); }

    // Returns the members to declare down now. Call it often. window: that of the split brain resolver.
    std::vector<uint64_t> decide(Now now, const View &view, Nanos window);

  private:
    using Links = std::set<std::pair<uint64_t, uint64_t>>;

    Nanos patience() const;
    bool is_end_of_a_link() const;
    void send_heartbeats(Now now);
    void publish(Now now);
    std::vector<uint64_t> choose(const View &view) const;

    LocalNode &node_;
    Nanos next_round_ = 0;
    uint64_t last_tried_;  // of the members that this node does not monitor
    std::map<uint64_t, Nanos> unanswered_since_;
    Links links_;  // that all members have published
    Nanos changed_at_ = 0;
};

}  // namespace motet
