// The trial of a new model in a rollout.
#include "core/features/worker/trial.h"

#include <gtest/gtest.h>

namespace motet {
namespace {

constexpr JobTally kHealthy{.succeeded = 1000, .failed = 10};

TEST(ModelTrial, FailsEarlyIfNoJobSucceeds) {
    ModelTrial trial;
    EXPECT_FALSE(trial.fails(0, kHealthy, {0, 7}, true));
    EXPECT_TRUE(trial.fails(1, kHealthy, {0, 8}, true));
}

TEST(ModelTrial, FailsIfFarMoreJobsFailThanBefore) { EXPECT_TRUE(ModelTrial().fails(0, kHealthy, {12, 8}, true)); }

TEST(ModelTrial, PassesWithTheUsualShareOfBadRequests) {
    ModelTrial trial;
    EXPECT_FALSE(trial.fails(0, {700, 300}, {11, 9}, true));
    EXPECT_TRUE(trial.has_passed());
}

TEST(ModelTrial, PassesAtOnceIfTheOldModelHasAnsweredNothing) {
    ModelTrial trial;
    EXPECT_FALSE(trial.fails(0, {0, 50}, {0, 0}, false));
    EXPECT_TRUE(trial.has_passed());
}

TEST(ModelTrial, WaitsForASlowJobButNotForAnIdlePool) {
    ModelTrial slow;
    ModelTrial idle;
    for (const Nanos now : {Nanos{0}, 10 * kSecond}) {
        EXPECT_FALSE(slow.fails(now, kHealthy, {}, true));
        EXPECT_FALSE(idle.fails(now, kHealthy, {}, false));
    }
    EXPECT_FALSE(slow.has_passed());
    EXPECT_TRUE(idle.has_passed());
    EXPECT_FALSE(slow.fails(11 * kSecond, kHealthy, {0, 1}, false));
    EXPECT_TRUE(slow.fails(14 * kSecond, kHealthy, {0, 1}, false));
}

}  // namespace
}  // namespace motet
