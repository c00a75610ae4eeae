#include "core/durable/step/step_history.h"

#include <gtest/gtest.h>

namespace motet::durable {

TEST(StepHistory, LostStepsIncludeDroppedOnes) {
    StepHistory history;
    for (StepNumber step = 1; step <= 6; ++step) {
        history.begin();
        if (step == 2 || step == 5) {
            history.drop_since(step);
        }
    }
    history.drop_since(4);
    history.begin();
    for (StepNumber step = 1; step <= 7; ++step) {
        EXPECT_EQ(history.is_dropped(step), step != 1 && step != 3 && step != 7) << step;
    }
}

TEST(StepHistory, ManyDropsBlurOnlyTheStepsBetweenTheOldest) {
    constexpr StepNumber kLast = 2 * (StepHistory::kMaxRanges + 1);
    StepHistory history;
    for (StepNumber step = 1; step <= kLast; ++step) {
        history.begin();
        if (step % 2 == 0) {
            history.drop_since(step);
        }
    }
    for (StepNumber step = 1; step <= kLast; ++step) {
        EXPECT_EQ(history.is_dropped(step), step % 2 == 0 || step == 3) << step;
    }
}

TEST(StepHistory, ManyDropsNeverIncludeTheStartOfTheInstance) {
    StepHistory history;
    for (StepNumber step = 1; step <= static_cast<StepNumber>(8 * StepHistory::kMaxRanges); ++step) {
        history.begin(step == 3);
        if (step % 2 == 0) {
            history.drop_since(step);
        }
    }
    EXPECT_TRUE(history.is_dropped(2));
    EXPECT_FALSE(history.is_dropped(3));
    EXPECT_TRUE(history.is_dropped(4));
}

}  // namespace motet::durable
