#include "core/cluster/membership/gossip_scheduler.h"

#include <gtest/gtest.h>

#include "tests/unit/cluster/membership/local_node.h"

namespace motet {
namespace {

TEST(GossipScheduler, RoundsAreAnIntervalApart) {
    LocalNode node = make_node(1);
    enter(node, {make_member(1), make_member(2), make_member(3)});
    GossipScheduler gossip(node);
    gossip.run(at(kSecond));
    EXPECT_FALSE(take_sent<Gossip>(node).empty());
    gossip.run(at(kSecond + node.settings().gossip_interval - 1));
    EXPECT_TRUE(take_sent<Gossip>(node).empty());
    gossip.run(at(kSecond + node.settings().gossip_interval));
    EXPECT_FALSE(take_sent<Gossip>(node).empty());
}

TEST(GossipScheduler, IdleNodeSendsOnePacketPerIdleInterval) {
    LocalNode node = make_node(1);
    enter(node, {make_member(1), make_member(2), make_member(3)});
    node.state().mark_all_seen();
    GossipScheduler gossip(node);
    gossip.run(at(kSecond));
    EXPECT_EQ(take_sent<Gossip>(node).size(), 1u);
    gossip.run(at(kSecond + node.settings().idle_interval - 1));
    EXPECT_TRUE(take_sent<Gossip>(node).empty());
    gossip.run(at(2 * kSecond + node.settings().idle_interval));
    EXPECT_EQ(take_sent<Gossip>(node).size(), 1u);
}

TEST(GossipScheduler, UrgentRoundIsDueSooner) {
    LocalNode node = make_node(1);
    enter(node, {make_member(1), make_member(2)});
    GossipScheduler gossip(node);
    gossip.run(at(kSecond));
    take_sent<Gossip>(node);
    const Nanos due = gossip.hurry(at(kSecond));
    EXPECT_LT(due, kSecond + node.settings().gossip_interval);
    gossip.run(at(due));
    EXPECT_FALSE(take_sent<Gossip>(node).empty());
}

TEST(GossipScheduler, DifferenceIsRequestedOncePerInterval) {
    LocalNode node = make_node(1);
    enter(node, {make_member(1), make_member(2)});
    node.state().mark_all_seen();
    GossipScheduler gossip(node);
    const Gossip different{{5, 5}, {9, 9}};
    const auto requests_at = [&](Nanos time) {
        gossip.receive(at(time), {2, 1, different}, address_of(2), different);
        return take_sent<Gossip>(node).size();
    };
    EXPECT_EQ(requests_at(kSecond), 1u);
    EXPECT_EQ(requests_at(kSecond + 1), 0u);
    EXPECT_EQ(requests_at(kSecond + node.settings().gossip_interval), 1u);
}

}  // namespace
}  // namespace motet
