// Convergence: whether all members agree, which one is the leader, and what the leader does then. There is no election:
// every node computes the leader from its own view.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/cluster/state/state.h"

namespace motet {

struct View {
    const State &state;
    uint64_t self;
    const std::set<uint64_t> &unreachable;
    const std::set<uint64_t> &departed;  // sent a leave notice before they ended

    bool reachable(uint64_t uid) const { return unreachable.count(uid) == 0; }
};

// The members that must exist before any becomes Up.
struct UpConditions {
    size_t min_members = 1;
    std::map<std::string, size_t> min_members_by_role;
};

// Returns the members that keep the cluster from converging, ascending: they are unreachable, or have not seen the
// present state. Empty: converged.
std::vector<uint64_t> convergence_blockers(const View &view);
bool converged(const View &view);

// Returns the leader: the first member in address order that is Up or Leaving and reachable. Without one, it is the
// first of the others that are not gone. If a role is given, only members with that role count.
std::optional<uint64_t> leader_of(const View &view, std::string_view role = {});

// Whether a shutdown of the whole cluster is being prepared. Then no node joins or becomes Up.
bool is_ending(const Members &members);

// Returns the new versions of the members that the leader moves to their next status. Apply them only when converged.
std::vector<Member> leader_actions(const View &view, const UpConditions &conditions);

// Returns the new versions for a leader that cannot converge because members are unreachable: Joining to WeaklyUp.
std::vector<Member> weakly_up_actions(const View &view, const UpConditions &conditions);

}  // namespace motet
