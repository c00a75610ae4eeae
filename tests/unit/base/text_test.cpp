#include "core/base/text.h"

#include <gtest/gtest.h>

namespace motet {
namespace {

TEST(Text, EscapesUnprintableBytes) {
    EXPECT_EQ(printable("a plain text, with \"quotes\" and \\"), "a plain text, with \"quotes\" and \\");
    EXPECT_EQ(printable("two\nlines\r\n\tand"), "two\\nlines\\r\\n\\tand");
    EXPECT_EQ(printable("\x1b[31mred\x7f"), "\\x1b[31mred\\x7f");
    EXPECT_EQ(printable(std::string_view("\0", 1)), "\\x00");
    EXPECT_EQ(printable("Gr\xc3\xbc\xc3\x9f\x65 \xe2\x82\xac \xf0\x9f\x8e\xb5"),
              "Gr\xc3\xbc\xc3\x9f\x65 \xe2\x82\xac \xf0\x9f\x8e\xb5");
    EXPECT_EQ(printable("\xc2\x9b\xe2\x80\xa8\xe2\x80\xae"), "\\x9b\\u2028\\u202e") << "codes beyond ASCII";
    EXPECT_EQ(printable("\xff\xc3"), "\\xff\\xc3") << "no UTF-8";
}

TEST(Text, LeavesOutTheSecretsOfUrls) {
    EXPECT_EQ(without_secrets("at http://shop:sesame@host:1/v1/traces (it is away)"),
              "at http://host:1/v1/traces (it is away)");
    EXPECT_EQ(without_secrets("\"https://token@[::1]:2/p\", http://a:b@c"), "\"https://[::1]:2/p\", http://c");
    EXPECT_EQ(without_secrets("endpoint=htp://a:b@c"), "endpoint=htp://c") << "a slip";
    EXPECT_EQ(without_secrets("https://host/p?key=sesame#x"), "https://host/p?...");
    EXPECT_EQ(without_secrets("url postgresql://a:se/sa me@c/d"), "url postgresql://...");
    EXPECT_EQ(without_secrets("http://host/a@b"), "http://host/a@b") << "a path";
    for (const char *text : {"", "no URL", "motet.tcp://System@host:1/user/a", "http://", "http://host"}) {
        EXPECT_EQ(without_secrets(text), text);
    }
}

TEST(Text, IsTakenApart) {
    EXPECT_EQ(joined(split_at(",a,,b,", ','), "|"), "|a||b|");
    EXPECT_EQ(joined(split_lines("a\n\nb\n"), "|"), "a||b");
    EXPECT_TRUE(split_at("", ',').empty());
    EXPECT_EQ(beginning("a\xc3\xbc", 2), "a");
    EXPECT_EQ(whole_number<uint8_t>("fF", 16), 255);
    EXPECT_EQ(bytes_of_hex("00Ff"), std::string("\0\xff", 2));
    EXPECT_EQ(bytes_of_hex(""), "");
    for (const char *wrong : {"0", "0g", "123", "+1", " 1"}) {
        EXPECT_FALSE(bytes_of_hex(wrong)) << wrong;
    }
    for (const char *wrong : {"", "256", "-1", "+1", "1 "}) {
        EXPECT_FALSE(whole_number<uint8_t>(wrong)) << wrong;
    }
}

}  // namespace
}  // namespace motet
