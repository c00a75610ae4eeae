#include "core/sharding/placement/share.h"

#include <gtest/gtest.h>

#include "tests/unit/sharding/placement/fixtures.h"
#include "tests/unit/sharding/placement/share_request.h"

namespace motet {
namespace {

TEST(Share, PreferencesAreNumbersAndRanges) {
    Share share;
    ASSERT_TRUE(share.set_preferred(" 0-9, 17 ,20 - 21, ").ok());
    EXPECT_EQ(share.preferred, (std::vector<Share::Range>{{0, 9}, {17, 17}, {20, 21}}));
    EXPECT_TRUE(share.prefers(0) && share.prefers(9) && !share.prefers(10));
    EXPECT_TRUE(share.check(22).ok());
    EXPECT_EQ(share.check(21).message(), "partitions.preferred: there is no partition 21; use 0 to 20");
    ASSERT_TRUE(share.set_preferred("").ok());
    EXPECT_EQ(share, Share());
}

TEST(Share, ConsecutiveNumbersAreOneRange) {
    std::string numbers = "0";
    for (int number = 1; number < 10'000; ++number) {
        numbers += "," + std::to_string(number);
    }
    Share share;
    ASSERT_TRUE(share.set_preferred(numbers).ok());
    EXPECT_TRUE((share.preferred == std::vector<Share::Range>{{0, 9999}}));
}

TEST(Share, WrongPreferencesChangeNothing) {
    std::string too_many = "1";
    for (size_t i = 0; i < Share::kMaxRanges; ++i) {
        too_many += ",1";
    }
    for (const char *text : {"a", "1,,", ",1", "1 2", "-1", "1-", "2-1", "1-2-3", "65536", too_many.c_str()}) {
        Share share;
        EXPECT_EQ(share.set_preferred(text).code(), Code::BAD_VALUE) << text;
        EXPECT_EQ(share, Share()) << text;
    }
}

TEST(Share, RequestIsChecked) {
    const auto request = [](int64_t weight, const std::string &preferred) {
        return Share::from_request(share_request(weight, preferred), 10);
    };
    EXPECT_EQ(request(0, "9").value(), (Share{0, {{9, 9}}}));
    EXPECT_EQ(request(-1, "").status().message(), "partitions.weight: -1 is not allowed; use 0 to 10000");
    EXPECT_EQ(request(10'001, "").status().code(), Code::BAD_VALUE);
    EXPECT_EQ(request(1, "10").status().code(), Code::BAD_VALUE);
    EXPECT_EQ(request(1, "x").status().code(), Code::BAD_VALUE);
    EXPECT_EQ(Share::from_request({}, 10).status().code(), Code::MALFORMED);
}

TEST(Share, EachPathHasItsOwnAndTheDefaultTakesNoSpace) {
    const Share large{0x0506, {{0x0708, 0x090a}}};
    Member member = make_member(1);
    std::string &value = member.data[kSharesKey];
    ASSERT_TRUE(large.write_to(value, 0xf1020304).ok());
    EXPECT_EQ(value, std::string("\xf1\x02\x03\x04\x05\x06\x00\x01\x07\x08\x09\x0a", 12));
    ASSERT_TRUE(Share{0}.write_to(value, 7).ok());
    EXPECT_EQ(Share::of(member, 0xf1020304), large);
    EXPECT_EQ(Share::of(member, 7), Share{0});
    EXPECT_EQ(Share::of(member, 8), Share());
    ASSERT_TRUE(Share().write_to(value, 7).ok() && Share().write_to(value, 0xf1020304).ok());
    EXPECT_EQ(value, "");
}

TEST(Share, IncompleteRecordOfAnotherNodeIsIgnored) {
    Member member = make_member(1);
    std::string &value = member.data[kSharesKey];
    ASSERT_TRUE((Share{5, {{1, 2}, {3, 4}}}.write_to(value, 7).ok()));
    while (!value.empty()) {
        value.pop_back();
        EXPECT_EQ(Share::of(member, 7), Share());
    }
}

TEST(Share, AllPathsCanHaveAWeightButRangesAreLimited) {
    std::string value;
    for (uint32_t path = 0; path < kMaxPaths; ++path) {
        ASSERT_TRUE(Share{1}.write_to(value, path).ok());
    }
    const Share many{1, std::vector<Share::Range>(Share::kMaxRanges)};
    EXPECT_EQ(many.write_to(value, 0).code(), Code::TOO_LARGE);
}

}  // namespace
}  // namespace motet
