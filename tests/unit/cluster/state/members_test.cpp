#include "core/cluster/state/members.h"

#include <gtest/gtest.h>

#include <map>

#include "core/base/random.h"
#include "tests/unit/cluster/fixtures.h"

namespace motet {
namespace {

// Uses random uids, as in reality. Also uses small uids, for which the search starts far from their position.
TEST(Members, AreFoundAsInAMap) {
    Random random(1);
    for (const uint64_t most : {uint64_t{50}, UINT64_MAX / 1000, UINT64_MAX}) {
        Members members;
        std::map<uint64_t, Member> map;
        for (int i = 0; i < 2000; ++i) {
            Member member = make_member(random.below(100));
            member.node.uid = random.below(most) + 1;
            if (i % 3 != 2) {
                put(members, member);
                map[member.uid()] = member;
            } else if (const auto next = map.lower_bound(member.uid()); next != map.end()) {
                members.erase(next->first);
                map.erase(next);
            }
            EXPECT_EQ(members.contains(member.uid()), map.count(member.uid()) != 0);
        }
        ASSERT_EQ(members.size(), map.size());
        EXPECT_TRUE(std::is_sorted(members.uids().begin(), members.uids().end()));
        for (const auto &[uid, member] : map) {
            ASSERT_EQ(*members.find(uid), member);
        }
    }
}

TEST(MemberVersions, EqualKnowledgeIsShared) {
    MemberVersions versions;
    const MemberRef written = versions.write(make_member(1));
    EXPECT_EQ(versions.write(make_member(1)), written);
    EXPECT_EQ(versions.read(pack(make_member(1))).value(), written);
    EXPECT_NE(versions.write(make_member(1, MemberStatus::leaving)), written);
    EXPECT_EQ(written->digest, written->packed.digest());
    EXPECT_EQ(versions.read({1, "nothing"}).status().code(), Code::MALFORMED);
}

TEST(MemberVersions, KeepTheUsedAndFewOthers) {
    MemberVersions versions;
    const MemberRef used = versions.write(make_member(1));
    const std::weak_ptr<const MemberVersion> unused = versions.write(make_member(2));
    EXPECT_FALSE(unused.expired());
    for (uint64_t number = 3; number < 3000; ++number) {
        EXPECT_EQ(versions.write(make_member(number))->uid(), number);
    }
    EXPECT_TRUE(unused.expired());
    EXPECT_EQ(versions.write(make_member(1)), used);
}

}  // namespace
}  // namespace motet
