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

    void request_by_7(const Id128 &cluster, Nanos time) {
        const MergeRequest request{cluster, make_member(7)};
        merge.on_merge_request(at(time), {7, node.self().uid, request}, address_of(7), request);
    }

    // Returns whether the node takes gossip that has this version of a member.
    bool takes(uint64_t sender, const Member &member, Nanos time, uint64_t epoch = 1) {
        Gossip packet;
        packet.epoch = epoch;
        packet.cluster = node.cluster();
        packet.members = {pack(member)};
        return merge.check_gossip(at(time), {sender, node.self().uid, packet}, address_of(sender), packet);
    }

    LocalNode node;
    GossipScheduler gossip{node};
    Takeover takeover{node};
    Seeds seeds{node, takeover};
    DowningActions downing{node, gossip};
    ClusterMerge merge{node, takeover, seeds, downing};
};

TEST(ClusterMerge, OlderSideAnnouncesThatItStays) {
    Side side(1);
    side.request_by_7({9, 9}, kSecond);
    const auto sent = take_sent<MergeRequest>(side.node);
    ASSERT_EQ(sent.size(), 1u);
    EXPECT_EQ(sent[0].first, address_of(7));
    EXPECT_EQ(sent[0].second.oldest.uid(), 1u);
    EXPECT_EQ(status_at(side.node, 1), MemberStatus::up);
}

TEST(ClusterMerge, YoungerSideDeclaresItselfDown) {
    Side side(1);
    side.request_by_7({1, 1}, kSecond);
    EXPECT_EQ(status_at(side.node, 1), MemberStatus::down);
    EXPECT_EQ(status_at(side.node, 2), MemberStatus::down);
}

TEST(ClusterMerge, SideThatHasJustAnnouncedThatItStaysDoesNotYield) {
    Side side(1);
    side.request_by_7({9, 9}, kSecond);
    side.request_by_7({1, 1}, 2 * kSecond);
    EXPECT_EQ(status_at(side.node, 1), MemberStatus::up);
    side.request_by_7({1, 1}, 11 * kSecond);
    EXPECT_EQ(status_at(side.node, 1), MemberStatus::down);
}

TEST(ClusterMerge, OtherMembersForwardARequestToTheOldest) {
    Side side(2);
    side.request_by_7({1, 1}, kSecond);
    const auto sent = take_sent<MergeRequest>(side.node);
    ASSERT_EQ(sent.size(), 1u);
    EXPECT_EQ(sent[0].first, address_of(1));
    EXPECT_EQ(status_at(side.node, 2), MemberStatus::up);
}

// Versions of members that change the votes, for member 1 of a Side.
std::vector<Member> changes_of_votes() {
    Member risen = make_member(5), left = make_member(2), inherited = make_member(2);
    risen.elders = 4;
    left.status = MemberStatus::exiting;
    left.vote_ended = true;
    inherited.status = MemberStatus::down;
    inherited.dead = true;
    inherited.successor = 3;
    Member by_operator = make_member(2, MemberStatus::down);
    by_operator.vote_ended = true;
    return {make_member(2, MemberStatus::removed), risen, left, inherited, by_operator};
}

TEST(ClusterMerge, MemberWithoutAQuorumTakesChangesOfVotesOnlyFromVoters) {
    Side side(1);
    enter(side.node, {make_member(3, MemberStatus::weakly_up), make_member(4)});
    for (const Member &change : changes_of_votes()) {
        EXPECT_FALSE(side.takes(3, change, kSecond)) << status_name(change.status);
        EXPECT_TRUE(side.takes(4, change, kSecond)) << status_name(change.status);
    }
}

TEST(ClusterMerge, MemberWithoutAQuorumTakesHarmlessChangesFromAnyMember) {
    Side side(1);
    enter(side.node, {make_member(3, MemberStatus::weakly_up)});
    EXPECT_TRUE(side.takes(3, make_member(2, MemberStatus::down), kSecond)) << "its vote stays";
    EXPECT_TRUE(side.takes(3, make_member(1, MemberStatus::removed), kSecond)) << "its own removal";
    EXPECT_TRUE(side.takes(3, make_member(4), kSecond)) << "became Up with it";
    EXPECT_TRUE(side.takes(3, make_member(6, MemberStatus::joining), kSecond));
}

// A leader may have told its last change only to a member that joins.
TEST(ClusterMerge, MemberWithARecentQuorumTakesChangesOfVotesFromAnyMember) {
    Side side(1);
    enter(side.node, {make_member(3, MemberStatus::weakly_up), make_member(4)});
    const QuorumLeaseReply grant{kSecond, kSecond, side.node.settings().quorum_lease.duration, 0};
    side.takeover.on_quorum_lease_reply(at(kSecond), {4, 1, grant}, grant);
    for (const Member &change : changes_of_votes()) {
        EXPECT_TRUE(side.takes(3, change, kSecond)) << status_name(change.status);
        EXPECT_FALSE(side.takes(3, change, 60 * kSecond)) << status_name(change.status);
        EXPECT_TRUE(side.takes(3, change, 60 * kSecond, 0)) << "no member was removed since";
    }
    side.node.state().mark_seen(4);
    EXPECT_TRUE(side.takes(3, make_member(2, MemberStatus::removed), 60 * kSecond)) << "a quorum knows the sender";
}

}  // namespace
}  // namespace motet
