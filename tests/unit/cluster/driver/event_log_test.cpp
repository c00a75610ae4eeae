#include "core/cluster/driver/event_log.h"

#include <gtest/gtest.h>

#include "core/cluster/driver/available_members.h"
#include "tests/unit/cluster/fixtures.h"

namespace motet {
namespace {

TEST(EventLog, LineNamesTheObserversOfAnUnreachableMember) {
    EventLog log;
    const State state = state_of(1, {make_member(1), suspecting(make_member(2), {3}), make_member(3)});
    const std::optional<WriteLog> line =
        log.line_for({ClusterEvent::Kind::member_unreachable, make_member(3)}, state, 0);
    ASSERT_TRUE(line);
    EXPECT_EQ(line->level, LogLevel::warning);
    EXPECT_EQ(line->text, address_of(3).text() + " cannot be reached for " + address_of(2).text());
}

TEST(EventLog, InfoLinesDoNotUseUpTheLimitOfWarnings) {
    EventLog log;
    const State state = state_of(1, {make_member(1)});
    size_t lines = 0;
    for (uint64_t number = 2; number < 500; ++number) {
        lines += log.line_for({ClusterEvent::Kind::member_up, make_member(number)}, state, 0) ? 1 : 0;
    }
    EXPECT_GT(lines, 0u);
    EXPECT_LT(lines, 50u);
    EXPECT_TRUE(log.line_for({ClusterEvent::Kind::member_downed, make_member(2)}, state, 0));
}

TEST(EventLog, OlderMembersHideNoChange) {
    EventLog log;
    const State state = state_of(500, {make_member(500)});
    for (uint64_t number = 1; number < 500; ++number) {
        (void)log.line_for({ClusterEvent::Kind::member_up, make_member(number)}, state, 0);
    }
    EXPECT_TRUE(log.line_for({ClusterEvent::Kind::member_up, make_member(500)}, state, 0));
    for (uint64_t number = 501; number < 700; ++number) {  // a rolling restart
        const Nanos now = static_cast<Nanos>(number - 501) * kSecond;
        EXPECT_TRUE(log.line_for({ClusterEvent::Kind::member_up, make_member(number)}, state, now));
    }
}

TEST(AvailableMembers, AreUpAndReachable) {
    AvailableMembers available;
    const Member two = make_member(2);
    EXPECT_FALSE(available.update({ClusterEvent::Kind::member_joined, make_member(2, MemberStatus::joining)}));
    EXPECT_TRUE(available.update({ClusterEvent::Kind::member_up, two}));
    EXPECT_EQ(available.nodes().count(two.node), 1u);
    EXPECT_TRUE(available.update({ClusterEvent::Kind::member_unreachable, two}));
    EXPECT_TRUE(available.nodes().empty());
    EXPECT_TRUE(available.update({ClusterEvent::Kind::member_reachable, two}));
    EXPECT_TRUE(available.update({ClusterEvent::Kind::shutting_down}));
    EXPECT_TRUE(available.nodes().empty());
}

}  // namespace
}  // namespace motet
