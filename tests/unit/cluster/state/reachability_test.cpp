#include "core/cluster/state/reachability.h"

#include <gtest/gtest.h>

#include "core/base/random.h"
#include "tests/unit/cluster/fixtures.h"

namespace motet {
namespace {

using Uids = std::set<uint64_t>;

Uids unreachable_members(const State &state) {
    Reachability reachability;
    reachability.update(state);
    return reachability.unreachable();
}

TEST(Reachability, OneSuspicionIsNotEnough) {
    State state = state_of(1, {make_member(1), suspecting(make_member(2), {4}), make_member(3), make_member(4)});
    EXPECT_EQ(unreachable_members(state), Uids{});
    EXPECT_EQ(unrefuted_suspecters_of(4, state), std::vector<uint64_t>{2});
}

TEST(Reachability, TwoSuspicionsAreEnough) {
    State state =
        state_of(1, {make_member(1), suspecting(make_member(2), {4}), suspecting(make_member(3), {4}), make_member(4)});
    EXPECT_EQ(unreachable_members(state), Uids{4});
}

TEST(Reachability, IsolatedReceiverDecidesAlone) {
    State state = state_of(1, {suspecting(make_member(1), {2, 3, 4}), make_member(2), make_member(3), make_member(4)});
    EXPECT_EQ(unreachable_members(state), (Uids{2, 3, 4}));
    // No other member confirms it.
    State other = state_of(2, {suspecting(make_member(1), {2, 3, 4}), make_member(2), make_member(3), make_member(4)});
    EXPECT_EQ(unreachable_members(other), Uids{});
}

TEST(Reachability, OfTwoMembersTheOneDecides) {
    State state = state_of(1, {suspecting(make_member(1), {2}), make_member(2)});
    EXPECT_EQ(unreachable_members(state), Uids{2});
    EXPECT_EQ(unreachable_members(state_of(2, {suspecting(make_member(1), {2}), make_member(2)})), Uids{});
}

TEST(Reachability, NoMemberIsUnreachableToItself) {
    State state = state_of(1, {make_member(1), suspecting(make_member(2), {1}), suspecting(make_member(3), {1})});
    EXPECT_EQ(unreachable_members(state), Uids{});
}

TEST(Reachability, LeavingAndSuspectedObserversDoNotCount) {
    Member leaving = suspecting(make_member(2, MemberStatus::leaving), {4});
    State state = state_of(1, {make_member(1), leaving, suspecting(make_member(3), {4}), make_member(4)});
    EXPECT_EQ(unreachable_members(state), Uids{});
    State other = state_of(1, {suspecting(make_member(1), {2}), suspecting(make_member(2), {4}),
                               suspecting(make_member(3), {4}), make_member(4), make_member(5)});
    EXPECT_EQ(unreachable_members(other), Uids{});
}

TEST(Reachability, ARefutedSuspicionIsVoid) {
    State state =
        state_of(1, {make_member(1), suspecting(make_member(2), {4}), suspecting(make_member(3), {4}), make_member(4)});
    Member refuted = make_member(4);
    refuted.incarnation = 1;
    state.apply(refuted, 0);
    EXPECT_EQ(unreachable_members(state), Uids{});
}

TEST(Reachability, MissedRefutationsMarkMemberAsIsolated) {
    const auto denying = [](uint64_t uid) {
        Member member = make_member(uid);
        member.incarnation = 1;
        return member;
    };
    State state = state_of(1, {make_member(1), denying(2), make_member(3), suspecting(make_member(6), {2, 3, 4})});
    Reachability reachability;
    reachability.update(state);
    EXPECT_EQ(reachability.unreachable(), Uids{}) << "the second has not answered yet";
    state.apply(denying(3), 0);
    reachability.update(state);
    EXPECT_EQ(reachability.unreachable(), Uids{6});
    Member hears = make_member(6);
    hears.observed = 2;
    state.apply(hears, 0);
    reachability.update(state);
    EXPECT_EQ(reachability.unreachable(), Uids{});
}

TEST(Reachability, KeepsUpWithAnyChange) {
    Random random(7);
    for (int round = 0; round < 200; ++round) {
        const uint64_t nodes = 2 + random.below(8);
        State state(1);
        Reachability reachability;
        for (int step = 0; step < 60; ++step) {
            Member member = make_member(1 + random.below(nodes), static_cast<MemberStatus>(random.below(30) / 4));
            if (const Member *known = state.find(member.uid())) {
                member = merge(*known, member);
            }
            member.incarnation += random.below(8) == 0 ? 1 : 0;
            if (random.below(2) == 0) {
                ++member.observed;
                member.suspicions.clear();
                for (uint64_t subject = 1; subject <= nodes; ++subject) {
                    if (random.below(3) == 0) {
                        member.suspicions.push_back({subject, static_cast<uint32_t>(random.below(3))});
                    }
                }
            }
            state.apply(member, 0);
            const Uids before = reachability.unreachable();
            const bool changed = reachability.update(state).unreachable;
            ASSERT_EQ(changed, before != reachability.unreachable());
            Reachability anew;
            anew.update(state);
            ASSERT_EQ(reachability.unreachable(), anew.unreachable());
            ASSERT_EQ(reachability.any_suspected(), anew.any_suspected());
        }
    }
}

}  // namespace
}  // namespace motet
