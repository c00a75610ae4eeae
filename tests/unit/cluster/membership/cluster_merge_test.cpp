#include "core/cluster/membership/cluster_merge.h"

#include <gtest/gtest.h>

#include "tests/unit/cluster/membership/local_node.h"

namespace motet {
namespace {

ClusterSettings with_merge() {
    ClusterSettings settings;
    settings.downing.merge = true;
    return settings;
}

// One side, in the cluster {5, 5}. Member 1 is the oldest.
struct Side {
    explicit Side(uint64_t number) : node(make_node(number, with_merge())) {
        enter(node, {make_member(1), make_member(2)});
    }

    void claim_by_7(const Id128 &cluster, Nanos time) {
        const Claim claim{cluster, make_member(7)};
        merge.on_claim(at(time), {7, node.self().uid, claim}, address_of(7), claim);
    }

    LocalNode node;
    GossipScheduler gossip{node};
    Takeover takeover{node};
    Seeds seeds{node, takeover};
    DowningActions downing{node, gossip};
    ClusterMerge merge{node, takeover, seeds, downing};
};

TEST(ClusterMerge, OlderSideClaimsToStay) {
    Side side(1);
    side.claim_by_7({9, 9}, kSecond);
    const auto sent = take_sent<Claim>(side.node);
    ASSERT_EQ(sent.size(), 1u);
    EXPECT_EQ(sent[0].first, address_of(7));
    EXPECT_EQ(sent[0].second.oldest.uid(), 1u);
    EXPECT_EQ(status_at(side.node, 1), MemberStatus::up);
}

TEST(ClusterMerge, YoungerSideDeclaresItselfDown) {
    Side side(1);
    side.claim_by_7({1, 1}, kSecond);
    EXPECT_EQ(status_at(side.node, 1), MemberStatus::down);
    EXPECT_EQ(status_at(side.node, 2), MemberStatus::down);
}

TEST(ClusterMerge, SideThatHasJustClaimedToStayDoesNotYield) {
    Side side(1);
    side.claim_by_7({9, 9}, kSecond);
    side.claim_by_7({1, 1}, 2 * kSecond);
    EXPECT_EQ(status_at(side.node, 1), MemberStatus::up);
    side.claim_by_7({1, 1}, 11 * kSecond);
    EXPECT_EQ(status_at(side.node, 1), MemberStatus::down);
}

TEST(ClusterMerge, OtherMembersForwardAClaimToTheOldest) {
    Side side(2);
    side.claim_by_7({1, 1}, kSecond);
    const auto sent = take_sent<Claim>(side.node);
    ASSERT_EQ(sent.size(), 1u);
    EXPECT_EQ(sent[0].first, address_of(1));
    EXPECT_EQ(status_at(side.node, 2), MemberStatus::up);
}

}  // namespace
}  // namespace motet
