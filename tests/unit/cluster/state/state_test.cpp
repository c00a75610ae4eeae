#include "core/cluster/state/state.h"

#include <gtest/gtest.h>

#include "tests/unit/cluster/fixtures.h"

namespace motet {
namespace {

TEST(State, FingerprintIsIndependentOfMergeOrder) {
    State one = state_of(1, {make_member(1), make_member(2), make_member(3)});
    State other = state_of(9, {make_member(3), make_member(2, MemberStatus::joining), make_member(1)});
    EXPECT_FALSE(one.fingerprint() == other.fingerprint());
    EXPECT_TRUE(other.apply(make_member(2), 0));
    EXPECT_EQ(one.fingerprint(), other.fingerprint());
    EXPECT_EQ(one.buckets(), other.buckets());
    EXPECT_FALSE(other.apply(make_member(2), 0));
}

TEST(State, TheRemovedNeverComeBack) {
    State state = state_of(1, {make_member(1), make_member(2)});
    const Id128 alone = state_of(1, {make_member(1)}).fingerprint();
    EXPECT_TRUE(state.apply(make_member(2, MemberStatus::removed), 0));
    EXPECT_EQ(state.fingerprint(), alone);
    EXPECT_FALSE(state.apply(make_member(2), 0));
    EXPECT_TRUE(state.was_removed(2));
    EXPECT_EQ(state.find(2), nullptr);
    // Also for a member that was never known as alive here.
    EXPECT_FALSE(state.apply(make_member(3, MemberStatus::removed), 0));
    EXPECT_FALSE(state.apply(make_member(3), 0));
}

TEST(State, RemovalIsGossipedForADayAndKeptLonger) {
    State state = state_of(1, {make_member(1), make_member(2)});
    state.apply(make_member(2, MemberStatus::removed), 0);
    const std::bitset<kBuckets> bucket(uint64_t{1} << bucket_of(2));
    state.retire_tombstones(kRemovalIsRecent);
    EXPECT_EQ(state.in_buckets(bucket).size(), 1u);
    state.retire_tombstones(kRemovalIsRecent + 1);
    EXPECT_TRUE(state.in_buckets(bucket).empty());
    EXPECT_TRUE(state.was_removed(2));
    EXPECT_EQ(state.removed_places(), std::vector{make_member(2).node});
}

TEST(State, OldestTombstonesAreDroppedAtTheLimit) {
    State state = state_of(1, {make_member(1)});
    for (uint64_t uid = 2; uid <= kMaxTombstones + 2; ++uid) {
        state.apply(make_member(uid, MemberStatus::removed), static_cast<Nanos>(uid));
    }
    EXPECT_FALSE(state.was_removed(2));
    EXPECT_TRUE(state.was_removed(3));
    EXPECT_TRUE(state.was_removed(kMaxTombstones + 2));
}

TEST(State, AnInstanceKeepsItsAddress) {
    State state = state_of(1, {make_member(1), make_member(2)});
    Member moved = make_member(2, MemberStatus::down);
    moved.node.address = address_of(7);
    EXPECT_FALSE(state.apply(moved, 0));
}

TEST(State, SeenStartsAgainWithEveryChange) {
    State state = state_of(1, {make_member(1), make_member(2), make_member(3)});
    EXPECT_EQ(state.seen(), std::set<uint64_t>{1});
    state.mark_seen(3);
    state.mark_seen(99);  // not a member
    EXPECT_EQ(state.seen(), (std::set<uint64_t>{1, 3}));
    state.apply(make_member(2, MemberStatus::leaving), 0);
    EXPECT_EQ(state.seen(), std::set<uint64_t>{1});
}

TEST(State, SeenTravelsAsBits) {
    State one = state_of(1, {make_member(1), make_member(2), make_member(3)});
    State other = state_of(3, {make_member(1), make_member(2), make_member(3)});
    EXPECT_EQ(one.seen_bits().bytes(), std::vector<uint8_t>{0b001});
    other.merge_seen_bits(one.seen_bits().bytes());
    EXPECT_EQ(other.seen(), (std::set<uint64_t>{1, 3}));
    other.merge_seen_bits({0xff, 0xff});
    EXPECT_TRUE(other.seen_bits().all());
}

std::vector<Member> recent_changes_of(const State &state) {
    std::vector<Member> recent;
    state.changes().each_recent([&recent](const MemberRef &member) {
        recent.push_back(*member);
        return true;
    });
    return recent;
}

TEST(State, ChangesAreNewestFirstUntilSeenByAll) {
    State state = state_of(1, {make_member(1), make_member(2)});
    state.mark_seen(2);
    EXPECT_TRUE(recent_changes_of(state).empty());
    state.apply(make_member(3, MemberStatus::joining), 0);
    state.apply(make_member(2, MemberStatus::removed), 0);
    const std::vector<Member> recent = recent_changes_of(state);
    ASSERT_EQ(recent.size(), 2u);
    EXPECT_EQ(recent[0].uid(), 2u);
    EXPECT_TRUE(recent[0].removed());
    EXPECT_EQ(recent[1].uid(), 3u);
    state.mark_seen(3);
    EXPECT_TRUE(recent_changes_of(state).empty());
}

TEST(State, ABucketHoldsTheRemovedToo) {
    State state = state_of(1, {make_member(1), make_member(65), make_member(2)});
    state.apply(make_member(65, MemberStatus::removed), 0);
    EXPECT_EQ(bucket_of(1), bucket_of(65));
    const std::vector<const MemberVersion *> bucket = state.in_buckets(std::bitset<kBuckets>(2));
    ASSERT_EQ(bucket.size(), 2u);
    EXPECT_EQ(bucket[0]->uid(), 1u);
    EXPECT_TRUE(bucket[1]->removed());
}

TEST(State, FindsUnremovedMembersAtAnAddress) {
    Member old = make_member(5, MemberStatus::down);
    old.node.address = address_of(2);
    State state = state_of(1, {make_member(1), make_member(2), old});
    EXPECT_EQ(state.living_at(address_of(2))->uid(), 2u);
    EXPECT_EQ(state.living_at(address_of(9)), nullptr);
}

// A member that became Up at the same time may be older, and not known yet.
TEST(State, MemberIsKnownToAllWhenAllHaveSeenItUp) {
    State state = state_of(2, {make_member(3), make_member(2)});
    EXPECT_LT(state.settled_up_number(), state.own()->up_number);
    state.mark_all_seen();
    EXPECT_GE(state.settled_up_number(), state.own()->up_number);
}

}  // namespace
}  // namespace motet
