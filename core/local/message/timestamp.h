// Converts points in time between MessagePack (extension -1) and RFC 3339.
// Knows: both formats. Must never know: clocks.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace motet {

constexpr int8_t kTimestampExtension = -1;

struct Timestamp {
    int64_t seconds = 0;  // since 1970, without leap seconds
    uint32_t nanoseconds = 0;
    bool operator==(const Timestamp &) const = default;
};

// Convert the body of the extension, which has 4, 8 or 12 bytes.
std::optional<Timestamp> read_timestamp(std::string_view body);
std::string write_timestamp(Timestamp time);

// Convert "2026-01-02T03:04:05.000006Z". Return nullopt outside the years 0 to 9999, and for a text that is not RFC
// 3339.
std::optional<std::string> timestamp_text(Timestamp time);
std::optional<Timestamp> parse_timestamp(std::string_view text);

}  // namespace motet
