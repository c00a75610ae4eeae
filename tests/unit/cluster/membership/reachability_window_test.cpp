#include "core/cluster/membership/reachability_window.h"

#include <gtest/gtest.h>

#include "tests/unit/cluster/membership/local_node.h"

namespace motet {
namespace {

TEST(ReachabilityWindow, MembersThatFailTogetherBecomeUnreachableTogether) {
    LocalNode node = make_node(1);
    GossipScheduler gossip(node);
    const Suspicions suspicions(node, gossip);
    ReachabilityWindow window(node, suspicions);
    enter(node, {make_member(1), suspecting(make_member(2), {4}), suspecting(make_member(3), {4}), make_member(4),
                 make_member(5)});
    EXPECT_TRUE(window.update(at(kSecond)));
    window.publish(at(kSecond), {});
    EXPECT_EQ(window.found(), std::set<uint64_t>{4});
    EXPECT_TRUE(node.unreachable().empty());
    EXPECT_TRUE(window.holds_back());

    for (const uint64_t observer : {2, 3}) {
        Member later = *node.state().find(observer);
        node.state().apply(suspecting(later, {5}), 0);
    }
    window.update(at(kSecond + 1));
    window.publish(at(kSecond + node.settings().gossip_interval), {});
    EXPECT_TRUE(node.unreachable().empty()) << "two have failed just now: others may follow";
    window.publish(at(kSecond + 1 + node.settings().monitor.interval), {});
    EXPECT_EQ(node.unreachable(), (std::set<uint64_t>{4, 5}));
    EXPECT_FALSE(window.holds_back());
}

}  // namespace
}  // namespace motet
