#include "core/features/router/resizer.h"

#include <gtest/gtest.h>

#include <algorithm>

namespace motet {
namespace {

// Returns the load of routees. The first ones are busy, each with this many waiting messages.
std::vector<Load> loads(int size, int busy, int64_t queued) {
    std::vector<Load> all(static_cast<size_t>(size));
    std::fill_n(all.begin(), busy, Load{true, queued});
    return all;
}

TEST(PressureResizerTest, GrowsByAPartWhenAllAreBusy) {
    EXPECT_EQ(size_change({}, loads(1, 1, 1)), 1);
    EXPECT_EQ(size_change({}, loads(5, 5, 1)), 1);
    EXPECT_EQ(size_change({}, loads(6, 6, 1)), 2);
    EXPECT_EQ(size_change({}, loads(5, 4, 1)), 0);
    EXPECT_EQ(size_change({}, loads(5, 5, 0)), -1) << "nothing waits";
}

TEST(PressureResizerTest, ShrinksByAPartWhenFewAreBusy) {
    EXPECT_EQ(size_change({}, loads(10, 3, 1)), 0);
    EXPECT_EQ(size_change({}, loads(10, 2, 1)), -1);
    EXPECT_EQ(size_change({.backoff_rate = 0.5}, loads(10, 0, 0)), -5);
    EXPECT_EQ(size_change({.backoff_threshold = 0}, loads(10, 0, 0)), 0);
    EXPECT_EQ(size_change({.backoff_rate = 0}, loads(10, 0, 0)), 0);
}

TEST(PressureResizerTest, StaysWithinItsBounds) {
    EXPECT_EQ(size_change({}, loads(10, 10, 5)), 0);
    EXPECT_EQ(size_change({.upper_bound = 7, .rampup_rate = 1}, loads(5, 5, 5)), 2);
    EXPECT_EQ(size_change({}, loads(1, 0, 0)), 0);
    EXPECT_EQ(size_change({.lower_bound = 3}, loads(0, 0, 0)), 3);
    EXPECT_EQ(size_change({.upper_bound = 4}, loads(9, 5, 1)), -5);
}

TEST(PressureResizerTest, ThresholdDefinesBusy) {
    EXPECT_EQ(size_change({.pressure_threshold = 0}, loads(2, 2, 0)), 1);
    EXPECT_EQ(size_change({.pressure_threshold = 1}, loads(2, 2, 0)), -1);
    EXPECT_EQ(size_change({.pressure_threshold = 3}, loads(2, 2, 2)), -1);
    EXPECT_EQ(size_change({.pressure_threshold = 3}, loads(2, 2, 3)), 1);
}

}  // namespace
}  // namespace motet
