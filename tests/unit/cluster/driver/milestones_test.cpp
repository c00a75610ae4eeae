#include "core/cluster/driver/milestones.h"

#include <gtest/gtest.h>

namespace motet {
namespace {

TEST(Milestones, CallBackOnceAndAtOnceIfPassed) {
    Milestones milestones;
    int calls = 0;
    milestones.when(Milestone::up, [&] { ++calls; });
    milestones.pass(Milestone::leaving);
    EXPECT_EQ(calls, 0);
    milestones.pass(Milestone::up);
    milestones.pass(Milestone::up);
    EXPECT_EQ(calls, 1);
    milestones.when(Milestone::up, [&] { ++calls; });
    EXPECT_EQ(calls, 2);
}

TEST(Milestones, ClosedOnesDropTheirCalls) {
    Milestones milestones;
    const auto held = std::make_shared<int>(0);
    milestones.when(Milestone::up, [held] { ++*held; });
    milestones.close();
    milestones.when(Milestone::exiting, [held] { ++*held; });
    EXPECT_EQ(held.use_count(), 1);
    milestones.pass(Milestone::up);
    EXPECT_EQ(*held, 0);
}

}  // namespace
}  // namespace motet
