#include "core/cluster/membership/membership.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "core/cluster/membership/gossip.h"
#include "tests/unit/cluster/membership/wire.h"

namespace motet {
namespace membership_test {

using Ignored = IgnoredPackets::Reason;

TEST(Membership, ANodeWithoutSeedsWaitsForAJoinByCode) {
    Wire wire;
    Membership &one = wire.add(1);
    wire.run(10 * kSecond);
    EXPECT_TRUE(one.state().members().empty());
    EXPECT_TRUE(one.join(wire.now, {address_of(1)}).ok());
    wire.run(kSecond);
    EXPECT_EQ(status_at(one, 1), MemberStatus::up);
    EXPECT_EQ(one.join(wire.now, {address_of(1)}).code(), Code::INVALID_STATE);
}

TEST(Membership, JoinerIsUpEverywhereWithEvents) {
    Wire wire;
    Membership &one = wire.add(1, seeded({1}));
    wire.run(kSecond);
    Membership &two = wire.add(2, seeded({1}));
    wire.run(2 * kSecond);
    EXPECT_EQ(status_at(one, 2), MemberStatus::up);
    EXPECT_EQ(status_at(two, 2), MemberStatus::up);
    EXPECT_EQ(one.state().fingerprint(), two.state().fingerprint());
    EXPECT_EQ(one.cluster(), two.cluster());
    const std::vector<ClusterEvent> events = wire.events(one);
    const auto of_two = [](ClusterEvent::Kind kind) {
        return [kind](const ClusterEvent &event) { return event.kind == kind && event.member.uid() == 2; };
    };
    const auto joined = std::find_if(events.begin(), events.end(), of_two(ClusterEvent::Kind::member_joined));
    EXPECT_NE(std::find_if(joined, events.end(), of_two(ClusterEvent::Kind::member_up)), events.end());
}

TEST(Membership, NodeAdmittedByEndedMemberJoinsOrEnds) {
    for (const bool takes_nobody : {false, true}) {
        Wire wire;
        wire.add(1, seeded({1}));
        Membership &two = wire.add(2, seeded({1}));
        wire.run(3 * kSecond);
        const Membership &three = wire.add(3, seeded({1}));
        for (int i = 0; i < 20 && status_at(three, 3) == MemberStatus::removed; ++i) {
            wire.run(10 * kMillisecond);
        }
        ASSERT_EQ(status_at(three, 3), MemberStatus::joining);
        ASSERT_EQ(status_at(two, 3), MemberStatus::removed);
        wire.crash(1);
        if (takes_nobody) {
            ASSERT_TRUE(two.prepare_for_shutdown(wire.now).ok());
        }
        wire.run(1 * kSecond);
        EXPECT_EQ(status_at(two, 3), takes_nobody ? MemberStatus::removed : MemberStatus::joining);
        EXPECT_EQ(three.ended(), takes_nobody);
    }
}

TEST(Membership, ANodeOfAnotherSystemIsRefusedOnBothSides) {
    Wire wire;
    Membership &one = wire.add(1, seeded({1}));
    wire.run(kSecond);
    ClusterSettings settings;
    Address seed = address_of(1);
    seed.system = "Other";
    settings.seeds = {seed};
    Membership &two = wire.add(2, settings, "Other");
    wire.run(kSecond);
    // The transport uses the name that the joining node used for the contact.
    two.on_refused(wire.now, seed, Code::JOIN_REFUSED, "its system is called Other, not Unit");
    wire.pump();
    EXPECT_EQ(wire.events(two).back().kind, ClusterEvent::Kind::join_refused);
    EXPECT_NE(wire.events(two).back().error.find("Other"), std::string::npos);
    EXPECT_EQ(wire.events(one).back().kind, ClusterEvent::Kind::join_refused);
    EXPECT_EQ(wire.events(one).back().address->system, "Other");
    EXPECT_EQ(one.join(wire.now, {address_of(3)}).code(), Code::INVALID_STATE);
    EXPECT_EQ(two.join(wire.now, {address_of(1)}).code(), Code::BAD_ADDRESS);
}

TEST(Membership, AnotherProtocolVersionIsRefusedWithBothVersions) {
    Wire wire;
    Membership &one = wire.add(1, seeded({1}));
    wire.run(kSecond);
    one.on_packet(wire.now, address_of(2), encode({2, 0, Hello{kClusterProtocol + 1, "Unit", {}}}));
    wire.pump();
    const ClusterEvent refused = wire.events(one).back();
    EXPECT_EQ(refused.kind, ClusterEvent::Kind::join_refused);
    EXPECT_EQ(refused.code, Code::VERSION_MISMATCH);
    EXPECT_NE(refused.error.find("version 2"), std::string::npos) << refused.error;
}

TEST(Membership, TwoClustersDoNotMixByGossip) {
    Wire wire;
    Membership &one = wire.add(1, seeded({1}));
    wire.add(2, seeded({1}));
    wire.run(2 * kSecond);
    Gossip foreign{{7, 7}, {1, 1}};
    foreign.members = {pack(make_member(9))};
    one.on_packet(wire.now, address_of(2), encode({2, 1, foreign}));
    EXPECT_EQ(status_at(one, 9), MemberStatus::removed);
    EXPECT_EQ(one.ignored().count(Ignored::other_cluster), 1u);
}

TEST(Membership, ANewInstanceReplacesOneThatAnotherMemberAdmitted) {
    Wire wire;
    Membership &one = wire.add(1, seeded({1}));
    wire.add(2, seeded({1}));
    wire.run(3 * kSecond);
    Member before = make_member(99, MemberStatus::joining);
    before.node.address = address_of(3);
    wire.add(3, seeded({1}));
    wire.run(20 * kMillisecond);
    ASSERT_EQ(status_at(one, 3), MemberStatus::joining);
    Gossip late = compose_gossip(state_of(2, {before}), one.cluster());
    one.on_packet(wire.now, address_of(2), encode({2, 1, late}));
    ASSERT_EQ(status_at(one, 99), MemberStatus::joining);
    wire.run(2 * kSecond);
    EXPECT_EQ(status_at(one, 3), MemberStatus::up);
    EXPECT_EQ(status_at(one, 99), MemberStatus::removed);
}

// The node was accepted, but did not hear of that in time.
TEST(Membership, ANodeThatHasFoundedItsOwnClusterIsNotAMember) {
    Wire wire;
    Membership &one = wire.add(1, seeded({1}));
    wire.run(kSecond);
    wire.cut = [](const Address &, const Address &to) { return to == address_of(2); };
    Membership &two = wire.add(2, seeded({2}));
    one.on_packet(wire.now, address_of(2),
                  encode({2, 1, Join{kClusterProtocol, make_member(2, MemberStatus::joining), {}}}));
    ASSERT_EQ(status_at(one, 2), MemberStatus::joining);
    wire.run(7 * kSecond);
    ASSERT_EQ(status_at(two, 2), MemberStatus::up);
    ASSERT_FALSE(one.cluster() == two.cluster());
    wire.cut = nullptr;
    wire.run(5 * kSecond);
    EXPECT_EQ(status_at(one, 2), MemberStatus::removed);
    EXPECT_FALSE(one.ended());
    EXPECT_FALSE(two.ended());
}

// By then, the node has asked others.
TEST(Membership, ALateWelcomeAndALateRefusalCount) {
    for (const bool removed : {false, true}) {
        Wire wire;
        Membership &one = wire.add(1, seeded({1}));
        wire.run(kSecond);
        wire.cut = [](const Address &, const Address &to) { return to == address_of(2); };
        Membership &two = wire.add(2, seeded({3, 1}));
        two.on_packet(wire.now, address_of(1), encode({1, 2, Offer{true, one.cluster()}}));
        wire.run(kSecond);
        ASSERT_NE(status_at(one, 2), MemberStatus::removed) << "it has let it in";
        if (removed) {
            ASSERT_TRUE(one.down(wire.now, address_of(2)).ok());
        }
        wire.run(10 * kSecond);
        const Body answer = removed ? Body(Refusal{Code::QUARANTINED, "removed"})
                                    : Body(compose_welcome(one.state(), one.cluster(), 2));
        two.on_packet(wire.now, address_of(1), encode({1, 2, answer}));
        EXPECT_EQ(two.ended(), removed);
        EXPECT_EQ(two.cluster() == one.cluster(), !removed);
    }
}

TEST(Membership, ADownedInstanceCannotReturnButANewOneCan) {
    Wire wire;
    Membership &one = wire.add(1, seeded({1}));
    Membership &two = wire.add(2, seeded({1}));
    wire.add(3, seeded({1}));
    wire.run(3 * kSecond);
    EXPECT_TRUE(one.down(wire.now, address_of(2)).ok());
    wire.run(3 * kSecond);
    EXPECT_TRUE(two.ended());
    EXPECT_TRUE(one.state().was_removed(2));
    Member again = make_member(2, MemberStatus::joining);
    one.on_packet(wire.now, address_of(2), encode({2, 0, Join{kClusterProtocol, again}}));
    wire.pump();
    EXPECT_EQ(wire.events(one).back().kind, ClusterEvent::Kind::join_refused);
    again.node.uid = 22;
    one.on_packet(wire.now, address_of(2), encode({22, 0, Join{kClusterProtocol, again}}));
    EXPECT_EQ(status_at(one, 22), MemberStatus::joining);
}

TEST(Membership, LeavesGracefullyAlsoAsTheLeader) {
    Wire wire;
    Membership &one = wire.add(1, seeded({1}));
    Membership &two = wire.add(2, seeded({1}));
    wire.run(3 * kSecond);
    EXPECT_EQ(one.leave(wire.now, address_of(9)).code(), Code::NOT_FOUND);
    EXPECT_TRUE(one.leave(wire.now, address_of(1)).ok());
    wire.run(20 * kSecond);
    // The member stays reachable until it has finished its tasks.
    EXPECT_FALSE(one.ended());
    EXPECT_EQ(status_at(two, 1), MemberStatus::exiting);
    EXPECT_TRUE(two.view().unreachable.empty());
    EXPECT_EQ(wire.count<BeginExit>(one), 1u);
    EXPECT_GT(one.quorum_lease().valid_until(), wire.now.mono) << "it may have work to end";
    one.confirm_exit(wire.now);
    wire.run(3 * kSecond);
    EXPECT_TRUE(one.ended());
    EXPECT_TRUE(two.state().was_removed(1));
    EXPECT_EQ(status_at(two, 2), MemberStatus::up);
    const ClusterSnapshot snapshot = two.snapshot(wire.now);
    EXPECT_EQ(snapshot.leader, address_of(2));
    EXPECT_EQ(snapshot.members.size(), 1u);
    EXPECT_EQ(wire.events(two).back().kind, ClusterEvent::Kind::member_removed);
    EXPECT_EQ(wire.events(two).back().previous, MemberStatus::exiting);
}

TEST(Membership, ANewMemberWaitsForThoseRemovedBeforeItCame) {
    Wire wire;
    Membership &one = wire.add(1, seeded({1}));
    wire.add(2, seeded({1}));
    Membership &three = wire.add(3, seeded({1}));
    wire.run(5 * kSecond);
    wire.cut = [](const Address &from, const Address &to) { return from == address_of(3) || to == address_of(3); };
    EXPECT_TRUE(one.down(wire.now, address_of(3)).ok());
    wire.run(kSecond);
    ASSERT_TRUE(one.state().was_removed(3));
    Membership &four = wire.add(4, seeded({1}));
    wire.run(2 * kSecond);
    ASSERT_EQ(status_at(four, 4), MemberStatus::up);
    ASSERT_GT(three.quorum_lease().valid_until(), wire.now.mono);
    const Result<Nanos> wait = four.takeover_wait(wire.now, 3);
    ASSERT_TRUE(wait.ok()) << wait.status().message();
    EXPECT_GT(wait.value(), three.quorum_lease().valid_until() - wire.now.mono);
}

TEST(Membership, PauseIsReportedOnce) {
    Wire wire;
    Membership &one = wire.add(1, seeded({1}));
    Membership &two = wire.add(2, seeded({1}));
    PacketBytes last;
    wire.sent = [&](const SendPacket &packet) { last = packet.to == address_of(1) ? packet.bytes : last; };
    wire.run(3 * kSecond);
    wire.now.mono += 20 * kSecond;
    for (int i = 0; i < 100; ++i) {
        one.on_packet(wire.now, two.self().address, last);
        wire.now.mono += kMillisecond;
    }
    size_t warnings = 0;
    for (const Effect &effect : one.take_effects()) {
        const auto *line = std::get_if<WriteLog>(&effect);
        warnings += line && line->text.find("stopped or starved for 19") != std::string::npos ? 1 : 0;
    }
    EXPECT_EQ(warnings, 1u);
}

TEST(Membership, TheLastMemberCanLeaveToo) {
    Wire wire;
    Membership &one = wire.add(1, seeded({1}));
    wire.run(kSecond);
    EXPECT_TRUE(one.leave(wire.now, address_of(1)).ok());
    wire.run(kSecond);
    EXPECT_EQ(wire.count<BeginExit>(one), 1u);
    one.confirm_exit(wire.now);
    EXPECT_TRUE(one.ended());
    EXPECT_EQ(one.next_deadline(), INT64_MAX);
}

// The node has no time to wait for the others.
TEST(Membership, ANodeThatEndsAtOnceIsKnownToHaveLeft) {
    for (const uint64_t hurried : {1, 2}) {
        Wire wire;
        std::map<uint64_t, Membership *> nodes;
        for (const uint64_t number : {1, 2}) {
            nodes[number] = &wire.add(number, seeded({1}));
            wire.run(3 * kSecond);
        }
        nodes[hurried]->confirm_exit(wire.now);
        wire.run(3 * kSecond);
        Membership &other = *nodes[3 - hurried];
        EXPECT_TRUE(other.state().was_removed(hurried));
        EXPECT_EQ(wire.events(other).back().previous, MemberStatus::exiting) << "not as one that was declared down";
    }
}

// Member 3 has crashed, which is not detected yet. If 2 left at once, 1 and 3 would have one vote each.
TEST(Membership, ALeavingMemberStaysUntilMissingOnesAreRemoved) {
    Wire wire;
    Membership &one = wire.add(1, seeded({1}));
    Membership &two = wire.add(2, seeded({1}));
    wire.add(3, seeded({1}));
    wire.run(5 * kSecond);
    wire.crash(3);
    EXPECT_TRUE(two.leave(wire.now, address_of(2)).ok());
    for (int i = 0; i < 1000 && status_at(one, 3) != MemberStatus::removed; ++i) {
        EXPECT_EQ(status_at(one, 2), MemberStatus::up);
        wire.run(20 * kMillisecond);
    }
    wire.run(3 * kSecond);
    EXPECT_EQ(status_at(one, 2), MemberStatus::exiting);
}

TEST(Membership, MalformedPacketsAreCountedAndNamedAFewTimes) {
    Wire wire;
    Membership &one = wire.add(1, seeded({1}));
    wire.run(kSecond);
    const Id128 before = one.state().fingerprint();
    const uint8_t rubbish[] = {0xc1, 2, 3};
    size_t logged = 0;
    for (int i = 0; i < 10; ++i) {
        one.on_packet(wire.now, address_of(2), rubbish);
        for (const Effect &effect : one.take_effects()) {
            const auto *log = std::get_if<WriteLog>(&effect);
            logged += log && log->text.find(address_of(2).text()) != std::string::npos ? 1 : 0;
        }
    }
    EXPECT_EQ(one.ignored().count(Ignored::malformed), 10u);
    EXPECT_EQ(logged, 3u);
    EXPECT_EQ(one.state().fingerprint(), before);
}

TEST(Membership, PacketsForOldUidOrOfNonMembersAreIgnored) {
    Wire wire;
    Membership &one = wire.add(1, seeded({1}));
    wire.add(2, seeded({1}));
    wire.run(2 * kSecond);
    one.on_packet(wire.now, address_of(2), encode({2, 99, LeaveNotice{}}));
    EXPECT_EQ(one.ignored().count(Ignored::not_for_us), 1u);
    one.on_packet(wire.now, address_of(5), encode({2, 1, LeaveNotice{}}));  // sent from another address
    one.on_packet(wire.now, address_of(5), encode({5, 1, Heartbeat{1, 5}}));
    EXPECT_EQ(one.ignored().count(Ignored::not_a_member), 2u);
}

TEST(Membership, NoMemberIsUpBeforeEnoughAreThere) {
    Wire wire;
    ClusterSettings settings = seeded({1});
    settings.up.min_members = 3;
    Membership &one = wire.add(1, settings);
    wire.add(2, settings);
    wire.run(5 * kSecond);
    EXPECT_EQ(status_at(one, 1), MemberStatus::joining);
    EXPECT_EQ(status_at(one, 2), MemberStatus::joining);
    wire.add(3, settings);
    wire.run(2 * kSecond);
    for (const uint64_t uid : {1, 2, 3}) {
        EXPECT_EQ(status_at(one, uid), MemberStatus::up);
    }
}

TEST(ClusterSettings, ErrorNamesTheInvalidSetting) {
    ClusterSettings settings;
    const Address self = address_of(1);
    EXPECT_TRUE(settings.check(self).ok());
    settings.roles = {"a", "a"};
    EXPECT_NE(settings.check(self).message().find("\"a\" is named twice"), std::string::npos);
    settings.roles = {"a,b"};
    EXPECT_EQ(settings.check(self).code(), Code::BAD_VALUE);
    settings.roles = {};
    settings.seeds = {Address::tcp("Other", "h", 1)};
    EXPECT_EQ(settings.check(self).code(), Code::BAD_ADDRESS);
    EXPECT_NE(settings.check(self).message().find("motet.tcp://Other@h:1"), std::string::npos);
    settings.seeds = {};
    settings.idle_interval = 1;
    EXPECT_EQ(settings.check(self).code(), Code::BAD_VALUE);
}

TEST(Membership, SeedsCanBeGivenByCode) {
    Wire wire;
    Membership &one = wire.add(1, seeded({1}));
    wire.run(kSecond);
    Membership &two = wire.add(2);
    EXPECT_EQ(two.join(wire.now, std::vector<Address>{}).code(), Code::BAD_ADDRESS);
    EXPECT_EQ(two.join(wire.now, {address_of(9), Address::tcp("Other", "h", 1)}).code(), Code::BAD_ADDRESS);
    EXPECT_TRUE(two.join(wire.now, {address_of(9), address_of(1)}).ok());
    wire.run(2 * kSecond);
    EXPECT_EQ(status_at(one, 2), MemberStatus::up);
}

TEST(Membership, AClusterThatPreparesItsEndAcceptsNoMember) {
    Wire wire;
    Membership &one = wire.add(1, seeded({1}));
    EXPECT_EQ(one.prepare_for_shutdown(wire.now).code(), Code::INVALID_STATE);  // it is not a member yet
    Membership &two = wire.add(2, seeded({1}));
    wire.run(3 * kSecond);
    EXPECT_EQ(status_at(one, 2), MemberStatus::up);
    EXPECT_TRUE(two.prepare_for_shutdown(wire.now).ok());
    EXPECT_EQ(status_at(two, 1), MemberStatus::preparing_for_shutdown);
    wire.run(2 * kSecond);
    for (const uint64_t uid : {1, 2}) {
        EXPECT_EQ(status_at(one, uid), MemberStatus::ready_for_shutdown);
    }
    Membership &three = wire.add(3, seeded({1}));
    wire.run(2 * kSecond);
    EXPECT_TRUE(three.state().members().empty());
    EXPECT_NE(wire.events(three).back().error.find("shutdown"), std::string::npos);
    EXPECT_TRUE(two.leave(wire.now, address_of(2)).ok());
    wire.run(2 * kSecond);
    two.confirm_exit(wire.now);
    wire.run(5 * kSecond);
    EXPECT_TRUE(two.ended());
    EXPECT_TRUE(one.state().was_removed(2));
}

TEST(Membership, AnEndIsAnnouncedWithItsReason) {
    Wire wire;
    Membership &one = wire.add(1, seeded({1}));
    wire.run(kSecond);
    EXPECT_TRUE(one.down(wire.now, address_of(1)).ok());
    wire.pump();
    const std::vector<ClusterEvent> events = wire.events(one);
    ASSERT_GE(events.size(), 2u);
    EXPECT_EQ(events[events.size() - 2].kind, ClusterEvent::Kind::shutting_down);
    EXPECT_TRUE(events[events.size() - 2].downed);
    EXPECT_EQ(events.back().kind, ClusterEvent::Kind::member_removed);
}

TEST(Membership, JoiningOnAMachineWithALongUptimeIsNotAPause) {
    Wire wire;
    wire.now.mono = 3600 * kSecond;
    wire.add(1, seeded({1}));
    wire.run(kSecond);
    Membership &two = wire.add(2, seeded({1}));
    wire.run(5 * kSecond);
    EXPECT_EQ(status_at(two, 2), MemberStatus::up);
    EXPECT_EQ(wire.count_complaints(two), 0u);
}

TEST(Membership, WaitingForAClusterIsNotAPause) {
    Wire wire;
    Membership &two = wire.add(2, seeded({1}));
    wire.run(5 * kSecond);
    wire.add(1, seeded({1}));
    wire.run(5 * kSecond);
    EXPECT_EQ(status_at(two, 2), MemberStatus::up);
    EXPECT_EQ(wire.count_complaints(two), 0u);
}

}  // namespace membership_test
}  // namespace motet
