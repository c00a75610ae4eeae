#include "core/local/message/timestamp.h"

#include <gtest/gtest.h>

namespace motet {
namespace {

TEST(Timestamp, TextAndBytesSurvive) {
    const struct {
        Timestamp time;
        const char *text;
        size_t size;
    } kTimes[] = {
        {{0, 0}, "1970-01-01T00:00:00Z", 4},
        {{-1, 500'000'000}, "1969-12-31T23:59:59.5Z", 12},
        {{951'782'400, 1}, "2000-02-29T00:00:00.000000001Z", 8},
        {{int64_t{1} << 32, 0}, "2106-02-07T06:28:16Z", 8},
        {{253'402'300'799, 999'999'999}, "9999-12-31T23:59:59.999999999Z", 12},
        {{-62'167'219'200, 0}, "0000-01-01T00:00:00Z", 12},
    };
    for (const auto &[time, text, size] : kTimes) {
        EXPECT_EQ(timestamp_text(time), text);
        EXPECT_EQ(parse_timestamp(text), time) << text;
        EXPECT_EQ(write_timestamp(time).size(), size) << text;
        EXPECT_EQ(read_timestamp(write_timestamp(time)), time) << text;
    }
    EXPECT_EQ(timestamp_text({253'402'300'800, 0}), std::nullopt);
}

TEST(Timestamp, OffsetsAreSubtracted) {
    EXPECT_EQ(parse_timestamp("1970-01-01T02:30:00+02:30"), Timestamp{});
    EXPECT_EQ(parse_timestamp("1969-12-31T19:00:00-05:00"), Timestamp{});
}

TEST(Timestamp, OtherTextIsRefused) {
    for (const char *text :
         {"", "2026-01-02", "2026-01-02T03:04:05", "2026-02-30T00:00:00Z", "2026-01-02T24:00:00Z",
          "2026-01-02T03:04:05.Z", "2026-01-02T03:04:05.1234567890Z", "2026-01-02T03:04:05Zx",
          "2026-01-02T03:04:05+2:00", "-026-01-02T03:04:05Z", "2026-1-2T3:4:5Z", "2016-12-31T23:59:60Z",
          " 2026-01-02T03:04:05Z", "2026-01-02T03:04:05z", "2026-01-02T03:04:05+0200", "2026-01-02T03:04:05+02:60",
          "2026-01-02T03:04:05+24:00", "2026-01-02T03:04:05+02:00:00"}) {
        EXPECT_EQ(parse_timestamp(text), std::nullopt) << text;
    }
    EXPECT_EQ(parse_timestamp({"2026-01-02T03:04:05Z\0Z", 22}), std::nullopt);
}

}  // namespace
}  // namespace motet
