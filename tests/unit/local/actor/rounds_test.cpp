#include "core/local/actor/lifecycle/rounds.h"

#include <gtest/gtest.h>

#include <numeric>

namespace motet {
namespace rounds_test {

// Returns how many rounds are admitted if each takes this time, and finds these actors among those from 0 to 999.
int count_rounds(Rounds &rounds, Nanos each, Rounds::Actors (*busy)(uint64_t round)) {
    Rounds::Actors known(1000);
    std::iota(known.begin(), known.end(), 0);
    rounds.set_known(known);
    int count = 0;
    while (rounds.admit(count * each, busy(static_cast<uint64_t>(count)), 0)) {
        ++count;
    }
    return count;
}

int count_rounds(Nanos each, Rounds::Actors (*busy)(uint64_t round)) {
    Rounds rounds;
    return count_rounds(rounds, each, busy);
}

Rounds::Actors always_the_same(uint64_t) { return {7}; }

TEST(RoundsTest, MessagesThatMoveOnGetAllRoundsBesideAnActorThatIsAlwaysBusy) {
    EXPECT_EQ(count_rounds(kSecond, [](uint64_t round) { return Rounds::Actors{999, round}; }), 128);
}

TEST(RoundsTest, ACircleEndsAfterEightRepetitions) {
    EXPECT_EQ(count_rounds(kMillisecond, always_the_same), 8);
    EXPECT_EQ(count_rounds(kMillisecond, [](uint64_t round) { return Rounds::Actors{round % 3}; }), 10);
}

TEST(RoundsTest, NewActorsDoNotCountAsProgress) {
    EXPECT_EQ(count_rounds(kMillisecond, [](uint64_t round) { return Rounds::Actors{7, 1000 + round}; }), 8);
}

TEST(RoundsTest, ASharedMailboxThatIsKeptFullGetsARoundForEachMessageThatItHad) {
    Rounds rounds;
    rounds.set_known({7});
    int count = 0;
    while (rounds.admit(count * kMillisecond, {7}, 500)) {
        ++count;
    }
    EXPECT_EQ(count, 500 + 7);
}

TEST(RoundsTest, ASlowActorRepeatsForTenSecondsAndNotAgainInALaterPhase) {
    Rounds first;
    EXPECT_EQ(count_rounds(first, 4 * kSecond, always_the_same), 3);
    Rounds later(first.restless());
    EXPECT_EQ(count_rounds(later, 4 * kSecond, always_the_same), 1);
    EXPECT_EQ(count_rounds(20 * kSecond, always_the_same), 2);
}

}  // namespace rounds_test
}  // namespace motet
