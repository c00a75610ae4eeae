#include "core/cluster/membership/suspicions.h"

#include <gtest/gtest.h>

#include "tests/unit/cluster/membership/local_node.h"

namespace motet {
namespace {

struct Observer {
    explicit Observer(std::initializer_list<Member> members) { enter(node, members); }

    LocalNode node = make_node(1);
    GossipScheduler gossip{node};
    Suspicions suspicions{node, gossip};
};

TEST(Suspicions, SilentMemberIsSuspectedAndNotifiedFirst) {
    Observer observer({make_member(1), make_member(2)});
    observer.suspicions.choose_subjects(at(0), {});
    observer.suspicions.update_by(0);
    observer.suspicions.update(at(kSecond));
    EXPECT_TRUE(observer.node.own()->suspicions.empty());
    observer.suspicions.update(at(60 * kSecond));
    ASSERT_EQ(observer.node.own()->suspicions.size(), 1u);
    EXPECT_EQ(observer.node.own()->suspicions[0].subject, 2u);
    EXPECT_EQ(observer.node.own()->suspicions[0].silence_ms, 60'000u);
    const auto sent = take_sent<Gossip>(observer.node);
    ASSERT_EQ(sent.size(), 1u);
    EXPECT_EQ(sent[0].first, address_of(2));
}

TEST(Suspicions, OnlyASingleObserverIsRefuted) {
    Observer alone({make_member(1), suspecting(make_member(2), {1}), make_member(3)});
    alone.suspicions.refute(at(0));
    EXPECT_EQ(alone.node.own()->incarnation, 1u);
    Observer several({make_member(1), suspecting(make_member(2), {1}), suspecting(make_member(3), {1})});
    several.suspicions.refute(at(0));
    EXPECT_EQ(several.node.own()->incarnation, 0u);
}

TEST(Suspicions, HelperForwardsTheReplyToTheNodeThatAsked) {
    Observer helper({make_member(1), make_member(2), make_member(3)});
    helper.suspicions.on_probe_request({2, 1, {}}, {7, 3});
    const auto probes = take_sent<Heartbeat>(helper.node);
    ASSERT_EQ(probes.size(), 1u);
    EXPECT_EQ(probes[0].first, address_of(3));
    helper.suspicions.on_heartbeat_reply(at(0), {3, 1, {}}, {7, 2, 3});
    const auto replies = take_sent<HeartbeatReply>(helper.node);
    ASSERT_EQ(replies.size(), 1u);
    EXPECT_EQ(replies[0].first, address_of(2));
    EXPECT_EQ(replies[0].second.subject, 3u);
}

}  // namespace
}  // namespace motet
