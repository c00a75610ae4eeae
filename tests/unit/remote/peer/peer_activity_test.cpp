#include "core/remote/peer/peer_activity.h"

#include <gtest/gtest.h>

namespace motet {
namespace {

TEST(PeerActivity, IsUnusedSinceTheLastCallThatSawFrames) {
    PeerActivity activity;
    activity.begin(10);
    EXPECT_EQ(activity.unused_since(20, 0, false), 10);
    activity.on_frame(25);
    EXPECT_EQ(activity.unused_since(30, 0, false), 30);
    EXPECT_EQ(activity.unused_since(40, 1, false), 40);  // one was sent
    EXPECT_EQ(activity.unused_since(50, 1, false), 40);
    EXPECT_EQ(activity.unused_since(60, 1, true), 60);  // it is needed
}

TEST(PeerActivity, LastActivityIsAFrameOrTheAssociation) {
    PeerActivity activity;
    EXPECT_EQ(activity.last_received(), 0);
    activity.begin(10);
    EXPECT_EQ(activity.last_activity(), 10);
    activity.on_ack(15);
    EXPECT_EQ(activity.last_received(), 15);
    EXPECT_EQ(activity.last_activity(), 15);
    EXPECT_EQ(activity.unused_since(), 10);
}

}  // namespace
}  // namespace motet
