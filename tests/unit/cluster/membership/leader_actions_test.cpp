#include "core/cluster/membership/leader_actions.h"

#include <gtest/gtest.h>

#include "tests/unit/cluster/membership/local_node.h"

namespace motet {
namespace {

TEST(LeaderActions, JoiningMemberBecomesUpWhenConverged) {
    LocalNode node = make_node(1);
    enter(node, {make_member(1), make_member(2, MemberStatus::joining)});
    node.state().mark_seen(2);
    LeaderActions(node, Takeover(node)).run(at(kSecond), {});
    EXPECT_EQ(status_at(node, 2), MemberStatus::up);
    EXPECT_EQ(node.state().find(2)->up_number, 2u);
}

TEST(LeaderActions, OnlyTheLeaderActs) {
    LocalNode node = make_node(2);
    enter(node, {make_member(1), make_member(2), make_member(3, MemberStatus::joining)});
    node.state().mark_all_seen();
    LeaderActions(node, Takeover(node)).run(at(kSecond), {});
    EXPECT_EQ(status_at(node, 3), MemberStatus::joining);
}

TEST(LeaderActions, RemovalRaisesTheEpoch) {
    LocalNode node = make_node(1);
    enter(node, {make_member(1), make_member(2, MemberStatus::down)});
    node.state().mark_all_seen();
    const uint64_t before = node.state().epoch();
    LeaderActions(node, Takeover(node)).run(at(kSecond), {});
    EXPECT_TRUE(node.state().was_removed(2));
    EXPECT_EQ(node.state().epoch(), before + 1);
}

TEST(LeaderActions, NewLeaderWaitsUntilOthersKnowThatItIsUp) {
    LocalNode node = make_node(1);
    enter(node, {make_member(2, MemberStatus::leaving), make_member(1)});
    Takeover takeover{node};
    LeaderActions leader{node, takeover};
    leader.run(at(1 * kSecond), {});
    leader.run(at(3 * kSecond), {});
    EXPECT_EQ(status_at(node, 2), MemberStatus::leaving);
    leader.run(at(4 * kSecond), {});
    EXPECT_EQ(status_at(node, 2), MemberStatus::exiting) << "the wait is limited";
}

TEST(LeaderActions, BlockedLeaderMakesJoiningMembersWeaklyUp) {
    LocalNode node = make_node(1);
    enter(node, {make_member(1), make_member(2), make_member(3, MemberStatus::joining)});
    node.state().mark_all_seen();
    node.set_unreachable({2});
    Takeover takeover{node};
    LeaderActions leader{node, takeover};
    leader.run(at(kSecond), {});
    EXPECT_EQ(status_at(node, 3), MemberStatus::joining);
    leader.run(at(kSecond + node.settings().weakly_up_after), {});
    EXPECT_EQ(status_at(node, 3), MemberStatus::weakly_up);
}

}  // namespace
}  // namespace motet
