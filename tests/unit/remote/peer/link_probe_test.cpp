#include "core/remote/peer/link_probe.h"

#include <gtest/gtest.h>

namespace motet {
namespace {

TEST(LinkProbe, SilentPeerIsProbedWhileFramesAreSent) {
    LinkProbe probe;
    EXPECT_FALSE(probe.on_frame_sent(9 * kSecond));
    EXPECT_FALSE(probe.on_frame_sent(10 * kSecond));
    EXPECT_TRUE(probe.on_frame_sent(11 * kSecond));
    probe.asked(11 * kSecond);
    EXPECT_FALSE(probe.on_frame_sent(12 * kSecond));
    probe.answered();
    EXPECT_FALSE(probe.on_frame_sent(13 * kSecond));
    EXPECT_TRUE(probe.on_frame_sent(15 * kSecond));
    probe.on_frame_received();
    EXPECT_FALSE(probe.on_frame_sent(16 * kSecond));
    EXPECT_FALSE(probe.on_frame_sent(100 * kSecond));  // without messages, no answer is expected
}

TEST(LinkProbe, UnansweredProbeNeedsNewConnections) {
    LinkProbe probe;
    probe.on_frame_sent(kSecond);
    probe.asked(kSecond);
    EXPECT_FALSE(probe.overdue(kSecond + kSecond / 2));
    probe.asked(2 * kSecond);  // the first request counts
    EXPECT_TRUE(probe.overdue(2 * kSecond));
    EXPECT_FALSE(probe.overdue(100 * kSecond));  // no answer is expected
    probe.on_frame_sent(100 * kSecond);
    EXPECT_TRUE(probe.overdue(100 * kSecond));
    probe.answered();
    EXPECT_FALSE(probe.overdue(100 * kSecond));
}

}  // namespace
}  // namespace motet
