#include "core/cluster/membership/leaving.h"

#include <gtest/gtest.h>

#include "tests/unit/cluster/membership/local_node.h"

namespace motet {
namespace {

struct Leaver {
    Leaver() { enter(node, {make_member(1), make_member(2)}); }

    LocalNode node = make_node(1);
    GossipScheduler gossip{node};
    Takeover takeover{node};
    Leaving leaving{node, gossip, takeover};
};

TEST(Leaving, MemberLeavesWhenAllHaveShownThatTheyAreHere) {
    Leaver leaver;
    leaver.node.state().mark_all_seen();
    leaver.leaving.request(at(kSecond), 2);
    EXPECT_EQ(status_at(leaver.node, 2), MemberStatus::up);
    leaver.node.state().mark_seen(2);
    leaver.leaving.run(at(kSecond));
    EXPECT_EQ(status_at(leaver.node, 2), MemberStatus::leaving);
    EXPECT_TRUE(leaver.node.state().find(2)->votes()) << "only the member itself ends its vote";
}

// With one member that is Down, the other two are a quorum that can remove it. With three, they are stranded.
TEST(Leaving, MemberKeepsItsVoteForARemovalThatIsPossible) {
    for (const uint64_t down : {1, 3}) {
        Leaver leaver;
        for (uint64_t uid = 3; uid < 3 + down; ++uid) {
            Member member = make_member(uid);
            member.status = MemberStatus::down;
            enter(leaver.node, {member});
        }
        leaver.leaving.request(at(kSecond), 1);
        leaver.node.state().mark_seen(2);
        leaver.leaving.run(at(kSecond));
        EXPECT_EQ(leaver.node.own()->votes(), down == 1);
    }
}

TEST(Leaving, EndIsSentToTheOthersAndReported) {
    Leaver leaver;
    leaver.leaving.set_acts(true);
    leaver.leaving.confirm_exit(at(kSecond));
    EXPECT_TRUE(leaver.node.ended());
    const std::vector<Effect> effects = leaver.node.take_effects();
    EXPECT_FALSE(std::get<EndMembership>(effects.back()).downed);
    const auto is_notice = [](const Effect &effect) {
        const auto *packet = std::get_if<SendPacket>(&effect);
        const Result<Packet> decoded = packet ? decode(packet->bytes) : Status(Code::NOT_FOUND, "");
        const auto *notice = decoded.ok() ? std::get_if<LeaveNotice>(&decoded.value().body) : nullptr;
        return notice && notice->acts && packet->to == address_of(2);
    };
    EXPECT_EQ(std::count_if(effects.begin(), effects.end(), is_notice), 1);
}

TEST(Leaving, NoticeReachesAJoinerThatMayLeadNext) {
    Leaver leaver;
    for (uint64_t number = 3; number <= 30; ++number) {
        enter(leaver.node, {make_member(number, number == 29 ? MemberStatus::joining : MemberStatus::up)});
    }
    leaver.leaving.confirm_exit(at(kSecond));
    const auto notices = take_sent<LeaveNotice>(leaver.node);
    ASSERT_EQ(notices.size(), 17u);
    EXPECT_EQ(notices.back().first, address_of(29));
}

TEST(Leaving, WorkIsEndedOnceWhenTheNodeIsExiting) {
    Leaver leaver;
    leaver.leaving.follow_own_status(at(kSecond));
    EXPECT_TRUE(take<BeginExit>(leaver.node).empty());
    leaver.node.state().apply(make_member(1, MemberStatus::exiting), 0);
    leaver.leaving.follow_own_status(at(kSecond));
    leaver.leaving.follow_own_status(at(kSecond));
    EXPECT_EQ(take<BeginExit>(leaver.node).size(), 1u);
}

}  // namespace
}  // namespace motet
