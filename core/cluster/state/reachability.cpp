#include "core/cluster/state/reachability.h"

#include <algorithm>
#include <utility>

namespace motet {

namespace {

// Returns the members that this node itself cannot reach. Their suspicions do not count here.
std::set<uint64_t> suspected_by_self(const State &state) {
    std::set<uint64_t> subjects;
    if (const Member *own = state.own()) {
        for (const SuspicionRecord &suspicion : own->suspicions) {
            if (stands(suspicion, state.members())) {
                subjects.insert(suspicion.subject);
            }
        }
    }
    return subjects;
}

bool is_trusted(uint64_t observer, const State &state, const std::set<uint64_t> &distrusted) {
    return observer == state.self() || distrusted.count(observer) == 0;
}

// Calls visit for each member that suspects the subject, if its suspicions count.
template <typename Visit>
void each_suspecter(uint64_t subject, const State &state, const std::set<uint64_t> &distrusted, Visit visit) {
    const auto found = state.observers().find(subject);
    if (found == state.observers().end()) {
        return;
    }
    for (const Observers::Entry &entry : found->second) {
        if (entry.observer != subject && is_trusted(entry.observer, state, distrusted)) {
            visit(entry);
        }
    }
}

template <typename Visit>
void each_unrefuted_suspecter(uint64_t subject, const State &state, const std::set<uint64_t> &distrusted, Visit visit) {
    const Member *member = state.find(subject);
    each_suspecter(subject, state, distrusted, [&](const Observers::Entry &entry) {
        if (member && member->incarnation <= entry.incarnation) {
            visit(entry);
        }
    });
}

bool may_vote(const Member &observer, const State &state, const std::set<uint64_t> &distrusted) {
    return observer.uid() == state.self() ||
           (observer.status < MemberStatus::leaving && distrusted.count(observer.uid()) == 0);
}

// Returns whether several subjects have refuted the member's suspicions, and it has not withdrawn them. Such a member
// can send, but does not receive.
bool misses_refutations(const Member &member, const State &state) {
    const auto refuted = [&state](const SuspicionRecord &suspicion) {
        const Member *subject = state.find(suspicion.subject);
        return subject && !subject->gone() && !stands(suspicion, *subject);
    };
    const auto count = std::count_if(member.suspicions.begin(), member.suspicions.end(), refuted);
    return member.status < MemberStatus::leaving && static_cast<size_t>(count) >= kCorroboration;
}

// Inserts the uid into the set, or erases it. Returns whether it was in the set.
bool set_in(std::set<uint64_t> &set, uint64_t uid, bool in) {
    return in ? !set.insert(uid).second : set.erase(uid) > 0;
}

}  // namespace

bool stands(const SuspicionRecord &suspicion, const Members &members) {
    const Member *subject = members.find(suspicion.subject);
    return subject && stands(suspicion, *subject);
}

std::vector<uint64_t> suspecters_of(uint64_t subject, const State &state) {
    std::vector<uint64_t> suspecters;
    each_suspecter(subject, state, suspected_by_self(state),
                   [&](const Observers::Entry &entry) { suspecters.push_back(entry.observer); });
    return suspecters;
}

std::vector<uint64_t> unrefuted_suspecters_of(uint64_t subject, const State &state) {
    std::vector<uint64_t> suspecters;
    each_unrefuted_suspecter(subject, state, suspected_by_self(state),
                             [&](const Observers::Entry &entry) { suspecters.push_back(entry.observer); });
    return suspecters;
}

// Returns the members that have changed since the last call, and those of which a suspicion has changed.
std::set<uint64_t> Reachability::find_changed(const State &state) {
    std::set<uint64_t> changed;
    state.changes().each_since(std::exchange(changes_, state.changes().count()), [&](const MemberRef &member) {
        changed.insert(member->uid());
        if (const auto found = state.observers().find(member->uid()); found != state.observers().end()) {
            for (const Observers::Entry &entry : found->second) {  // it may have refuted them
                changed.insert(entry.observer);
            }
        }
        std::vector<uint64_t> subjects;
        for (const SuspicionRecord &suspicion : member->suspicions) {
            subjects.push_back(suspicion.subject);
        }
        changed.insert(subjects.begin(), subjects.end());
        if (const auto before = subjects_by_observer_.find(member->uid()); before != subjects_by_observer_.end()) {
            changed.insert(before->second.begin(), before->second.end());
            subjects_by_observer_.erase(before);
        }
        if (!subjects.empty()) {
            subjects_by_observer_.emplace(member->uid(), std::move(subjects));
        }
        return true;
    });
    return changed;
}

Reachability::Change Reachability::update(const State &state) {
    std::set<uint64_t> subjects = find_changed(state);
    std::set<uint64_t> distrusted = suspected_by_self(state);
    size_t voters = 0;  // more than these make no difference
    const Members &members = state.members();
    for (auto at = members.begin(); at != members.end() && voters <= kCorroboration; ++at) {
        voters += may_vote(**at, state, distrusted) ? 1 : 0;
    }
    if (voters <= kCorroboration || voters != voters_ || distrusted != distrusted_) {
        for (const auto &[subject, suspecters] : state.observers()) {
            subjects.insert(subject);
        }
        subjects.insert(unreachable_.begin(), unreachable_.end());
        subjects.insert(suspected_.begin(), suspected_.end());
    }
    voters_ = voters;
    distrusted_ = std::move(distrusted);
    Change change;
    for (const uint64_t subject : subjects) {
        update_subject(state, subject, change);
    }
    return change;
}

void Reachability::update_subject(const State &state, uint64_t subject, Change &change) {
    size_t votes = 0;
    if (subject != state.self()) {
        each_unrefuted_suspecter(subject, state, distrusted_, [&votes](const Observers::Entry &) { ++votes; });
    }
    const Member *member = state.find(subject);
    const size_t others = voters_ - (member && may_vote(*member, state, distrusted_) ? 1 : 0);
    const bool is_unreachable = votes >= kCorroboration || (votes > 0 && others <= votes) ||
                                (subject != state.self() && member && misses_refutations(*member, state));
    const bool suspected = votes > 0 && !is_unreachable;
    const bool was_unreachable = set_in(unreachable_, subject, is_unreachable);
    const bool was_suspected = set_in(suspected_, subject, suspected);
    change.unreachable |= is_unreachable != was_unreachable;
    change.newly_suspected |= (is_unreachable && !was_unreachable) || (suspected && !was_suspected && !was_unreachable);
}

}  // namespace motet
