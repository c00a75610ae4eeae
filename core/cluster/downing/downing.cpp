#include "core/cluster/downing/downing.h"

#include <algorithm>
#include <iterator>

#include "core/cluster/downing/indirect.h"

namespace motet {

namespace {

// The electorate on one side of a split. A member that has begun to leave counts for no side: the other side may have
// removed it already, or may wait for it in vain. Each side knows which of its reachable members leave. So two sides
// never both win.
struct Side {
    std::vector<const Member *> counted;  // Up; also Down, see split_of()
    std::vector<uint64_t> all;            // not gone, of any role
    size_t electors = 0;                  // Up and Leaving, of any role
    size_t staying_electors = 0;          // of these: Up

    bool holds(const Member *member) const {
        return std::find(counted.begin(), counted.end(), member) != counted.end();
    }
};

struct Split {
    Side reachable;
    Side unreachable;

    size_t counted() const { return reachable.counted.size() + unreachable.counted.size(); }
};

// Returns the next instance at the address of a member that is Down, as long as it votes in place of that member;
// nullptr if there is none.
const Member *successor_of(const Member &member, const Members &members) {
    const auto follows = [&](const MemberRef &other) {
        return !other->gone() && other->node.address == member.node.address;
    };
    const auto found =
        member.vote == Vote::successor ? std::find_if(members.begin(), members.end(), follows) : members.end();
    return found == members.end() ? nullptr : found->get();
}

// A member that is Down may have declared that itself, after others had counted it as theirs and continued. So it
// counts for the other side until it is removed, unless it was on this side until its successor began.
Split split_of(const Members &members, const std::set<uint64_t> &unreachable, const std::string &role) {
    Split split;
    for (const MemberRef &member : members) {
        const bool down = member->status == MemberStatus::down;
        const Member *successor = down ? successor_of(*member, members) : nullptr;
        const bool is_there = unreachable.count((successor ? successor : member.get())->uid()) != 0;
        Side &side = is_there || (down && !successor) ? split.unreachable : split.reachable;
        const bool stays = member->full() && member->status != MemberStatus::leaving;
        if (!down) {
            side.all.push_back(member->uid());
            side.electors += member->full() ? 1 : 0;
            side.staying_electors += stays ? 1 : 0;
        }
        const bool votes = down && member->up_number != 0 && member->vote != Vote::none;
        const bool has_own_vote = successor && successor->full();
        if ((stays || (votes && !has_own_vote)) && (role.empty() || member->has_role(role))) {
            side.counted.push_back(member.get());
        }
    }
    return split;
}

// The same split with some of the electorate left out.
template <typename Out> Split without(Split split, Out out) {
    std::erase_if(split.reachable.counted, out);
    std::erase_if(split.unreachable.counted, out);
    return split;
}

template <typename Before> const Member *first_counted(const Split &split, Before before) {
    const Member *first = nullptr;
    for (const Side *side : {&split.reachable, &split.unreachable}) {
        for (const Member *member : side->counted) {
            if (!first || before(*member, *first)) {
                first = member;
            }
        }
    }
    return first;
}

// The side with more members survives. In a tie, the side with the lowest address survives.
bool is_majority(const Split &split) {
    const size_t here = split.reachable.counted.size();
    const size_t there = split.unreachable.counted.size();
    const Member *lowest = first_counted(split, [](const Member &a, const Member &b) { return a.node < b.node; });
    return here > there || (here == there && lowest && split.reachable.holds(lowest));
}

bool quorum_survives(const Split &split, size_t quorum) {
    return split.counted() <= 2 * quorum - 1 && split.reachable.counted.size() >= quorum;
}

bool oldest_survives(const Split &split, bool down_if_alone) {
    const Member *oldest = first_counted(split, older);
    if (!oldest) {
        return false;
    }
    const bool is_here = split.reachable.holds(oldest);
    const Side &with = is_here ? split.reachable : split.unreachable;
    const Side &without = is_here ? split.unreachable : split.reachable;
    const bool abandoned = down_if_alone && with.counted.size() == 1 && without.counted.size() >= 2;
    return is_here != abandoned;
}

// One side may know before the other that members have become Up. Until all are known to have seen it, a side must also
// win by the previous electorate. Then it shares a member with any side that wins by that electorate alone. A leader
// makes no member Up before all know the last ones, so there are never more than these two electorates. A fixed quorum
// does not need this: two sides that both reach it would be more members than a cluster may have.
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

// Returns whether no member here is sure to know which others are Up by now. Only members that are Up are sure to see
// each new one. And a leaving member may already have left in the view of the other side.
bool may_be_outdated(const Split &split) {
    return split.reachable.staying_electors == 0 && split.reachable.electors + split.unreachable.electors > 0;
}

// Inherited votes alone are not enough. A member that does not know the successors may have continued without a vote,
// because it knows that all others are dead.
bool survives(const DowningSettings &settings, const Split &split, uint32_t settled) {
    if (may_be_outdated(split)) {
        return false;
    }
    switch (settings.strategy) {
    case DowningStrategy::keep_majority:
        return wins_jointly(split, settled, is_majority);
    case DowningStrategy::static_quorum:
        return quorum_survives(split, settings.quorum_size);
    case DowningStrategy::keep_oldest:
        return wins_jointly(split, settled, [&](const Split &s) { return oldest_survives(s, settings.down_if_alone); });
    case DowningStrategy::down_all:
    case DowningStrategy::lease_majority:
    case DowningStrategy::manual:
        break;
    }
    return false;
}

std::vector<uint64_t> together(std::vector<uint64_t> uids, const std::vector<uint64_t> &more) {
    uids.insert(uids.end(), more.begin(), more.end());
    return uids;
}

// For a split without indirectly connected members, or in which these count for the other side.
DowningDecision decide_split(const DowningSettings &settings, const Split &split, uint32_t settled) {
    DowningDecision decision;
    if (split.unreachable.all.empty()) {
        return decision;
    }
    switch (settings.strategy) {
    case DowningStrategy::manual:
        break;
    case DowningStrategy::down_all:
        decision.down = together(split.reachable.all, split.unreachable.all);
        break;
    case DowningStrategy::lease_majority:
        decision = {split.unreachable.all, true, !is_majority(split), split.reachable.all, may_be_outdated(split)};
        break;
    default:
        decision.down = survives(settings, split, settled) ? split.unreachable.all : split.reachable.all;
    }
    return decision;
}

// Returns whether the members outside of the cover may continue if no other member is missing. For some of them it may
// still look like a split, because gossip reaches them later. They must not find another winner.
bool rest_survives(const DowningSettings &settings, const Split &rest, uint32_t settled) {
    if (settings.strategy == DowningStrategy::keep_oldest) {
        return survives(settings, rest, settled);
    }
    if (settings.strategy == DowningStrategy::static_quorum) {
        return rest.reachable.counted.size() >= settings.quorum_size;
    }
    return wins_jointly(rest, settled,
                        [](const Split &split) { return 2 * split.reachable.counted.size() > split.counted(); });
}

}  // namespace

Status DowningSettings::check() const {
    if (strategy == DowningStrategy::static_quorum && quorum_size == 0) {
        return Status(
            Code::BAD_VALUE,
            "cluster.downing.strategy static-quorum needs a cluster.downing.quorum-size of at least 1, not 0");
    }
    if (strategy != DowningStrategy::static_quorum && quorum_size != 0) {
        return Status(Code::BAD_VALUE, "cluster.downing.quorum-size of " + std::to_string(quorum_size) +
                                           " is for cluster.downing.strategy static-quorum alone; expected 0, or that "
                                           "strategy");
    }
    if (stable_after < 0) {
        return Status(Code::BAD_VALUE, "stable-after must not be negative");
    }
    return {};
}

DowningDecision decide_downing(const DowningSettings &settings, uint64_t self, const Members &members,
                               const std::set<uint64_t> &unreachable, const std::set<uint64_t> &seen,
                               uint32_t settled) {
    const std::set<uint64_t> indirect = indirectly_connected(members, unreachable, seen);
    if (indirect.empty() || settings.strategy == DowningStrategy::down_all ||
        settings.strategy == DowningStrategy::manual) {
        return decide_split(settings, split_of(members, unreachable, settings.role), settled);
    }
    std::set<uint64_t> apart;
    std::set_difference(unreachable.begin(), unreachable.end(), indirect.begin(), indirect.end(),
                        std::inserter(apart, apart.end()));
    const std::set<uint64_t> cover = minimum_cover(bad_links(members, apart), members);
    const bool is_cut = cover.count(self) != 0;  // such a member decides only for itself
    if (!split_of(members, apart, {}).unreachable.all.empty()) {
        if (is_cut) {
            return {{self}, false, false, {self}};
        }
        // A member that the others may be connected with counts for them.
        apart.insert(cover.begin(), cover.end());
        DowningDecision decision = decide_split(settings, split_of(members, apart, settings.role), settled);
        decision.smaller_side = false;
        return decision;
    }
    const std::vector<uint64_t> cut(cover.begin(), cover.end());
    if (settings.strategy == DowningStrategy::lease_majority) {
        const Split rest = split_of(members, cover, {});
        return {cut, true, false, is_cut ? std::vector{self} : rest.reachable.all, may_be_outdated(rest)};
    }
    if (rest_survives(settings, split_of(members, cover, settings.role), settled)) {
        return {cut, false, false, {}};
    }
    // Too few members would be left. Or the suspicion of a member that is gone by now came late, and there is no
    // indirect connection.
    return decide_split(settings, split_of(members, unreachable, settings.role), settled);
}

bool is_quorum(const DowningSettings &settings, const Members &members, const std::set<uint64_t> &side,
               uint32_t settled) {
    std::set<uint64_t> others;
    std::set_difference(members.uids().begin(), members.uids().end(), side.begin(), side.end(),
                        std::inserter(others, others.end()));
    switch (settings.strategy) {
    case DowningStrategy::lease_majority:
        return std::none_of(others.begin(), others.end(), [&](uint64_t uid) { return members.find(uid)->full(); });
    case DowningStrategy::down_all:  // no side continues unless an operator decides so
    case DowningStrategy::manual:
        return survives({DowningStrategy::keep_majority}, split_of(members, others, settings.role), settled);
    default:
        return survives(settings, split_of(members, others, settings.role), settled);
    }
}

}  // namespace motet
