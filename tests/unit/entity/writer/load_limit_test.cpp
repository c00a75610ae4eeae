#include "core/entity/writer/load_limit.h"

#include <gtest/gtest.h>

namespace motet::durable {

TEST(LoadLimitTest, FallsToOneStateAndGrowsLongAfterATimeout) {
    LoadLimit limit;
    const int64_t most = limit.bytes();
    limit.failed(0, kSecond);
    EXPECT_EQ(limit.bytes(), most / 4);
    for (int i = 0; i < 100; ++i) {
        limit.failed(0, 30 * kSecond);
    }
    limit.succeeded(300 * kSecond);
    EXPECT_EQ(limit.states(), 1u);
    EXPECT_GT(limit.bytes(), 0);
    for (int i = 0; i < 100; ++i) {
        limit.succeeded(330 * kSecond);
    }
    EXPECT_EQ(limit.bytes(), most);
}

}  // namespace motet::durable
