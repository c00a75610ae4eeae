#include "core/local/message/value_check.h"

#include <gtest/gtest.h>

namespace motet {
namespace {

std::string check(const std::string &value) {
    const Status status = check_value({reinterpret_cast<const uint8_t *>(value.data()), value.size()});
    return status.ok() ? "valid" : status.message();
}

// Returns an array of many maps with one key each, and maps with many keys.
std::string long_map(size_t size, char last) {
    std::string value{'\xde', static_cast<char>(size >> 8), static_cast<char>(size)};
    for (size_t i = 1; i < size; ++i) {
        value += {'\xcd', static_cast<char>(i >> 8), static_cast<char>(i), '\x01'};
    }
    return value + last + '\x01';
}

TEST(ValueCheck, ValuesAreValid) {
    for (const std::string &value : {std::string("\xc0"),
                                     std::string("\x82\xa1"
                                                 "a\x01\xa1"
                                                 "b\x92\xa1"
                                                 "a\xa1"
                                                 "a"),
                                     std::string("\x82\x01\x01\xa1"
                                                 "1\x01"),
                                     std::string("\xd6\xff\x01\x01\x01\x01"), std::string("\xd4\x09\x01"),
                                     std::string(64, '\x91') + '\x01', long_map(300, '\xa0')}) {
        EXPECT_EQ(check(value), "valid");
    }
}

TEST(ValueCheck, ProblemIsNamedWithItsPlace) {
    const std::string invalid = "the value is not valid: ";
    EXPECT_EQ(check("\x82\xa1"
                    "a\x01\xa1"
                    "b\x92\xa1"
                    "a\x81\xa1"
                    "c\xa1\xff"),
              invalid + "b[1].c: the text is not UTF-8");
    EXPECT_EQ(check("\x81\xa1"
                    "a\x82\xa1"
                    "b\x01\xa1"
                    "b\x02"),
              invalid + "a.b: the key comes twice");
    EXPECT_EQ(check("\x82\x01\x01\xc3\x01"), invalid + "1: the key comes twice") << "true is 1 in Python";
    EXPECT_EQ(check(long_map(300, '\x07')), invalid + "7: the key comes twice");
    EXPECT_EQ(check("\x91\xd7\xff\xff\xff\xff\xff\x01\x01\x01\x01"), invalid + "[0]: the timestamp is not valid");
    EXPECT_NE(check(std::string(65, '\x91') + '\x01').find("nested deeper than 64"), std::string::npos);
    for (const char *value : {"", "\xc1", "\x92\x01", "\x01\x01"}) {
        EXPECT_EQ(check(value), "the value is not one value of MessagePack");
    }
}

}  // namespace
}  // namespace motet
