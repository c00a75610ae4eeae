#include "core/cluster/state/member.h"

#include <gtest/gtest.h>

#include "core/base/random.h"
#include "tests/unit/cluster/fixtures.h"

namespace motet {
namespace {

Member random_version(Random &random) {
    Member member = make_member(1, static_cast<MemberStatus>(random.below(7)));
    member.incarnation = static_cast<uint32_t>(random.below(3));
    member.up_number = static_cast<uint32_t>(random.below(3));
    member.observed = static_cast<uint32_t>(random.below(4));
    // A number of observations always stands for the same suspicions: only the node itself increases it.
    for (uint32_t i = 0; i < member.observed && !member.gone(); ++i) {
        member.suspicions.push_back({10 + i, member.observed});
    }
    if (!member.gone()) {  // its requests to join can have different data of the same number
        member.data["load"] = std::to_string(random.below(3));
    }
    return member;
}

TEST(Member, MergeIsCommutativeAssociativeAndIdempotent) {
    Random random(1);
    for (int i = 0; i < 5000; ++i) {
        const Member a = random_version(random), b = random_version(random), c = random_version(random);
        EXPECT_EQ(merge(a, b), merge(b, a));
        EXPECT_EQ(merge(a, merge(b, c)), merge(merge(a, b), c));
        EXPECT_EQ(merge(a, a), a);
        EXPECT_EQ(merge(a, merge(a, b)), merge(a, b));
    }
}

TEST(Member, MergeKeepsTheLaterStatusAndTheEarlierAge) {
    Member up = make_member(1);
    Member leaving = make_member(1, MemberStatus::leaving);
    leaving.up_number = 7;
    EXPECT_EQ(merge(up, leaving).status, MemberStatus::leaving);
    EXPECT_EQ(merge(up, leaving).up_number, 1u);
}

TEST(Member, ADownedMemberSuspectsNoOther) {
    EXPECT_TRUE(merge(suspecting(make_member(1), {2}), make_member(1, MemberStatus::down)).suspicions.empty());
}

TEST(Member, StatusesHaveNames) {
    EXPECT_STREQ(status_name(MemberStatus::weakly_up), "weakly-up");
    EXPECT_EQ(status_of("exiting"), MemberStatus::exiting);
    EXPECT_EQ(status_of("asleep"), std::nullopt);
}

}  // namespace
}  // namespace motet
