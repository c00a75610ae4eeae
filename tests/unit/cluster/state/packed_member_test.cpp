#include "core/cluster/state/packed_member.h"

#include <gtest/gtest.h>

#include "core/base/random.h"
#include "tests/unit/cluster/fixtures.h"

namespace motet {
namespace {

// Returns members that each differ from make_member(1) in another field.
std::vector<Member> variants() {
    std::vector<Member> variants(13, make_member(1));
    variants[0].node.uid = 2;
    variants[1].node.address = address_of(2);
    variants[2].status = MemberStatus::leaving;
    variants[3].incarnation = 1;
    variants[4].up_number = 9;
    variants[5].elders = 3;
    variants[6].roles = {"frontend", "backend"};
    variants[7].version = "1.2.3";
    variants[8].observed = 1;
    variants[9].suspicions = {{2, 3, 4}, {UINT64_MAX, UINT32_MAX, kMaxSilence}};
    variants[10].data = {{"port", "8080"}};
    variants[11].data = {{"port", "8080"}, {"z", std::string("\0\xff", 2)}};
    variants[12].dead = true;
    return variants;
}

TEST(PackedMember, SurvivesRoundTripWithItsOwnDigest) {
    const PackedMember base = pack(make_member(1));
    EXPECT_EQ(base, pack(make_member(1)));
    for (const Member &member : variants()) {
        const PackedMember packed = pack(member);
        EXPECT_EQ(unpack(packed).value(), member);
        EXPECT_FALSE(packed.digest() == base.digest());
    }
}

TEST(PackedMember, AMemberSuspectsAnotherOnlyOnce) {
    Member liar = make_member(1);
    liar.suspicions = {{2, 0}, {2, 1}};
    EXPECT_EQ(unpack(pack(liar)).status().code(), Code::MALFORMED);
}

TEST(PackedMember, KeysOfDataAreTextsForEveryLanguage) {
    for (const std::string &key : {std::string(), std::string("a\0b", 3), std::string("\xff")}) {
        Member member = make_member(1);
        member.data = {{"a", ""}, {key, ""}};
        EXPECT_EQ(unpack(pack(member)).status().code(), Code::MALFORMED);
    }
}

TEST(PackedMember, DamagedMemberIsRefusedWithTheReason) {
    Random random(1);
    for (const Member &member : variants()) {
        const PackedMember whole = pack(member);
        for (size_t size = 0; size < whole.bytes.size(); ++size) {
            EXPECT_EQ(unpack({whole.uid, whole.bytes.substr(0, size)}).status().code(), Code::MALFORMED);
        }
        EXPECT_EQ(unpack({0, whole.bytes}).status().message(), "a member is malformed: uid is 0");
        EXPECT_EQ(unpack({whole.uid, whole.bytes + '\0'}).status().code(), Code::MALFORMED);
        for (int i = 0; i < 1000; ++i) {
            PackedMember changed = whole;
            changed.bytes[random.below(changed.bytes.size())] = static_cast<char>(random.next());
            const Result<Member> read = unpack(changed);
            EXPECT_TRUE(read.ok() ? unpack(pack(read.value())).ok() : !read.status().message().empty());
        }
    }
}

TEST(PackedMember, KeepsItsOptionalFields) {
    for (const uint64_t successor : {uint64_t{0}, uint64_t{7}, kNoSuccessor}) {
        Member member = make_member(1, MemberStatus::down);
        member.successor = successor;
        member.decision_ms += static_cast<uint32_t>(successor);
        EXPECT_EQ(unpack(pack(member)).value(), member);
    }
}

}  // namespace
}  // namespace motet
