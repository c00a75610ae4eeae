#include "core/durable/writer/hosted/known_ids.h"

#include <gtest/gtest.h>

namespace motet::durable {

TEST(KnownIds, KnowsEachOfVeryManyIdsOfOneKey) {
    constexpr int kIds = 100'000;
    int64_t total = 0;
    KnownIds ids(total);
    ids.follow("a");
    ids.add_page("a", {});
    int new_ones = 0;
    for (int i = 0; i < kIds; ++i) {
        new_ones += ids.add("a", std::to_string(i));
    }
    EXPECT_GT(new_ones, kIds - 20);  // two ids can have one hash
    EXPECT_EQ(total, new_ones);
    for (int i = 0; i < kIds; ++i) {
        ASSERT_FALSE(ids.add("a", std::to_string(i))) << i;
    }
}

}  // namespace motet::durable
