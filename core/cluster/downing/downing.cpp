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
    size_t voters = 0;                    // of any role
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
        side.voters += member->votes() ? 1 : 0;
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
    if (is_here && oldest->gone()) {  // its heir will be the youngest, so it counts as missing
        return down_if_alone && split.unreachable.counted.empty() && split.reachable.counted.size() >= 3;
    }
    const Side &with = is_here ? split.reachable : split.unreachable;
    const Side &without = is_here ? split.unreachable : split.reachable;
    const bool abandoned = down_if_alone && with.counted.size() == 1 && without.counted.size() >= 2;
    return is_here != abandoned;
}

// A joint quorum, as in Raft. One side may know before the other that members have become Up. Until all are known to
// have seen it, a side must also win among the previous voters. A leader makes no member Up before a quorum knows the
// last ones, so there are never more than these two lists. A fixed quorum does not need this: two sides that both reach
// it would be more members than a cluster may have.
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
bool survives(const DowningSettings &settings, const Split &split, uint32_t settled) {
    if (split.reachable.living_voters == 0) {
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

// The decision of lease-majority. The holder of the lease also ends the votes of the members that are Down already.
DowningDecision decide_by_lease(const Split &split, std::vector<uint64_t> down_if_refused) {
    return {.down = together(split.unreachable.all, split.unreachable.down_voters),
            .by_lease = true,
            .down_if_refused = std::move(down_if_refused),
            .outdated = split.reachable.living_voters == 0 && split.reachable.voters + split.unreachable.voters > 0};
}

// For a split without indirectly connected members, or in which these count for the other side.
DowningDecision decide_split(const DowningSettings &settings, const Split &split, uint32_t settled) {
    DowningDecision decision;
    // A side can lose although no member is missing: an heir does not make up for every dead voter, and heirs alone
    // are never enough.
    const bool may_lose = !split.reachable.down_voters.empty() &&
                          (split.reachable.living_voters == 0 || settings.strategy == DowningStrategy::keep_oldest ||
                           settings.strategy == DowningStrategy::static_quorum);
    if (split.unreachable.all.empty() && split.unreachable.down_voters.empty() && !may_lose) {
        return decision;
    }
    switch (settings.strategy) {
    case DowningStrategy::manual:
        break;
    case DowningStrategy::down_all:
        decision.down = together(split.reachable.all, split.unreachable.all);
        break;
    case DowningStrategy::lease_majority:
        decision = decide_by_lease(split, split.reachable.all);
        decision.smaller_side = !is_majority(split);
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
    if (settings.strategy == DowningStrategy::lease_majority) {
        const Split rest = split_of(members, cover, {});
        return decide_by_lease(rest, is_cut ? std::vector{self} : rest.reachable.all);
    }
    if (rest_survives(settings, split_of(members, cover, settings.role), settled)) {
        return {{cover.begin(), cover.end()}, false, false, {}};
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
    const Split split = split_of(members, others, settings.role);
    switch (settings.strategy) {
    case DowningStrategy::lease_majority:
        return split.unreachable.voters == 0 && split.reachable.living_voters > 0;
    case DowningStrategy::down_all:  // no side continues unless an operator decides so
    case DowningStrategy::manual:
        return survives({DowningStrategy::keep_majority}, split, settled);
    default:
        return survives(settings, split, settled);
    }
}

// Whether the members that are Down may have been a quorum by themselves. Each may have become Up in secret.
static bool may_have_been_quorum(const DowningSettings &settings, const Members &members) {
    const auto counts = [&](const MemberRef &member) {
        return member->gone() && (settings.role.empty() || member->has_role(settings.role));
    };
    const auto down = static_cast<size_t>(std::count_if(members.begin(), members.end(), counts));
    return settings.strategy == DowningStrategy::lease_majority ||
           down >= (settings.strategy == DowningStrategy::static_quorum ? settings.quorum_size : 1);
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
