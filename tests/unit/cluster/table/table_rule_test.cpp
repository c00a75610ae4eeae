// What the search of tests/sim/table_search.h leaves out: proofs of a death, and the pings between nodes.
#include "core/cluster/table/table_rule.h"

#include <gtest/gtest.h>

#include "core/cluster/table/link_check.h"

namespace motet {
namespace {

constexpr TableTimes kTimes{.lease = 3 * kSecond, .margin = kSecond / 2, .wait = 4 * kSecond};

std::vector<MemberRow> rows_up_to(uint64_t last) {
    std::vector<MemberRow> rows(last);
    for (uint64_t uid = 1; uid <= last; ++uid) {
        rows[uid - 1].uid = rows[uid - 1].since = rows[uid - 1].beat = uid;
        rows[uid - 1].wait = kTimes.wait;
    }
    return rows;
}

TEST(TableRule, TheMarginCountsFromTheNewsOfADeath) {
    for (const bool is_from_table : {false, true}) {
        TableRule rule(1, "", kTimes);
        TableContent table{.era = "1", .settled = true, .rows = rows_up_to(2)};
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

TEST(LinkCheck, AnUnansweredPingMakesItTryEachQuietLinkOnce) {
    LinkCheck links(1, kSecond, 3 * kSecond);
    links.follow(0, rows_up_to(101));
    const auto all_others_answer = [&](Nanos now) {
        for (uint64_t uid = 3; uid <= 101; ++uid) {
            links.heard(now, uid);
        }
    };
    links.heard(0, 2);
    all_others_answer(9 * kSecond);
    EXPECT_EQ(links.due(9 * kSecond).size(), 0u);
    EXPECT_EQ(links.due(10 * kSecond), std::vector<uint64_t>{2});
    EXPECT_EQ(links.due(11 * kSecond).size(), 100u);
    all_others_answer(11 * kSecond);
    EXPECT_EQ(links.due(12 * kSecond), std::vector<uint64_t>{2});
    EXPECT_EQ(links.due(13 * kSecond), std::vector<uint64_t>{2});
    EXPECT_EQ(links.unreachable(13 * kSecond), std::vector<uint64_t>{2});
}

TEST(LinkCheck, TheFirstAnswerMayTakeLongerInALargeCluster) {
    for (const auto &[others, patience] : {std::pair(10u, 3 * kSecond), std::pair(100u, 30 * kSecond)}) {
        LinkCheck links(1, kSecond, 3 * kSecond);
        links.follow(0, rows_up_to(others + 1));
        constexpr Nanos kPinged = 10 * kSecond;
        EXPECT_EQ(links.due(kPinged).size(), others);
        EXPECT_EQ(links.unreachable(kPinged + patience - 1).size(), 0u);
        EXPECT_EQ(links.unreachable(kPinged + patience).size(), others);
    }
}

}  // namespace
}  // namespace motet
