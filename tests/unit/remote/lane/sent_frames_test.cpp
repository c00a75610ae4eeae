#include "core/remote/lane/sent_frames.h"

#include <gtest/gtest.h>

#include <vector>

namespace motet {
namespace {

// Sends frames. The number of messages in a frame is its sequence number.
void send(SentFrames &frames, uint64_t first, uint64_t last) {
    for (uint64_t sequence = first; sequence <= last; ++sequence) {
        ByteBuffer two;
        two.extend(2);
        frames.add({sequence, sequence, make_counted<SharedBytes>(std::move(two))});
    }
}

std::vector<uint64_t> sent_again(SentFrames &frames, size_t most = 100) {
    std::vector<uint64_t> sequences;
    for (; frames.again() != nullptr && sequences.size() < most; frames.sent_again()) {
        sequences.push_back(frames.again()->sequence);
    }
    return sequences;
}

using Numbers = std::vector<uint64_t>;

TEST(SentFrames, KeepsUnacknowledgedFrames) {
    SentFrames frames;
    EXPECT_TRUE(frames.empty());
    send(frames, 1, 4);
    EXPECT_EQ(frames.size(), 8u);
    EXPECT_EQ(frames.acknowledged(2), 1u + 2u);
    EXPECT_EQ(frames.acknowledged(1), 0u);
    EXPECT_EQ(frames.size(), 4u);
    EXPECT_EQ(frames.clear(), 3u + 4u);
    EXPECT_TRUE(frames.empty());
    EXPECT_EQ(frames.size(), 0u);
}

TEST(SentFrames, NewConnectionGetsEachFrameOnce) {
    SentFrames frames;
    frames.begin_again();
    EXPECT_EQ(frames.again(), nullptr);
    send(frames, 1, 3);
    EXPECT_EQ(frames.again(), nullptr);
    frames.begin_again();
    EXPECT_EQ(sent_again(frames), (Numbers{1, 2, 3}));
    send(frames, 4, 5);
    frames.begin_again();
    EXPECT_EQ(sent_again(frames, 1), (Numbers{1}));
    frames.acknowledged(3);  // some of these were sent on the previous connection
    EXPECT_EQ(sent_again(frames, 1), (Numbers{4}));
    frames.begin_again();
    EXPECT_EQ(sent_again(frames), (Numbers{4, 5}));
    frames.begin_again();
    frames.acknowledged(5);
    EXPECT_EQ(frames.again(), nullptr);
    send(frames, 6, 6);
    EXPECT_EQ(frames.again(), nullptr);
}

}  // namespace
}  // namespace motet
