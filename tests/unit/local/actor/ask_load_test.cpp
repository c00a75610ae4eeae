// What a sender concludes from the ends of its asks. The tests of the Python binding have whole clusters.
#include "core/local/actor/ask/ask_load.h"

#include <gtest/gtest.h>

namespace motet::ask_load_test {

static void finish(AskLoad &load, CallOutcome outcome, Nanos begun, Nanos ended) {
    load.begin(begun);
    load.end(outcome, ended);
}

TEST(AskLoadTest, ReceiverThatKeepsFailingComesLastForAsLongAsItHasFailed) {
    const auto load = make_counted<AskLoad>();
    for (const Nanos second : {1, 2, 3}) {
        EXPECT_TRUE(load->busyness(second * kSecond).is_idle());
        finish(*load, CallOutcome::failure, second * kSecond, second * kSecond);
    }
    EXPECT_TRUE(Busyness{.work = 1000}.is_below(load->busyness(5 * kSecond - 1)));
    EXPECT_TRUE(load->busyness(5 * kSecond).is_idle());
    finish(*load, CallOutcome::failure, 5 * kSecond, 5 * kSecond);
    EXPECT_FALSE(load->busyness(8 * kSecond).is_idle());
    finish(*load, CallOutcome::success, 8 * kSecond, 8 * kSecond);
    EXPECT_TRUE(load->busyness(8 * kSecond).is_idle());
}

TEST(AskLoadTest, ErrorsThatBlameTheRequestDoNotCount) {
    const auto load = make_counted<AskLoad>();
    for (int i = 0; i < 10; ++i) {
        finish(*load, outcome_of(i % 2 == 0 ? Code::INVALID : Code::CANCELED), kSecond, kSecond);
    }
    EXPECT_TRUE(load->busyness(kSecond).is_idle());
}

TEST(AskLoadTest, PaceCountsOnlyIfItDiffersMuch) {
    const Busyness fast{.work = 3, .pace = 100 * kMillisecond};
    EXPECT_TRUE((Busyness{.work = 2, .pace = 200 * kMillisecond}.is_below(fast)));
    const auto hung = make_counted<AskLoad>();
    hung->begin(kSecond);
    EXPECT_TRUE(hung->busyness(kSecond).is_below(fast));
    EXPECT_TRUE(fast.is_below(hung->busyness(2 * kSecond)));
}

}  // namespace motet::ask_load_test
