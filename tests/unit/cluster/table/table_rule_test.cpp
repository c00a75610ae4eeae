// What the search of tests/sim/table_search.h leaves out: proofs of a death.
#include "core/cluster/table/table_rule.h"

#include <gtest/gtest.h>

namespace motet {
namespace {

constexpr TableTimes kTimes{.lease = 3 * kSecond, .margin = kSecond / 2, .wait = 4 * kSecond};

TEST(TableRule, TheMarginCountsFromTheNewsOfADeath) {
    for (const bool is_from_table : {false, true}) {
        TableRule rule(1, "", kTimes);
        TableContent table{.era = "1", .settled = true};
        for (const uint64_t uid : {1u, 2u}) {
            table.rows.push_back({.uid = uid, .since = uid, .beat = 1, .wait = kTimes.wait});
        }
        TableRule::Findings findings;
        constexpr Nanos kNews = 2 * kSecond;  // the other node has not renewed since 0, but still has its lease
        Nanos now = 0;
        for (; rule.begin(now, findings).remove.empty(); now = std::max(now + 1, rule.next_round())) {
            table.rows[1].dead = is_from_table && now >= kNews;
            rule.succeeded(now, table);
            findings.dead = {!is_from_table && rule.next_round() >= kNews ? uint64_t{2} : 0};
        }
        EXPECT_EQ(now, kNews + kTimes.margin);
    }
}

}  // namespace
}  // namespace motet
