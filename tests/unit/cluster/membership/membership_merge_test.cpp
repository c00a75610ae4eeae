#include <gtest/gtest.h>

#include "tests/unit/cluster/membership/wire.h"

namespace motet {
namespace membership_merge_test {

using Ignored = IgnoredPackets::Reason;

ClusterSettings merging(std::initializer_list<uint64_t> seeds, bool merge = true) {
    ClusterSettings settings = seeded(seeds);
    settings.downing.strategy = DowningStrategy::manual;
    settings.downing.merge = merge;
    return settings;
}

// Members 1 and 2 are on one side, 3 and 4 on the other. Each side has declared the other one down.
struct TwoSides {
    explicit TwoSides(bool merge) {
        for (const uint64_t number : {1, 2, 3, 4}) {
            members.push_back(&wire.add(number, merging({1}, merge)));
            wire.run(kSecond);
        }
        wire.cut = [](const Address &from, const Address &to) {
            return (from.port <= address_of(2).port) != (to.port <= address_of(2).port);
        };
        wire.run(10 * kSecond);
        for (const uint64_t number : {1, 2}) {
            EXPECT_TRUE(members[2]->down(wire.now, address_of(number)).ok());
            EXPECT_TRUE(members[0]->down(wire.now, address_of(number + 2)).ok());
        }
        wire.run(10 * kSecond);
        EXPECT_EQ(status_at(*members[1], 1), MemberStatus::up);
        EXPECT_EQ(status_at(*members[3], 3), MemberStatus::up);
        EXPECT_TRUE(members[0]->state().was_removed(3));
        EXPECT_TRUE(members[3]->state().was_removed(1));
        wire.cut = nullptr;
    }

    Wire wire;
    std::vector<Membership *> members;
};

TEST(MembershipMerge, SideWithTheOldestMemberStays) {
    TwoSides sides(true);
    sides.wire.run(120 * kSecond);
    for (const size_t index : {0, 1}) {
        EXPECT_FALSE(sides.members[index]->ended());
        EXPECT_EQ(status_at(*sides.members[index], 1), MemberStatus::up);
        EXPECT_TRUE(sides.members[index + 2]->ended());
    }
}

TEST(MembershipMerge, SidesFindEachOtherAlsoWhenOneHasOnlyNewMembers) {
    Wire wire;
    const auto cut_off = [&wire](uint64_t number) {
        wire.cut = [node = address_of(number)](const Address &from, const Address &to) {
            return from == node || to == node;
        };
    };
    Membership &founder = wire.add(1, merging({1}));
    Membership &other_side = wire.add(2, merging({1}));
    wire.run(5 * kSecond);
    cut_off(2);
    Membership &newcomer = wire.add(3, merging({1}));
    wire.run(10 * kSecond);
    ASSERT_TRUE(founder.down(wire.now, address_of(2)).ok());
    ASSERT_TRUE(other_side.down(wire.now, address_of(1)).ok());
    wire.run(10 * kSecond);
    ASSERT_EQ(status_at(newcomer, 3), MemberStatus::up);
    cut_off(1);
    ASSERT_TRUE(newcomer.down(wire.now, address_of(1)).ok());
    wire.run(240 * kSecond);
    EXPECT_TRUE(newcomer.ended());
    EXPECT_EQ(status_at(other_side, 2), MemberStatus::up);
}

TEST(MembershipMerge, DisabledMergeKeepsSidesApartAndLogs) {
    TwoSides sides(false);
    sides.wire.run(120 * kSecond);
    uint64_t told = 0;
    for (const Membership *member : sides.members) {
        EXPECT_FALSE(member->ended());
        told += member->ignored().count(Ignored::other_cluster);
    }
    EXPECT_GT(told, 0u);
}

TEST(MembershipMerge, OfTwoClustersTheOneFoundedEarlierStays) {
    for (const bool merge : {true, false}) {
        Wire wire;
        wire.cut = [](const Address &from, const Address &to) {
            return (from.port >= address_of(3).port) != (to.port >= address_of(3).port);
        };
        Membership &older_oldest = wire.add(1, merging({1, 2, 3}, merge));
        Membership &other = wire.add(2, merging({1, 2, 3}, merge));
        wire.run(8 * kSecond);  // after 5 s the first seed node founds a new cluster
        Membership &younger_oldest = wire.add(3, merging({3, 4, 1}, merge));
        wire.add(4, merging({3, 4, 1}, merge));
        wire.run(8 * kSecond);
        ASSERT_EQ(status_at(younger_oldest, 3), MemberStatus::up);
        ASSERT_EQ(status_at(older_oldest, 2), MemberStatus::up);
        wire.cut = nullptr;
        wire.run(120 * kSecond);
        EXPECT_EQ(younger_oldest.ended(), merge);
        EXPECT_FALSE(older_oldest.ended());
        EXPECT_FALSE(other.ended());
        EXPECT_GT(older_oldest.ignored().count(Ignored::other_cluster), 0u);
        EXPECT_GT(younger_oldest.ignored().count(Ignored::other_cluster) + (merge ? 1 : 0), 0u);
    }
}

// Member 2 was removed. A new node starts at its address, where the others still look for a seed node.
TEST(MembershipMerge, ANewNodeAtARememberedAddressIsNotAMember) {
    for (const bool older : {true, false}) {
        Wire wire;
        Membership &one = wire.add(1, merging({1, 2}));
        wire.add(2, merging({1, 2}));
        wire.run(10 * kSecond);
        ASSERT_EQ(status_at(one, 2), MemberStatus::up);
        wire.crash(2);
        ASSERT_TRUE(one.down(wire.now, address_of(2)).ok());
        wire.run(10 * kSecond);
        wire.now.wall = older ? 1 : 1'000'000 * kSecond;  // the founding time of the new cluster, by its own clock
        Membership &stranger = wire.add(12, merging({2}), "Unit", address_of(2));
        wire.run(120 * kSecond);
        for (const Membership *node : {&one, &stranger}) {
            EXPECT_FALSE(node->ended());
            EXPECT_EQ(node->state().members().size(), 1u);
        }
    }
}

// The oldest members of both sides may leave while the sides find each other. So each side may have been the younger
// one at some time.
TEST(MembershipMerge, ASideThatHasAnnouncedThatItStaysDoesNotYieldSoon) {
    Wire wire;
    Membership &one = wire.add(1, merging({1}));
    wire.run(3 * kSecond);
    ASSERT_EQ(status_at(one, 1), MemberStatus::up);
    const auto meet = [&](const Id128 &cluster) {
        one.on_packet(wire.now, address_of(9), encode({9, 1, MergeRequest{cluster, make_member(9)}}));
        wire.pump();
    };
    meet({UINT64_MAX, 1});
    meet({0, 1});
    EXPECT_FALSE(one.ended());
    wire.run(11 * kSecond);
    meet({0, 1});
    EXPECT_TRUE(one.ended());
}

TEST(MembershipMerge, SidesThatHaveRemovedEachOtherStayApart) {
    Wire wire;
    Membership &one = wire.add(1, seeded({1}));
    Membership &two = wire.add(2, seeded({1}));
    wire.run(3 * kSecond);
    for (const auto &[node, other] : {std::pair(&one, 2u), {&two, 1u}}) {
        Gossip delta{one.cluster(), {1, 1}};
        delta.answers = 1;
        delta.members = {pack(make_member(other, MemberStatus::removed))};
        node->on_packet(wire.now, address_of(other), encode({other, node->self().uid, delta}));
        (void)node->take_effects();  // these contain nothing for the other node
    }
    wire.run(120 * kSecond);
    EXPECT_FALSE(one.ended() || two.ended());
    EXPECT_TRUE(one.state().was_removed(2) && two.state().was_removed(1));
}

// Nodes 1 and 2 do not reach each other. Node 3 tells both that it has no cluster, so both found one.
struct TwoFounders {
    TwoFounders() {
        wire.cut = [](const Address &from, const Address &to) { return from != address_of(3) && to != address_of(3); };
        ClusterSettings settings;
        settings.join.discovery_interval = kSecond;
        for (const uint64_t number : {1, 2, 3}) {
            nodes.push_back(&wire.add(number, settings));
            nodes.back()->discovered(wire.now, {address_of(1), address_of(2), address_of(3)});
        }
        for (int step = 0; step < 1000 && nodes[1]->cluster().zero(); ++step) {
            wire.run(10 * kMillisecond);
        }
    }

    Wire wire;
    std::vector<Membership *> nodes;
};

TEST(MembershipMerge, OfTwoFoundersOnlyTheOneWithAMajorityStarts) {
    TwoFounders two;
    ASSERT_FALSE(two.nodes[0]->cluster().zero() || two.nodes[1]->cluster().zero());
    ASSERT_NE(two.nodes[0]->cluster(), two.nodes[1]->cluster());
    two.wire.run(20 * kSecond);
    EXPECT_EQ(status_at(*two.nodes[0], 3), MemberStatus::up);
    EXPECT_EQ(two.nodes[1]->state().last_up_number(), 0u);
    EXPECT_TRUE(two.nodes[1]->ended()) << "node 3 has told it of the cluster that has started";
    EXPECT_FALSE(two.nodes[0]->ended());
}

TEST(MembershipMerge, AClusterWithoutAMajorityOfItsSeedsNeverStartsAndEnds) {
    TwoFounders two;
    two.wire.cut = [](const Address &from, const Address &to) { return from == address_of(2) || to == address_of(2); };
    Membership &alone = *two.nodes[1];
    alone.discovered(two.wire.now, {address_of(2)});
    two.wire.run(25 * kSecond);
    EXPECT_EQ(status_at(alone, 2), MemberStatus::joining);
    EXPECT_EQ(alone.quorum_lease().valid_until(), 0);
    two.wire.run(10 * kSecond);
    EXPECT_TRUE(alone.ended());
}

}  // namespace membership_merge_test
}  // namespace motet
