// Reachability decides which members are unreachable, from the suspicions of all observers. A suspicion of one observer
// is not enough if there are others. An observer that suspects several members, and does not receive their refutations,
// is itself unreachable.
#pragma once

#include <map>
#include <set>
#include <vector>

#include "core/cluster/state/state.h"

namespace motet {

// This many observers must agree that a member is unreachable. If fewer are left, these are enough: a node that
// receives nothing from any other must be able to conclude that it is cut off.
constexpr size_t kCorroboration = 2;

// Returns whether a suspicion still stands: its subject is a member and has not refuted it since.
bool stands(const SuspicionRecord &suspicion, const Members &members);
inline bool stands(const SuspicionRecord &suspicion, const Member &subject) {
    return subject.incarnation <= suspicion.incarnation;
}

// Returns the members that suspect the subject and have not withdrawn it. Members that this node cannot reach do not
// count, nor do those that are leaving or gone.
std::vector<uint64_t> suspecters_of(uint64_t subject, const State &state);

// Returns those of suspecters_of() whose suspicion the subject has not refuted.
std::vector<uint64_t> unrefuted_suspecters_of(uint64_t subject, const State &state);

// The members that are unreachable in the view of this node. An update looks only at members of which something has
// changed.
class Reachability {
  public:
    struct Change {
        bool unreachable = false;      // the set of unreachable members has changed
        bool newly_suspected = false;  // a member is newly suspected, or now by enough observers
    };
    Change update(const State &state);

    const std::set<uint64_t> &unreachable() const { return unreachable_; }  // never this node itself
    bool any_suspected() const { return !suspected_.empty(); }              // but not by enough observers

  private:
    std::set<uint64_t> find_changed(const State &state);
    void update_subject(const State &state, uint64_t subject, Change &change);

    uint64_t changes_ = 0;  // the state's number of changes at the last update
    std::map<uint64_t, std::vector<uint64_t>> subjects_by_observer_;  // at the last update
    std::set<uint64_t> distrusted_;                                   // observers whose suspicions do not count here
    size_t voters_ = 0;  // observers whose suspicions count, up to one more than must agree
    std::set<uint64_t> unreachable_;
    std::set<uint64_t> suspected_;
};

}  // namespace motet
