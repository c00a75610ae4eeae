#include "core/durable/step/residents.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <vector>

namespace motet::durable {

TEST(Residents, KeepsTheRecentlyUsedEntitiesThatFit) {
    constexpr size_t kState = 8'320, kFit = 1000;
    Residents residents(kFit * (kState + 1700));
    std::vector<Residents::Mark> marks(10 * kFit);
    for (size_t next = 1; next < marks.size(); ++next) {
        residents.use(marks[0], kState);
        residents.use(marks[next], kState);
        for (size_t at = 0, end = residents.take_news() ? next : 0; at < end; ++at) {
            if (residents.is_surplus(marks[at])) {
                ASSERT_TRUE(at > 0 && next - at > kFit * 9 / 10) << at << " of " << next;
                residents.remove(marks[at]);
            }
        }
    }
    EXPECT_LT(std::ranges::count_if(marks, [](const Residents::Mark &mark) { return mark.generation != 0; }),
              kFit * 21 / 20);
}

TEST(Residents, AGrowingStateDisplacesOthersButNotItself) {
    Residents residents(1 << 20);
    Residents::Mark small, large;
    residents.use(small, 100 << 10);
    residents.use(large, 10);
    EXPECT_FALSE(residents.take_news());
    residents.use(large, 2 << 20);
    EXPECT_TRUE(residents.take_news() && residents.is_surplus(small) && !residents.is_surplus(large));
    residents.review();
    EXPECT_TRUE(residents.take_news());
}

}  // namespace motet::durable
