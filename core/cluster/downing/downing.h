// Downing says which members are a quorum, and which members the split brain resolver declares down when some are
// unreachable. Both sides of a split come to the same decision, each from its own view.
// Knows: members, which ones are unreachable, and which ones have seen the present state. Must never know: time, how a
// decision is carried out.
#pragma once

#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include "core/base/clock.h"
#include "core/cluster/state/convergence.h"

namespace motet {

enum class DowningStrategy { keep_majority, manual };

struct DowningSettings {
    DowningStrategy strategy = DowningStrategy::keep_majority;
    Nanos stable_after = 5 * kSecond;   // 0: derived from how fast changes spread
    Nanos grace_period = 60 * kSecond;  // of the side that loses, beyond stable_after
    bool merge = false;                 // see ClusterMerge
    std::string role;                   // only members with it are counted; empty: all

    // silence: what the failure detector allows at least.
    static Nanos shortest_window(Nanos silence) { return std::max(3 * kSecond, silence); }  // of the derived ones
    // Returns the minimum time, on any side of a split, from the last packet of the other side to a decision.
    Nanos soonest_decision(Nanos silence) const {
        return silence + (stable_after > 0 ? stable_after : shortest_window(silence));
    }
};

// Returns the members to declare down: all unreachable ones, all of the own side, or none. Of the members that
// only some can reach, it chooses as few as possible, so that all others reach each other. self: the node that decides.
// settled: State::settled_up_number().
std::vector<uint64_t> decide_downing(const DowningSettings &settings, uint64_t self, const Members &members,
                                     const std::set<uint64_t> &unreachable, const std::set<uint64_t> &seen = {},
                                     uint32_t settled = UINT32_MAX);

// Whether every side that could continue after a split has at least one of these members.
bool is_quorum(const DowningSettings &settings, const Members &members, const std::set<uint64_t> &side,
               uint32_t settled);

// Returns whether so many voters have seen a state that every side which continues knows of it.
bool is_seen_by_enough(const DowningSettings &settings, const State &state);

// The rule that lets at most one side continue: a leader makes members Up or removes members only when all members that
// are not Down have seen its state, and they are a quorum of the voters, or all voters. To declare a member Down is
// only a proposal, and needs no rule. See docs/internals/split-brain-resolver.md. REQUIRES: the view has converged.
bool may_change_voters(const DowningSettings &settings, const View &view);
// Returns those of the leader_actions() that this rule allows. had_quorum: so recently that no other side can have
// decided anything. Then a dead voter that cannot be removed yet gets kNoSuccessor, so that the living can remove it
// next.
std::vector<Member> allowed_actions(const DowningSettings &settings, const View &view,
                                    const std::vector<Member> &actions, bool had_quorum);

// Whether so many voters are Down that all other members together cannot remove them.
bool is_stranded(const DowningSettings &settings, const State &state);

}  // namespace motet
