#include "core/cluster/downing/downing.h"

#include <algorithm>
#include <iterator>

#include "core/cluster/downing/indirect.h"

namespace motet {

namespace {

// The members on one side of a split.
struct Side {
    std::vector<const Member *> counted;  // the voters with the configured role
    std::vector<uint64_t> all;            // not gone, of any role
    std::vector<uint64_t> down_voters;    // of any role
    size_t living_voters = 0;

    bool holds(const Member *member) const {
        return std::find(counted.begin(), counted.end(), member) != counted.end();
    }
};

struct Split {
    Side reachable;
    Side unreachable;

    size_t counted() const { return reachable.counted.size() + unreachable.counted.size(); }
};

// Returns the member that votes in place of a dead one, until it has a vote of its own; nullptr if there is none.
const Member *heir_of(const Member &member, const Members &members) {
    const Member *heir = member.successor != 0 && member.votes() ? members.find(member.successor) : nullptr;
    return heir && heir->arriving() ? heir : nullptr;
}

// A voter that is Down counts for the other side, because it may have voted there. A dead one counts where its heir is.
Split split_of(const Members &members, const std::set<uint64_t> &unreachable, const std::string &role) {
    Split split;
    for (const MemberRef &member : members) {
        const Member *heir = heir_of(*member, members);
        const Member &voice = heir ? *heir : *member;
        Side &side = voice.gone() || unreachable.count(voice.uid()) != 0 ? split.unreachable : split.reachable;
        if (!member->gone()) {
            side.all.push_back(member->uid());
            side.living_voters += member->votes() ? 1 : 0;
        } else if (member->votes()) {
            side.down_voters.push_back(member->uid());
        }
        if (member->votes() && (role.empty() || member->has_role(role))) {
            side.counted.push_back(member.get());
        }
    }
    return split;
}

// The same split with some of the voters left out.
template <typename Out> Split without(Split split, Out out) {
    std::erase_if(split.reachable.counted, out);
    std::erase_if(split.unreachable.counted, out);
    return split;
}

const Member *lowest_counted(const Split &split) {
    const Member *lowest = nullptr;
    for (const Side *side : {&split.reachable, &split.unreachable}) {
        for (const Member *member : side->counted) {
            if (!lowest || member->node < lowest->node) {
                lowest = member;
            }
        }
    }
    return lowest;
}

// The side with more members survives. In a tie, the side with the lowest address survives.
bool is_majority(const Split &split) {
    const size_t here = split.reachable.counted.size();
    const size_t there = split.unreachable.counted.size();
    const Member *lowest = lowest_counted(split);
    return here > there || (here == there && lowest && split.reachable.holds(lowest));
}

// A joint quorum, as in Raft. One side may know before the other that members have become Up. Until all are known to
// have seen it, a side must also win among the previous voters. A leader makes no member Up before a quorum knows the
// last ones, so there are never more than these two lists.
template <typename Wins> bool wins_jointly(const Split &split, uint32_t settled, Wins wins) {
    uint32_t youngest = 0;
    uint32_t elders = 0;
    for (const Side *side : {&split.reachable, &split.unreachable}) {
        for (const Member *member : side->counted) {
            youngest = std::max(youngest, member->up_number);
            elders = std::max(elders, member->elders);
        }
    }
    const auto risen = [elders](const Member *member) { return member->up_number > elders; };
    return wins(split) && (youngest <= settled || elders == 0 || wins(without(split, risen)));
}

// Heirs alone are not enough: the living voters may not know them, and may have gone on without the dead.
bool survives(const Split &split, uint32_t settled) {
    return split.reachable.living_voters > 0 && wins_jointly(split, settled, is_majority);
}

// For a split without indirectly connected members, or in which these count for the other side.
std::vector<uint64_t> decide_split(const Split &split, uint32_t settled) {
    // A side can lose although no member is missing, because heirs alone are never enough.
    const bool may_lose = !split.reachable.down_voters.empty() && split.reachable.living_voters == 0;
    if (split.unreachable.all.empty() && split.unreachable.down_voters.empty() && !may_lose) {
        return {};
    }
    return survives(split, settled) ? split.unreachable.all : split.reachable.all;
}

// Returns whether the members outside of the cover may continue if no other member is missing. For some of them it may
// still look like a split, because gossip reaches them later. They must not find another winner.
bool rest_survives(const Split &rest, uint32_t settled) {
    return wins_jointly(rest, settled,
                        [](const Split &split) { return 2 * split.reachable.counted.size() > split.counted(); });
}

}  // namespace

std::vector<uint64_t> decide_downing(const DowningSettings &settings, uint64_t self, const Members &members,
                                     const std::set<uint64_t> &unreachable, const std::set<uint64_t> &seen,
                                     uint32_t settled) {
    if (settings.strategy == DowningStrategy::manual) {
        return {};
    }
    const std::set<uint64_t> indirect = indirectly_connected(members, unreachable, seen);
    if (indirect.empty()) {
        return decide_split(split_of(members, unreachable, settings.role), settled);
    }
    std::set<uint64_t> apart;
    std::set_difference(unreachable.begin(), unreachable.end(), indirect.begin(), indirect.end(),
                        std::inserter(apart, apart.end()));
    const std::set<uint64_t> cover = minimum_cover(bad_links(members, apart), members);
    if (!split_of(members, apart, {}).unreachable.all.empty()) {
        if (cover.count(self) != 0) {  // such a member decides only for itself
            return {self};
        }
        // A member that the others may be connected with counts for them.
        apart.insert(cover.begin(), cover.end());
        return decide_split(split_of(members, apart, settings.role), settled);
    }
    if (rest_survives(split_of(members, cover, settings.role), settled)) {
        return {cover.begin(), cover.end()};
    }
    // Too few members would be left. Or the suspicion of a member that is gone by now came late, and there is no
    // indirect connection.
    return decide_split(split_of(members, unreachable, settings.role), settled);
}

bool is_quorum(const DowningSettings &settings, const Members &members, const std::set<uint64_t> &side,
               uint32_t settled) {
    std::set<uint64_t> others;
    std::set_difference(members.uids().begin(), members.uids().end(), side.begin(), side.end(),
                        std::inserter(others, others.end()));
    return survives(split_of(members, others, settings.role), settled);
}

// Whether the members that are Down may have been a quorum by themselves. Each may have become Up in secret.
static bool may_have_been_quorum(const DowningSettings &settings, const Members &members) {
    const auto counts = [&](const MemberRef &member) {
        return member->gone() && (settings.role.empty() || member->has_role(settings.role));
    };
    return std::any_of(members.begin(), members.end(), counts);
}

// Whether these members are a quorum, or all voters except dead ones that cannot have gone on without them.
static bool are_enough(const DowningSettings &settings, const State &state, const std::set<uint64_t> &side) {
    const bool were_too_few = !may_have_been_quorum(settings, state.members());
    const auto agrees = [&](const MemberRef &member) {
        return !member->votes() || member->successor == kNoSuccessor || (member->dead && were_too_few) ||
               (!member->gone() && side.contains(member->uid()));
    };
    return std::all_of(state.members().begin(), state.members().end(), agrees) ||
           is_quorum(settings, state.members(), side, state.settled_up_number());
}

// Members that join need not see every state. But a voter that is Down may have led, and may have told its last change
// only to them.
static bool is_seen_by_the_living(const View &view) {
    return !view.state.any_down_voter() || view.state.each_unaware([&view](uint64_t uid) {
        return view.state.find(uid)->status >= MemberStatus::exiting || view.departed.count(uid) != 0;
    });
}

bool is_seen_by_enough(const DowningSettings &settings, const State &state) {
    return are_enough(settings, state, state.seen());
}

bool may_change_voters(const DowningSettings &settings, const View &view) {
    return is_seen_by_the_living(view) && is_seen_by_enough(settings, view.state);
}

std::vector<Member> allowed_actions(const DowningSettings &settings, const View &view,
                                    const std::vector<Member> &actions, bool had_quorum) {
    const bool may_change = !actions.empty() && may_change_voters(settings, view);
    const auto rises = [&actions](const Member &heir) {
        return std::any_of(actions.begin(), actions.end(),
                           [&heir](const Member &next) { return next.uid() == heir.uid(); });
    };
    std::vector<Member> allowed;
    for (const Member &next : actions) {
        Member known = *view.state.find(next.uid());
        // A node that misses the removal of a dead voter must not count it for another side. So its heir becomes Up in
        // the same step, or all have seen before that it has none.
        const Member *heir = heir_of(known, view.state.members());
        const bool is_open = known.dead && known.votes() && (heir ? !rises(*heir) : known.successor == 0);
        if ((next.status != MemberStatus::up && !next.removed()) || (may_change && !is_open)) {
            allowed.push_back(next);
        } else if (known.dead && known.votes() && (may_change || (had_quorum && is_seen_by_the_living(view)))) {
            known.successor = kNoSuccessor;
            allowed.push_back(std::move(known));
        }
    }
    return allowed;
}

bool is_stranded(const DowningSettings &settings, const State &state) {
    const std::vector<uint64_t> &all = state.members().uids();
    return state.any_down_voter() && !are_enough(settings, state, {all.begin(), all.end()});
}

}  // namespace motet
