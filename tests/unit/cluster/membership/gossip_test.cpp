#include "core/cluster/membership/gossip.h"

#include <gtest/gtest.h>

#include <deque>

#include "core/base/random.h"
#include "tests/unit/cluster/fixtures.h"

namespace motet {
namespace {

const Id128 kCluster{1, 2};

// Exchanges packets between two states, starting with one of the first, until neither has a reply. Returns the number
// of packets.
int converse(State &one, State &other, Gossip first, Nanos now = 0) {
    std::deque<std::pair<bool, Gossip>> queue{{true, std::move(first)}};
    int packets = 0;
    while (!queue.empty() && packets < 1000) {
        const auto [to_other, gossip] = queue.front();
        queue.pop_front();
        ++packets;
        EXPECT_LE(encode({1, 2, gossip}).size(), kMaxPacket);
        State &receiver = to_other ? other : one;
        const uint64_t from = (to_other ? one : other).self();
        for (Gossip &answer : receive_gossip(receiver, gossip, from, now).answers) {
            queue.emplace_back(!to_other, std::move(answer));
        }
    }
    return packets;
}

TEST(Gossip, ChangesAreMergedAndMarkedAsSeen) {
    State one = state_of(1, {make_member(1), make_member(2)});
    State other = state_of(2, {make_member(1), make_member(2)});
    one.apply(make_member(3, MemberStatus::joining), 0);
    converse(one, other, compose_gossip(one, kCluster));
    EXPECT_EQ(one.fingerprint(), other.fingerprint());
    EXPECT_TRUE(one.seen().count(2) != 0);
    EXPECT_TRUE(other.seen().count(1) != 0);
}

TEST(Gossip, AMissingWitnessComesFromAnyMemberThatKnows) {
    State one = state_of(1, {make_member(1), make_member(2), make_member(3)});
    State other = state_of(2, {make_member(1), make_member(2), make_member(3)});
    one.apply(make_member(4, MemberStatus::joining), 0);
    converse(one, other, compose_gossip(one, kCluster));
    other.mark_seen(3);
    EXPECT_EQ(converse(one, other, compose_gossip(one, kCluster)), 2);
    EXPECT_TRUE(one.has_seen(3));
    EXPECT_EQ(converse(one, other, compose_gossip(one, kCluster)), 1);  // both know everything
}

TEST(Gossip, OutdatedChangeIsCorrected) {
    State one = state_of(1, {make_member(1), make_member(2), make_member(3)});
    State other = state_of(2, {make_member(1), make_member(2), make_member(3)});
    other.apply(make_member(3, MemberStatus::removed), 0);
    for (const uint64_t uid : {1, 2}) {
        other.mark_seen(uid);  // no longer a recent change for the other state
    }
    converse(one, other, compose_gossip(one, kCluster));
    EXPECT_TRUE(one.was_removed(3));
    EXPECT_EQ(one.fingerprint(), other.fingerprint());
}

TEST(Gossip, AnUnexplainedDifferenceIsFoundByBuckets) {
    Random random(3);
    for (int round = 0; round < 50; ++round) {
        State one(1), other(2);
        for (uint64_t number = 1; number <= 300; ++number) {
            const Member member = make_member(number);
            const uint64_t who = number <= 2 ? 0 : random.below(20);
            if (who != 1) {
                one.apply(member, 0);
            }
            if (who != 2) {
                other.apply(member, 0);
            }
        }
        // Nothing in it is recent, as if all nodes had known it for long.
        Gossip first{kCluster, one.fingerprint()};
        const int packets = converse(one, other, first);
        EXPECT_EQ(one.fingerprint(), other.fingerprint());
        EXPECT_LT(packets, 20);
    }
}

TEST(Gossip, OversizedDifferenceIsSentInParts) {
    State one(1), other(2);
    for (uint64_t number = 1; number <= kMaxMembers; ++number) {
        one.apply(make_member(number), 0);
        other.apply(make_member(number, number % 2 == 0 ? MemberStatus::up : MemberStatus::joining), 0);
    }
    for (State *state : {&one, &other}) {
        state->mark_all_seen();  // no longer a recent change
    }
    int talks = 0;
    for (; talks < 10 && one.fingerprint() != other.fingerprint(); ++talks) {
        converse(one, other, compose_gossip(one, kCluster));
    }
    EXPECT_LT(talks, 10);
}

TEST(Gossip, OversizedBucketIsSentInParts) {
    State one(kBuckets), other(2 * kBuckets);
    for (uint64_t number = kBuckets; number <= 90 * kBuckets; number += kBuckets) {
        Member member = make_member(number);
        member.data = {{"key", std::string(2000, 'x')}};
        one.apply(member, 0);
        if (number <= 2 * kBuckets) {
            other.apply(member, 0);
        }
    }
    for (State *state : {&one, &other}) {
        state->mark_all_seen();  // no longer a recent change
    }
    int talks = 0;
    for (; talks < 100 && one.fingerprint() != other.fingerprint(); ++talks) {
        converse(one, other, compose_gossip(one, kCluster), talks);
    }
    EXPECT_LT(talks, 100);
}

TEST(Gossip, JoinerGetsAllMembersDespiteSmallWelcome) {
    State contact(1);
    for (uint64_t number = 1; number <= 1000; ++number) {
        contact.apply(make_member(number), 0);
    }
    contact.apply(make_member(5000, MemberStatus::joining), 0);
    State joiner(5000);
    const Gossip welcome = compose_welcome(contact, kCluster, 5000);
    EXPECT_LT(welcome.members.size(), 200u);
    const int packets = converse(contact, joiner, welcome);
    EXPECT_EQ(contact.fingerprint(), joiner.fingerprint());
    EXPECT_LT(packets, 40);
}

TEST(Gossip, WelcomeOfALargeClusterContainsTheReplacedInstance) {
    Member replaced = make_member(4000);
    Member joiner = make_member(5000, MemberStatus::joining);
    joiner.node.address = replaced.node.address;
    State contact = state_of(1, {make_member(1), replaced, joiner});
    for (uint64_t number = 2; number <= 1000; ++number) {
        contact.apply(make_member(number), 0);
    }
    const Gossip welcome = compose_welcome(contact, kCluster, 5000);
    EXPECT_FALSE(member_in(welcome, 1000)) << "not all members fit";
    EXPECT_TRUE(member_in(welcome, 4000));
}

TEST(Gossip, WelcomeContainsBothNodesAtAnyEntrySize) {
    const auto make_large = [](uint64_t number, MemberStatus status) {
        Member member = make_member(number, status);
        member.data = {{"key", std::string(kMaxDataSize - 3, 'x')}};
        member.data["motet.a"] = std::string(kMaxReservedSize - 7, 'x');
        member.roles = std::vector<std::string>(kMaxRoles, std::string(kMaxRoleSize, 'r'));
        member.version = std::string(kMaxVersionSize, 'v');
        return member;
    };
    const State contact = state_of(1, {make_large(1, MemberStatus::up), make_large(2, MemberStatus::joining)});
    const Gossip welcome = compose_welcome(contact, kCluster, 2);
    EXPECT_TRUE(member_in(welcome, 1) && member_in(welcome, 2));
    EXPECT_LE(encode({1, 2, welcome}).size(), kMaxPacket);
}

TEST(Gossip, OnlyAMemberItselfCanRaiseItsIncarnation) {
    State state = state_of(1, {make_member(1), make_member(2)});
    Member forged = make_member(1);
    forged.incarnation = 5;
    Gossip gossip{kCluster, {9, 9}};
    gossip.members = {pack(forged)};
    receive_gossip(state, gossip, 2, 0);
    EXPECT_EQ(state.find(1)->incarnation, 0u);
}

TEST(Gossip, ReplyWithoutChangesEndsTheExchange) {
    State one = state_of(1, {make_member(1), make_member(2)});
    State other = state_of(2, {make_member(1), make_member(2)});
    EXPECT_LE(converse(one, other, compose_gossip(one, kCluster)), 2);
    // A peer whose fingerprint never matches cannot cause an endless exchange.
    Gossip liar{kCluster, {9, 9}};
    liar.answers = 1;
    EXPECT_LE(receive_gossip(one, liar, 2, 0).answers.size(), 1u);
    liar.answers = 100;
    EXPECT_TRUE(receive_gossip(one, liar, 2, 0).answers.empty());
}

}  // namespace
}  // namespace motet
