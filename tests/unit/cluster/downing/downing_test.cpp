#include "core/cluster/downing/downing.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "core/cluster/downing/indirect.h"
#include "tests/unit/cluster/fixtures.h"

namespace motet {
namespace downing_test {

using Uids = std::vector<uint64_t>;

std::set<uint64_t> without(const Members &members, const std::set<uint64_t> &side) {
    std::set<uint64_t> rest;
    for (const uint64_t uid : members.uids()) {
        if (side.count(uid) == 0) {
            rest.insert(uid);
        }
    }
    return rest;
}

Uids downed_by(const DowningSettings &settings, const Members &members, const std::set<uint64_t> &unreachable,
               const std::set<uint64_t> &seen = {}, uint32_t settled = UINT32_MAX) {
    const auto decides = [&](const MemberRef &member) {
        return unreachable.count(member->uid()) == 0 && !member->gone();
    };
    const auto first = std::find_if(members.begin(), members.end(), decides);
    const uint64_t self = first == members.end() ? 0 : (*first)->uid();
    Uids down = decide_downing(settings, self, members, unreachable, seen, settled);
    std::sort(down.begin(), down.end());
    return down;
}

bool survives(const DowningSettings &settings, const Members &members, const std::set<uint64_t> &side,
              uint32_t settled = UINT32_MAX) {
    const Uids downed = downed_by(settings, members, without(members, side), {}, settled);
    return !downed.empty() && side.count(downed.front()) == 0;
}

void leave(Member &member) {
    member.status = MemberStatus::leaving;
    member.vote_ended = true;
}

TEST(Downing, NothingToDoWhenAllAreReachable) { EXPECT_TRUE(downed_by({}, make_members(3), {}).empty()); }

TEST(KeepMajority, DownsTheSmallerSide) {
    EXPECT_EQ(downed_by({}, make_members(5), {4, 5}), (Uids{4, 5}));
    EXPECT_EQ(downed_by({}, make_members(5), {1, 2, 3}), (Uids{4, 5}));
}

TEST(KeepMajority, TieKeepsTheSideWithTheLowestAddress) {
    EXPECT_EQ(downed_by({}, make_members(4), {3, 4}), (Uids{3, 4}));
    EXPECT_EQ(downed_by({}, make_members(4), {1, 2}), (Uids{3, 4}));
}

TEST(KeepMajority, CountsTheConfiguredRoleOnlyButDownsAll) {
    Members members = make_members(5);
    for (const uint64_t uid : {1, 2}) {
        change(members, uid, [](Member &member) { member.roles = {"core"}; });
    }
    DowningSettings settings;
    settings.role = "core";
    EXPECT_EQ(downed_by(settings, members, {1, 2}), (Uids{3, 4, 5}));
}

TEST(KeepMajority, DoesNotCountJoiningMembers) {
    Members members = make_members(3);
    for (uint64_t number = 4; number <= 7; ++number) {
        put(members, make_member(number, MemberStatus::joining));
    }
    EXPECT_EQ(downed_by({}, members, {4, 5, 6, 7}), (Uids{4, 5, 6, 7}));
    EXPECT_EQ(downed_by({}, members, {3, 4, 5, 6, 7}), (Uids{3, 4, 5, 6, 7}));
    EXPECT_EQ(downed_by({}, members, {2, 3}), (Uids{1, 4, 5, 6, 7}));
}

// Calls check for all splits of members with any mix of statuses.
template <typename Check> void for_all_splits(uint64_t most, Check check) {
    constexpr MemberStatus kStatuses[] = {MemberStatus::up, MemberStatus::joining, MemberStatus::leaving,
                                          MemberStatus::exiting};
    for (uint64_t count = 2; count <= most; ++count) {
        for (uint64_t mix = 0; mix < 1u << 2 * count; ++mix) {
            Members members;
            for (uint64_t number = 1; number <= count; ++number) {
                Member member = make_member(number, kStatuses[mix >> 2 * (number - 1) & 3]);
                member.up_number = member.arriving() ? 0 : static_cast<uint32_t>(number);
                member.vote_ended = member.status >= MemberStatus::leaving;
                put(members, member);
            }
            for (uint64_t split = 1; split + 1 < 1u << count; ++split) {
                std::set<uint64_t> side;
                for (uint64_t number = 1; number <= count; ++number) {
                    if ((split >> (number - 1) & 1) != 0) {
                        side.insert(number);
                    }
                }
                check(members, side, without(members, side));
            }
        }
    }
}

TEST(Downing, NeverTwoSurvivingSides) {
    const DowningSettings settings;
    for_all_splits(6, [&](const Members &members, const std::set<uint64_t> &side, const std::set<uint64_t> &other) {
        ASSERT_FALSE(survives(settings, members, side) && survives(settings, members, other));
    });
}

// Returns the view of a side that knows of status changes by a leader: joining members that became Up, and leaving
// members that became Exiting.
Members ahead_of(const Members &members, const Uids &moved) {
    constexpr uint32_t kElders = 99;
    Members ahead = members;
    for (const uint64_t uid : moved) {
        change(ahead, uid, [uid](Member &member) {
            if (member.status == MemberStatus::joining) {
                member.up_number = static_cast<uint32_t>(kElders + uid);
                member.elders = kElders;
                member.status = MemberStatus::up;
            } else {
                member.status = MemberStatus::exiting;
            }
        });
    }
    return ahead;
}

template <typename Check> void for_all_subsets(const Uids &all, Check check) {
    for (uint64_t set = 0; set < 1u << all.size(); ++set) {
        Uids subset;
        for (size_t i = 0; i < all.size(); ++i) {
            if ((set >> i & 1) != 0) {
                subset.push_back(all[i]);
            }
        }
        check(subset);
    }
}

// The leader has changed the status of all members that were due, and has informed its own side. The other side knows
// of any subset of the changes.
TEST(Downing, NeverTwoSurvivingSidesWhenOneKnowsMore) {
    size_t survivals = 0;
    const DowningSettings settings;
    for_all_splits(5, [&](const Members &members, const std::set<uint64_t> &side, const std::set<uint64_t> &other) {
        Uids moved;
        uint64_t leader = 0;
        for (const MemberRef &member : members) {
            leader = leader == 0 && member->full() ? member->uid() : leader;
            if (member->status == MemberStatus::joining || member->status == MemberStatus::leaving) {
                moved.push_back(member->uid());
            }
        }
        if (side.count(leader) == 0 || !survives(settings, ahead_of(members, moved), side, 0)) {
            return;
        }
        ++survivals;
        for_all_subsets(
            moved, [&](const Uids &heard) { ASSERT_FALSE(survives(settings, ahead_of(members, heard), other, 0)); });
    });
    EXPECT_GT(survivals, 1000u);
}

// Some members have begun to leave, and their own side knows all of them. The other side knows of any subset.
TEST(Downing, NeverTwoSurvivingSidesWhileSomeLeave) {
    size_t survivals = 0;
    const auto with_leaving = [](const Uids &leaving) {
        Members members = make_members(5);
        for (const uint64_t uid : leaving) {
            change(members, uid, leave);
        }
        return members;
    };
    const DowningSettings settings;
    for_all_subsets({1, 2, 3, 4, 5}, [&](const Uids &leaving) {
        for_all_subsets({1, 2, 3, 4, 5}, [&](const Uids &here) {
            const std::set<uint64_t> side(here.begin(), here.end());
            const std::set<uint64_t> other = without(make_members(5), side);
            Uids certain;  // for the side that is checked
            Uids elsewhere;
            for (const uint64_t uid : leaving) {
                (side.count(uid) != 0 ? certain : elsewhere).push_back(uid);
            }
            bool wins_at_best = false;
            for_all_subsets(elsewhere, [&](const Uids &heard) {
                Uids known = certain;
                known.insert(known.end(), heard.begin(), heard.end());
                wins_at_best = wins_at_best || survives(settings, with_leaving(known), side);
            });
            bool other_wins_at_best = false;
            for_all_subsets(certain, [&](const Uids &heard) {
                Uids known = elsewhere;
                known.insert(known.end(), heard.begin(), heard.end());
                other_wins_at_best = other_wins_at_best || survives(settings, with_leaving(known), other);
            });
            ASSERT_FALSE(wins_at_best && other_wins_at_best);
            survivals += wins_at_best ? 1 : 0;
        });
    });
    EXPECT_GT(survivals, 400u);
}

TEST(Downing, ALeavingMemberCountsForNoSide) {
    Members members = make_members(3);
    change(members, 2, leave);
    EXPECT_EQ(downed_by({}, members, {2, 3}), (Uids{2, 3})) << "one and one, of which 1 has the lowest address";
    EXPECT_EQ(downed_by({}, members, {1}), (Uids{2, 3}));
    change(members, 1, leave);
    EXPECT_EQ(downed_by({}, members, {1, 2}), (Uids{1, 2})) << "the lowest address leaves, and wins no tie";
    change(members, 1, [](Member &member) {
        member.status = MemberStatus::down;
        member.vote_ended = true;
    });
    EXPECT_EQ(downed_by({}, members, {2}), (Uids{2})) << "also when it is Down";
}

// Member 2 restarted as 12 while it was connected with 3. Member 1 is missing.
TEST(Downing, ARestartedMemberKeepsItsVoteWhereItWas) {
    Members members = make_members(3);
    Member successor = make_member(12, MemberStatus::joining);
    successor.node.address = address_of(2);
    put(members, successor);
    change_status(members, 2, MemberStatus::down);
    EXPECT_EQ(downed_by({}, members, {1}), (Uids{3, 12})) << "it may have been with 1";
    change(members, 2, [](Member &member) { member.successor = 12; });
    EXPECT_EQ(downed_by({}, members, {1}), Uids{1});
    EXPECT_EQ(downed_by({}, members, {1, 12}), Uids{3}) << "the successor is with 1";
    change(members, 12, [](Member &member) {
        member.status = MemberStatus::up;
        member.up_number = 4;
    });
    members.erase(2);  // in the same step
    EXPECT_EQ(downed_by({}, members, {1}), Uids{1}) << "which has a vote of its own now";
    EXPECT_EQ(downed_by({}, members, {1, 12}), Uids{3}) << "and but one";
}

// Members 1 and 2 restarted as 11 and 12. Member 3 is missing, and may know only that they are dead.
TEST(Downing, InheritedVotesAloneDoNotWin) {
    Members members = make_members(3);
    for (const uint64_t uid : {1, 2}) {
        Member successor = make_member(10 + uid, MemberStatus::joining);
        successor.node.address = address_of(uid);
        put(members, successor);
        change_status(members, uid, MemberStatus::down);
        change(members, uid, [uid](Member &member) { member.successor = 10 + uid; });
    }
    for (const DowningStrategy strategy : {DowningStrategy::keep_majority, DowningStrategy::manual}) {
        const DowningSettings settings{strategy};
        EXPECT_FALSE(survives(settings, members, {11, 12}));
        EXPECT_FALSE(is_quorum(settings, members, {11, 12}, UINT32_MAX));
        EXPECT_TRUE(is_quorum(settings, members, {3, 11}, UINT32_MAX));
    }
}

// Member 1 has restarted as 11, and has declared its earlier instance down. That one may have removed member 2.
TEST(Downing, ARestartWithoutAnHeirChangesNoVoters) {
    Member next = make_member(11, MemberStatus::joining);
    next.node.address = address_of(1);
    Member previous = make_member(1);
    previous.status = MemberStatus::down;
    const std::set<uint64_t> none;
    for (const DowningStrategy strategy : {DowningStrategy::keep_majority, DowningStrategy::manual}) {
        const DowningSettings settings{strategy};
        State state = state_of(2, {previous, make_member(2), next});
        state.mark_seen(11);
        const View view{state, 2, none, none};
        EXPECT_TRUE(converged(view));
        EXPECT_FALSE(may_change_voters(settings, view));
        EXPECT_TRUE(is_stranded(settings, state));

        Member ended = previous;
        ended.successor = kNoSuccessor;
        state.apply(ended, 0);
        state.mark_seen(11);
        EXPECT_TRUE(may_change_voters(settings, view));
        EXPECT_FALSE(is_stranded(settings, state));
    }
}

TEST(Downing, ARemovalWaitsForTheMembersThatJoin) {
    Member leader = make_member(1);
    leader.status = MemberStatus::down;
    State state = state_of(2, {leader, make_member(2), make_member(3), make_member(4, MemberStatus::joining)});
    const std::set<uint64_t> none;
    state.mark_seen(3);
    EXPECT_FALSE(may_change_voters({}, {state, 2, none, none})) << "the former leader may have made it Up";
    state.mark_seen(4);
    EXPECT_TRUE(may_change_voters({}, {state, 2, none, none}));
}

// Three members were Up, and now a thousand are. A side with two of the three continues if the others are connected
// with them. No other side does.
TEST(Downing, ABulkJoinMakesNoSecondMajority) {
    Members before = make_members(3);
    Uids joined;
    for (uint64_t number = 4; number <= 1000; ++number) {
        put(before, make_member(number, MemberStatus::joining));
        joined.push_back(number);
    }
    const Members after = ahead_of(before, joined);
    const std::set<uint64_t> old_majority = {2, 3};
    const std::set<uint64_t> new_majority = without(after, old_majority);
    EXPECT_TRUE(survives({}, before, old_majority, 0));
    EXPECT_FALSE(survives({}, after, new_majority, 0));
    EXPECT_FALSE(survives({}, after, old_majority, 0));
    EXPECT_TRUE(survives({}, after, without(after, {3, 4, 5}), 0));
    EXPECT_TRUE(survives({}, after, new_majority, 1099)) << "all have seen it";
}

TEST(Downing, ManualDownsNoMember) { EXPECT_TRUE(downed_by({DowningStrategy::manual}, make_members(3), {3}).empty()); }

TEST(Downing, ADownedMemberIsLeftAlone) {
    Members members = make_members(3);
    change_status(members, 3, MemberStatus::down);
    EXPECT_TRUE(downed_by({}, members, {3}).empty());
}

// Member 2 was connected with 1, declared itself down later, and told 3 and 4. They must not continue, because 1 has.
TEST(Downing, ADownedMemberCountsForTheOtherSideUntilRemoved) {
    Members members = make_members(4);
    EXPECT_EQ(downed_by({}, members, {3, 4}), (Uids{3, 4}));
    change_status(members, 2, MemberStatus::down);
    EXPECT_EQ(downed_by({}, members, {1}), (Uids{3, 4}));
    members.erase(2);
    EXPECT_EQ(downed_by({}, members, {1}), (Uids{1}));
}

// Splits: each side, and the members that its first member declares down. Members are numbered by age.
struct Case {
    const char *name;
    DowningSettings settings;
    uint64_t members;
    std::set<uint64_t> unreachable;
    Uids down;
};

TEST(Downing, DecidesByTheTable) {
    const DowningSettings majority;
    const Case cases[] = {
        {"majority: two of three", majority, 3, {3}, {3}},
        {"majority: one of three", majority, 3, {1, 2}, {3}},
        {"majority: five beside four", majority, 9, {1, 2, 3, 4}, {1, 2, 3, 4}},
        {"majority: four and the lowest address", majority, 8, {5, 6, 7, 8}, {5, 6, 7, 8}},
        {"majority: four without it", majority, 8, {1, 2, 3, 4}, {5, 6, 7, 8}},
        {"manual: no member", {DowningStrategy::manual}, 3, {2, 3}, {}},
    };
    for (const Case &row : cases) {
        EXPECT_EQ(downed_by(row.settings, make_members(row.members), row.unreachable), row.down) << row.name;
    }
}

void suspect(Members &members, uint64_t observer, std::initializer_list<uint64_t> subjects) {
    change(members, observer, [&](Member &member) { member = suspecting(member, subjects); });
}

// Returns members that suspect each other. links: the connections that do not work.
Members with_bad_links(uint64_t count, std::initializer_list<std::pair<uint64_t, uint64_t>> links) {
    Members members = make_members(count);
    for (const auto &[one, other] : links) {
        suspect(members, one, {other});
        suspect(members, other, {one});
    }
    return members;
}

TEST(IndirectConnections, MemberThatSendsOrHasSeenStateIsConnected) {
    Members members = make_members(5);
    suspect(members, 1, {4, 5});
    EXPECT_TRUE(indirectly_connected(members, {4, 5}, {}).empty());
    EXPECT_EQ(indirectly_connected(members, {4, 5}, {4}), (std::set<uint64_t>{4}));
    suspect(members, 5, {1});
    EXPECT_EQ(indirectly_connected(members, {4, 5}, {}), (std::set<uint64_t>{5}));
    change(members, 5, [](Member &member) { member.suspicions = {{4, 0}}; });  // of its own side, so it proves nothing
    EXPECT_TRUE(indirectly_connected(members, {4, 5}, {}).empty());
}

TEST(IndirectConnections, MinimumCoverOfBadLinksIsDowned) {
    // Only 3 and 4 can reach 5. So 5 is removed, and not the two members that it cannot reach.
    EXPECT_EQ(downed_by({}, with_bad_links(5, {{1, 5}, {2, 5}}), {5}), (Uids{5}));
    // Of the two ends of a single bad link, the younger member is removed.
    EXPECT_EQ(downed_by({}, with_bad_links(5, {{2, 4}}), {2, 4}, {2, 4}), (Uids{4}));
    // Two members with two bad links each.
    EXPECT_EQ(downed_by({}, with_bad_links(7, {{1, 6}, {2, 6}, {3, 7}, {4, 7}}), {6, 7}), (Uids{6, 7}));
}

TEST(IndirectConnections, WithoutRemainingMajorityAllAreCutOff) {
    EXPECT_EQ(downed_by({}, with_bad_links(4, {{1, 3}, {2, 4}}), {3, 4}), (Uids{3, 4}));
    // Member 1 suspected 2 before it left. The suspicion came to 2 late, and does not show that they are connected.
    EXPECT_EQ(downed_by({}, with_bad_links(2, {{1, 2}}), {1}), (Uids{2}));
}

TEST(IndirectConnections, BesideASplitTheyCountForTheOtherSide) {
    // 1 and 2 cannot reach 3, 4 and 5. Member 3 has heard of it, so it may be connected with 4 and 5 and stay with
    // them.
    const Members members = with_bad_links(5, {{1, 3}, {2, 3}});
    EXPECT_EQ(downed_by({}, members, {3, 4, 5}), (Uids{1, 2}));
    EXPECT_EQ(decide_downing({}, 3, members, {1, 2, 4}), Uids{3});
    const Members more = with_bad_links(6, {{1, 5}, {2, 5}});
    EXPECT_EQ(downed_by({}, more, {5, 6}), (Uids{5, 6}));
}

// Returns the smallest size of a cover, by trying all sets.
size_t smallest_cover(const std::vector<BadLink> &links, uint64_t count) {
    size_t best = count;
    for (uint64_t set = 0; set < 1u << count; ++set) {
        const auto holds = [set](uint64_t number) { return (set >> (number - 1) & 1) != 0; };
        if (std::all_of(links.begin(), links.end(),
                        [&](const BadLink &link) { return holds(link.one) || holds(link.other); })) {
            best = std::min(best, static_cast<size_t>(__builtin_popcountll(set)));
        }
    }
    return best;
}

TEST(MinimumCover, IsMinimalInEveryGraphOfFive) {
    const Members members = make_members(5);
    std::vector<BadLink> all;
    for (uint64_t one = 1; one <= 5; ++one) {
        for (uint64_t other = one + 1; other <= 5; ++other) {
            all.push_back({one, other});
        }
    }
    for (uint64_t graph = 0; graph < 1u << all.size(); ++graph) {
        std::vector<BadLink> links;
        for (size_t i = 0; i < all.size(); ++i) {
            if ((graph >> i & 1) != 0) {
                links.push_back(all[i]);
            }
        }
        const std::set<uint64_t> cover = minimum_cover(links, members);
        for (const BadLink &link : links) {
            ASSERT_TRUE(cover.count(link.one) != 0 || cover.count(link.other) != 0);
        }
        ASSERT_EQ(cover.size(), smallest_cover(links, 5));
    }
}

TEST(MinimumCover, OfMoreThanTwentyIsStillACover) {
    std::vector<BadLink> links;
    for (uint64_t number = 2; number <= 30; ++number) {
        links.push_back({1, number});
    }
    EXPECT_EQ(minimum_cover(links, make_members(30)), (std::set<uint64_t>{1}));
}

}  // namespace downing_test
}  // namespace motet
