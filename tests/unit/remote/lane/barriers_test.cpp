#include "core/remote/lane/barriers.h"

#include <algorithm>
#include <gtest/gtest.h>

namespace motet {
namespace barriers_test {

using Ids = std::vector<uint64_t>;

TEST(Barriers, PassAtOnceWithoutMessagesOfTheirActors) {
    Barriers barriers;
    barriers.add(Barriers::between(1, "/user/slow"), 1);
    barriers.add(Barriers::between(0, ""), 2);
    barriers.set(7, Barriers::between(2, "/user/fast"));
    barriers.set(8, Barriers::between(0, ""));
    EXPECT_EQ(barriers.take_passed(), (Ids{7, 8}));
    EXPECT_EQ(barriers.take_passed(), Ids{});
}

TEST(Barriers, WaitForTheSenderAndTheReceiverInAnyOrder) {
    const std::array actors = {Barriers::between(1, "/user/a"), Barriers::between(1, "/user/b"),
                               Barriers::between(2, "/user/watcher")};
    std::array<uint64_t, 3> order = {1, 2, 3};
    do {
        Barriers barriers;
        for (const uint64_t message : {1, 2, 3}) {
            barriers.add(actors[message - 1], message);
        }
        barriers.set(7, Barriers::between(1, "/user/watcher"));
        barriers.add(actors[2], 4);  // a later message does not count
        for (const uint64_t message : order) {
            EXPECT_EQ(barriers.take_passed(), Ids{});
            barriers.remove(actors[message - 1], message);
        }
        EXPECT_EQ(barriers.take_passed(), Ids{7});
    } while (std::ranges::next_permutation(order).found);
}

TEST(Barriers, PassWhenAllMessagesAreDropped) {
    Barriers barriers;
    barriers.add(Barriers::between(1, "/user/a"), 1);
    barriers.set(7, Barriers::between(1, "/user/a"));
    barriers.clear();
    barriers.set(8, Barriers::between(1, "/user/a"));
    EXPECT_EQ(barriers.take_passed(), (Ids{7, 8}));
}

}  // namespace barriers_test
}  // namespace motet
