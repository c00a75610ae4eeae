// ReachabilityWindow makes members that fail together unreachable together. It holds back a newly unreachable member
// for a short time, while others may soon be unreachable too.
#pragma once

#include "core/cluster/membership/suspicions.h"
#include "core/cluster/state/reachability.h"

namespace motet {

class ReachabilityWindow {
  public:
    ReachabilityWindow(LocalNode &node, const Suspicions &suspicions) : node_(node), suspicions_(suspicions) {}

    // Processes the new suspicions of all members. Returns whether one must reach the other members quickly, before it
    // can count.
    bool update(Now now);

    // Updates LocalNode::unreachable(). silent: see DowningActions.
    void publish(Now now, const std::set<uint64_t> &silent);

    // The members that are unreachable, including those that are held back.
    const std::set<uint64_t> &found() const { return reachability_.unreachable(); }
    View view() const { return node_.view_without(found()); }  // with the members of found() unreachable
    bool holds_back() const { return held_since_.has_value(); }

    // Returns whether this node receives nothing from a member that is neither in found() nor silent for
    // DowningActions.
    bool misses_another(Now now, const std::set<uint64_t> &silent) const {
        return suspicions_.misses_any_but(found(), silent, now);
    }

  private:
    LocalNode &node_;
    const Suspicions &suspicions_;
    Reachability reachability_;
    Nanos found_at_ = 0;  // when the found members last changed
    std::optional<Nanos> held_since_;
};

}  // namespace motet
