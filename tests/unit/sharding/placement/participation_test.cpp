#include "core/sharding/placement/participation.h"

#include <gtest/gtest.h>

#include "tests/unit/sharding/placement/fixtures.h"

namespace motet {
namespace {

const Participation kCounter = Participation::in("/user/counter", 3);

Member with_counter(Member member) {
    return participating(participating(std::move(member), Participation::in("/user/other", 3)), kCounter);
}

uint64_t oldest(std::initializer_list<Member> members, std::string_view role = {}) {
    const State state = state_of(1, members);
    const Member *member = kCounter.oldest_candidate(state, role);
    return member ? member->uid() : 0;
}

TEST(Participation, OldestMemberThatIsUpComesFirst) {
    Member two = with_counter(make_member(2));
    const Member three = with_counter(make_member(3));
    EXPECT_EQ(oldest({with_counter(make_member(4)), two, three}), 2u);
    two.status = MemberStatus::leaving;
    EXPECT_EQ(oldest({with_counter(make_member(1, MemberStatus::joining)), two, three}), 3u);
    two.status = MemberStatus::preparing_for_shutdown;
    EXPECT_EQ(oldest({two, three}), 2u);
    EXPECT_EQ(oldest({with_counter(make_member(1, MemberStatus::weakly_up))}), 0u);
}

TEST(Participation, OnlyParticipantsWithTheRoleAreCandidates) {
    Member two = make_member(2);
    Member three = with_counter(make_member(3));
    two.roles = three.roles = {"backend"};
    EXPECT_EQ(oldest({with_counter(make_member(1)), two, three}, "backend"), 3u);
    EXPECT_EQ(oldest({make_member(1), two, three}), 3u);
    EXPECT_EQ(oldest({with_counter(make_member(1)), two, three}, "frontend"), 0u);
}

TEST(Participation, EndedMemberStaysCandidateWithoutALayout) {
    const Member ended = participating(with_counter(make_member(1)), {kCounter.path, Participation::kEnded});
    const Member other_layout = participating(make_member(2), {kCounter.path, 5});
    EXPECT_TRUE(kCounter.is_candidate(ended, {}));
    EXPECT_FALSE(kCounter.is_candidate(other_layout, {}));
    const State state = state_of(1, {ended, other_layout, with_counter(make_member(3))});
    EXPECT_EQ(kCounter.oldest_participant(state)->uid(), 2u);
}

TEST(Participation, RecordIsPathAndLayoutInBigEndian) {
    std::string value;
    ASSERT_TRUE((Participation{0x01020304, 0xf5060708}.write_to(value).ok()));
    EXPECT_EQ(value, "\x01\x02\x03\x04\xf5\x06\x07\x08");
}

TEST(Participation, PathsAreLimitedButCanStillChange) {
    Member member = make_member(1);
    for (uint32_t path = 0; path < kMaxRecords; ++path) {
        member = participating(member, {path, 3});
    }
    EXPECT_TRUE(check_limits(member.data).ok());
    EXPECT_EQ((Participation{kMaxRecords, 3}.write_to(member.data[kPathsKey]).code()), Code::TOO_LARGE);
    const Participation last{kMaxPaths - 1, 5};
    EXPECT_EQ(last.layout_at(participating(member, last)), 5u);
}

TEST(Participation, IncompleteRecordOfAnotherNodeIsIgnored) {
    Member member = with_counter(make_member(1));
    for (std::string &value = member.data[kPathsKey]; !value.empty();) {
        value.pop_back();
        EXPECT_EQ(kCounter.layout_at(member), std::nullopt);
    }
}

}  // namespace
}  // namespace motet
