#include "core/remote/peer/remote_watcher.h"

#include <gtest/gtest.h>

namespace motet {
namespace remote_watcher_test {

const Address kNode = Address::tcp("S", "h", 1);
const Address kOther = Address::tcp("S", "h", 2);

Now at(Nanos mono) { return {mono, mono}; }

using Addresses = std::vector<Address>;

TEST(RemoteWatcher, SendsHeartbeatsOnlyToWatchedNodes) {
    RemoteWatcher watcher({});
    EXPECT_TRUE(watcher.tick(at(0)).heartbeat.empty());
    watcher.watch(at(0), kNode);
    EXPECT_EQ(watcher.deadline(), 0);
    EXPECT_EQ(watcher.tick(at(0)).heartbeat, Addresses{kNode});
    EXPECT_TRUE(watcher.tick(at(kSecond - 1)).heartbeat.empty());
    EXPECT_EQ(watcher.tick(at(kSecond)).heartbeat, Addresses{kNode});
    watcher.forget(kNode);
    EXPECT_TRUE(watcher.tick(at(2 * kSecond)).heartbeat.empty());
}

// Returns the first second at which a node counts as lost. until: the time of its last answer.
Nanos lost_at(RemoteWatcher &watcher, Nanos until) {
    for (Nanos now = 0; now < 1000 * kSecond; now += kSecond / 10) {
        const RemoteWatcher::Outcome outcome = watcher.tick(at(now));
        if (!outcome.lost.empty()) {
            return now;
        }
        if (!outcome.heartbeat.empty() && now < until) {
            watcher.answered(at(now), outcome.heartbeat[0]);
        }
    }
    return -1;
}

TEST(RemoteWatcher, ReportsALostNodeOnce) {
    RemoteWatcher watcher({});
    watcher.watch(at(0), kNode);
    const Nanos lost = lost_at(watcher, 300 * kSecond);
    EXPECT_NEAR(static_cast<double>(lost - 299 * kSecond) / kSecond, 11.6, 0.2);
    EXPECT_TRUE(watcher.tick(at(lost + kSecond)).lost.empty());
    EXPECT_EQ(watcher.phi(at(lost), kNode), 0.0);
}

TEST(RemoteWatcher, AlsoLosesANodeThatNeverAnswered) {
    RemoteWatcher watcher({});
    watcher.watch(at(0), kNode);
    EXPECT_NEAR(static_cast<double>(lost_at(watcher, 0)) / kSecond, 1.0 + 12.5, 0.2);
}

TEST(RemoteWatcher, ItsOwnPauseDoesNotCountAsSilence) {
    constexpr Nanos kPause = 500 * kSecond;
    RemoteWatcher watcher({});
    watcher.watch(at(0), kNode);
    (void)watcher.tick(at(0));
    watcher.answered(at(0), kNode);
    for (Nanos now = kPause; now <= kPause + 10 * kSecond; now += kSecond) {
        const RemoteWatcher::Outcome outcome = watcher.tick(at(now));
        EXPECT_EQ(outcome.heartbeat, Addresses{kNode});
        EXPECT_EQ(outcome.lost, Addresses{});
    }
    (void)watcher.tick(at(kPause + 11 * kSecond));
    EXPECT_EQ(watcher.tick(at(kPause + 12 * kSecond)).lost, Addresses{kNode});
}

TEST(RemoteWatcher, MonitorsMembersWhileThisNodeIsRemoved) {
    RemoteWatcher watcher({});
    watcher.set_member(at(0), {kNode, 1}, true);
    watcher.watch(at(0), kNode);
    watcher.set_removed(true);
    EXPECT_EQ(watcher.tick(at(500 * kSecond)).heartbeat, Addresses{kNode});
    watcher.set_removed(false);
    EXPECT_EQ(watcher.tick(at(501 * kSecond)).heartbeat, Addresses{});
}

TEST(RemoteWatcher, LeavesMembersToTheCluster) {
    RemoteWatcher watcher({});
    watcher.set_member(at(0), {kNode, 1}, true);
    EXPECT_TRUE(watcher.is_member(kNode));
    watcher.watch(at(0), kNode);
    watcher.watch(at(0), kOther);
    EXPECT_EQ(watcher.tick(at(0)).heartbeat, Addresses{kOther});
    watcher.forget(kOther);
    EXPECT_TRUE(watcher.tick(at(1000 * kSecond)).lost.empty());
    // When the node is no longer a member, its observation starts again, without earlier results.
    watcher.set_member(at(1000 * kSecond), {kNode, 1}, false);
    EXPECT_FALSE(watcher.is_member(kNode));
    EXPECT_EQ(watcher.tick(at(1000 * kSecond)).heartbeat, Addresses{kNode});
}

// The cluster removes the previous instance when the next one has already joined.
TEST(RemoteWatcher, RestartedNodeIsStillAMember) {
    RemoteWatcher watcher({});
    watcher.set_member(at(0), {kNode, 1}, true);
    watcher.watch(at(0), kNode);
    watcher.set_member(at(kSecond), {kNode, 2}, true);
    watcher.set_member(at(2 * kSecond), {kNode, 1}, false);
    EXPECT_TRUE(watcher.is_member(kNode));
    EXPECT_TRUE(watcher.tick(at(1000 * kSecond)).lost.empty());
    watcher.set_member(at(1000 * kSecond), {kNode, 2}, false);
    EXPECT_FALSE(watcher.is_member(kNode));
}

}  // namespace remote_watcher_test
}  // namespace motet
