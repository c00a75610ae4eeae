// The rule of the table of members holds in all states, and fails without any one of its parts.
#include "tests/sim/table_search.h"

#include <gtest/gtest.h>

namespace motet {
namespace {

void expect_safe(const TableSearch &search) {
    const TableSearch::Outcome outcome = search.run();
    EXPECT_EQ(outcome.violation, "");
    EXPECT_GT(outcome.takeovers, 0u);
}

TEST(TableSearch, HoldsWithASlowRound) { expect_safe({.slow_rounds = 1}); }
TEST(TableSearch, HoldsWithAFailover) { expect_safe({.fails_over = true}); }
TEST(TableSearch, HoldsWithARestart) { expect_safe({.restarts = 1}); }

TEST(TableSearch, HoldsWhenANodeJoinsAgain) { expect_safe({.rejoins = 1}); }

TEST(TableSearch, FailsWithoutAPart) {
    const TableSearch searches[] = {
        {.slow_rounds = 1, .without = RulePart::lease_from_the_beginning},
        {.without = RulePart::wait_for_slow_clocks},
        {.without = RulePart::wait_for_the_margin},
        {.without = RulePart::removal_needs_the_beat},
        {.fails_over = true, .without = RulePart::removal_needs_the_era},
        {.fails_over = true, .without = RulePart::wait_in_a_new_era},
        {.fails_over = true, .without = RulePart::stop_for_a_row_that_is_back},
        {.fails_over = true, .without = RulePart::version_from_the_time_of_day},
        {.fails_over = true, .longer_lease = 2, .without = RulePart::shortest_lease},
    };
    for (const TableSearch &search : searches) {
        EXPECT_NE(search.run().violation, "") << "part " << static_cast<int>(search.without);
    }
}

}  // namespace
}  // namespace motet
