#include "core/remote/lane/frame_filler.h"

#include <gtest/gtest.h>

#include <optional>
#include <utility>
#include <vector>

namespace motet {
namespace {

// A lane with a clock and a timer, which notes the number of messages in each frame.
class FilledLane : public testing::Test {
  protected:
    using Frames = std::vector<int>;

    void pass(Nanos time) {
        now += time;
        if (alarm && *alarm <= now) {
            leave();
        }
    }

    void leave() {
        frames.push_back(std::exchange(queued, 0));
        alarm.reset();
    }

    void send(int count, Nanos pause = kMicrosecond, size_t size = 100) {
        for (int i = 0; i < count; ++i) {
            pass(pause);
            const FrameFiller::Step step = filler.add(queued++ == 0, size, now);
            if (step == FrameFiller::Step::hold) {
                alarm = now + FrameFiller::kLinger;
            } else if (step != FrameFiller::Step::none) {
                leave();
            }
        }
    }

    FrameFiller filler;
    Nanos now = kSecond;
    std::optional<Nanos> alarm;
    int queued = 0;
    Frames frames;
};

TEST_F(FilledLane, FewAsksInFlightNeverWait) {
    for (int in_flight = 1; in_flight <= 3; ++in_flight) {
        filler.expect(static_cast<size_t>(in_flight), now);
        send(in_flight);
    }
    EXPECT_EQ(frames, Frames(6, 1));
}

TEST_F(FilledLane, FrameLeavesWithTheLastExpectedMessageOrWhenFull) {
    filler.expect(30, now);
    filler.expect(40, now);
    send(70);
    EXPECT_EQ(frames, (Frames{32, 32, 6}));
}

TEST_F(FilledLane, SlowSenderFillsFramesForALimitedTime) {
    filler.expect(42, now);
    send(42, 50 * kMicrosecond);
    EXPECT_EQ(frames, (Frames{21, 21}));
}

TEST_F(FilledLane, LargeMessagesFillAFrameSooner) {
    filler.expect(6, now);
    send(4, kMicrosecond, 40'000);
    EXPECT_EQ(frames, (Frames{2, 2}));
}

TEST_F(FilledLane, WrongPredictionDelaysTwoFrames) {
    filler.expect(1000, now);
    send(1);
    EXPECT_EQ(frames, Frames());
    send(2, FrameFiller::kLinger);
    EXPECT_EQ(frames, Frames(3, 1));
}

TEST_F(FilledLane, SteadyAsksStopWaitingSoonAfterABurst) {
    const auto ask_for = [this](Nanos time) {
        for (const Nanos end = now + time; now < end; filler.expect(1, now)) {
            send(1, 100 * kMicrosecond);
        }
    };
    filler.expect(64, now);
    ask_for(2 * FrameFiller::kMemory + kMillisecond);
    EXPECT_GT(frames.front(), 1);
    frames.clear();
    ask_for(kMillisecond);
    EXPECT_EQ(frames, Frames(10, 1));
}

TEST_F(FilledLane, ItemsOfAStreamPredictNothing) {
    for (int item = 0; item < 10; ++item) {
        filler.expect(1, now);
        filler.expect_less();
    }
    send(1);
    EXPECT_EQ(frames, Frames{1});
}

TEST_F(FilledLane, SenderThatWasPreemptedGoesOnFilling) {
    filler.expect(34, now);
    send(1);
    pass(kMillisecond);
    send(32);
    EXPECT_EQ(frames, (Frames{1, 32}));
}

TEST_F(FilledLane, AskAfterAPauseDoesNotWait) {
    filler.expect(1000, now);
    send(1, FrameFiller::kStale);
    EXPECT_EQ(frames, Frames{1});
}

TEST_F(FilledLane, ThreadThatWaitsForEachReplyEndsThePrediction) {
    filler.expect(10, now);
    int flushes = 0;
    for (int i = 0; i < 100; ++i) {
        send(1);
        if (alarm) {
            leave();
            ++flushes;
        }
        filler.expect(1, now);
    }
    EXPECT_EQ(flushes, 7);
}

}  // namespace
}  // namespace motet
