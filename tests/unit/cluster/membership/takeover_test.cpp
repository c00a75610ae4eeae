#include "core/cluster/membership/takeover.h"

#include <gtest/gtest.h>

#include "tests/unit/cluster/membership/local_node.h"

namespace motet {
namespace {

TEST(Takeover, WaitsUntilTheRemovedMemberMayNoLongerAct) {
    LocalNode node = make_node(1);
    enter(node, {make_member(1), make_member(2), make_member(3)});
    Takeover takeover(node);
    EXPECT_EQ(takeover.wait_for(at(0), 2).status().code(), Code::INVALID_STATE);
    EXPECT_EQ(takeover.wait_for(at(0), 9).status().code(), Code::NOT_FOUND);
    node.state().apply(make_member(2, MemberStatus::removed), kSecond);
    const QuorumLeaseSettings &quorum_lease = node.settings().quorum_lease;
    EXPECT_EQ(takeover.wait_for(at(kSecond), 2).value(), quorum_lease.wait());
    EXPECT_EQ(takeover.wait_for(at(2 * kSecond), 2).value(), quorum_lease.wait() - kSecond);
    EXPECT_EQ(takeover.may_still_act(at(kSecond)), std::vector<uint64_t>{2});
    EXPECT_TRUE(takeover.may_still_act(at(kSecond + quorum_lease.wait())).empty());
}

TEST(Takeover, WaitIsShortForAMemberThatHadStoppedActing) {
    LocalNode node = make_node(1);
    enter(node, {make_member(1), make_member(2)});
    Takeover takeover(node);
    node.state().mark_inactive(2);
    node.state().apply(make_member(2, MemberStatus::removed), kSecond);
    EXPECT_EQ(takeover.wait_for(at(kSecond), 2).value(), node.settings().quorum_lease.margin);
}

// Returns how long a new member waits for member 2, after it has received its tombstone from a node.
Nanos wait_of_a_new_member(const LocalNode &from) {
    LocalNode node = make_node(9);
    enter(node, {make_member(9)});
    node.state().apply(unpack(from.state().known(2)->packed).value(), kSecond);
    return Takeover(node).wait_for(at(kSecond), 2).value();
}

TEST(Takeover, TombstoneSpreadsThatAMemberHadStoppedActing) {
    LocalNode node = make_node(1);
    enter(node, {make_member(1), make_member(2)});
    node.state().mark_inactive(2);
    node.state().apply(make_member(2, MemberStatus::removed), kSecond);
    EXPECT_EQ(wait_of_a_new_member(node), node.settings().quorum_lease.margin);
}

TEST(Takeover, TombstoneSpreadsThatAQuorumLeaseHasExpired) {
    LocalNode node = make_node(1);
    enter(node, {make_member(1), make_member(2)});
    node.state().apply(make_member(2, MemberStatus::removed), kSecond);
    node.state().mark_all_seen();
    Takeover takeover(node);
    const QuorumLeaseSettings &quorum_lease = node.settings().quorum_lease;
    takeover.renew_quorum_lease(at(quorum_lease.wait()));
    takeover.mark_expired(at(kSecond + quorum_lease.wait() - 1));
    EXPECT_EQ(wait_of_a_new_member(node), quorum_lease.wait());
    takeover.mark_expired(at(kSecond + quorum_lease.wait()));
    EXPECT_EQ(wait_of_a_new_member(node), quorum_lease.margin);
}

TEST(Takeover, ExclusiveWorkWaitsForTheRightToAct) {
    LocalNode node = make_node(1);
    enter(node, {make_member(1)});
    node.state().mark_all_seen();
    Takeover takeover(node);
    EXPECT_GT(takeover.exclusive_wait(at(kSecond)), 0);
    takeover.renew_quorum_lease(at(kSecond));
    EXPECT_EQ(takeover.exclusive_wait(at(kSecond)), 0);
}

TEST(Takeover, OnlyAMemberThatIsUpCanBeCutOff) {
    LocalNode node = make_node(1);
    const Takeover takeover(node);
    EXPECT_FALSE(takeover.is_cut_off(at(kSecond)));
    enter(node, {make_member(1, MemberStatus::joining)});
    EXPECT_FALSE(takeover.is_cut_off(at(kSecond)));
    enter(node, {make_member(1)});
    EXPECT_TRUE(takeover.is_cut_off(at(kSecond)));
}

}  // namespace
}  // namespace motet
