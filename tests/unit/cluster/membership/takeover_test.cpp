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
    const FenceSettings &fence = node.settings().fence;
    EXPECT_EQ(takeover.wait_for(at(kSecond), 2).value(), fence.wait());
    EXPECT_EQ(takeover.wait_for(at(2 * kSecond), 2).value(), fence.wait() - kSecond);
    EXPECT_EQ(takeover.may_still_act(at(kSecond)), std::vector<uint64_t>{2});
    EXPECT_TRUE(takeover.may_still_act(at(kSecond + fence.wait())).empty());
}

TEST(Takeover, WaitIsShortForAMemberThatHadStoppedActing) {
    LocalNode node = make_node(1);
    enter(node, {make_member(1), make_member(2)});
    Takeover takeover(node);
    takeover.add_inactive(2);
    node.state().apply(make_member(2, MemberStatus::removed), kSecond);
    EXPECT_EQ(takeover.wait_for(at(kSecond), 2).value(), node.settings().fence.margin);
}

TEST(Takeover, ExclusiveWorkWaitsForTheRightToAct) {
    LocalNode node = make_node(1);
    enter(node, {make_member(1)});
    node.state().mark_all_seen();
    Takeover takeover(node);
    EXPECT_GT(takeover.exclusive_wait(at(kSecond)), 0);
    takeover.renew_fence(at(kSecond));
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
