#include "core/cluster/table/link_check.h"

#include <gtest/gtest.h>

namespace motet {
namespace {

std::vector<MemberRow> rows_up_to(uint64_t last) {
    std::vector<MemberRow> rows(last);
    for (uint64_t uid = 1; uid <= last; ++uid) {
        rows[uid - 1].uid = uid;
    }
    return rows;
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
