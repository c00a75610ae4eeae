#include "core/local/message/timestamp.h"

#include <algorithm>
#include <chrono>

#include <cctz/time_zone.h>

namespace motet {

namespace {

constexpr uint32_t kNanoseconds = 1'000'000'000;  // in a second

// Nanoseconds in 64 bits would cover only the years 1677 to 2262.
using WideNanoseconds = std::chrono::duration<__int128_t, std::nano>;

uint64_t number_of(std::string_view bytes) {
    uint64_t number = 0;
    for (char byte : bytes) {
        number = number << 8 | static_cast<unsigned char>(byte);
    }
    return number;
}

void put_number(std::string &out, uint64_t number, int size) {
    for (int shift = 8 * (size - 1); shift >= 0; shift -= 8) {
        out += static_cast<char>(number >> shift);
    }
}

// cctz::parse() accepts more than Motet does: blanks, fields with fewer digits, other forms of the offset, a tenth
// digit of the fraction, and a leap second. It also stops at a NUL.
bool has_strict_form(std::string_view text) {
    constexpr std::string_view kLongest = "0000-00-00T00:00:00.000000000";
    constexpr size_t kWithoutFraction = kLongest.find('.');
    std::string form(text);
    std::ranges::replace_if(form, [](char c) { return c >= '0' && c <= '9'; }, '0');
    const size_t offset = form.ends_with('Z') ? 1 : form.ends_with("+00:00") || form.ends_with("-00:00") ? 6 : 0;
    form.resize(form.size() - offset);
    return offset > 0 && form.size() >= kWithoutFraction && kLongest.starts_with(form) && !form.ends_with('.') &&
           text.substr(kWithoutFraction - 2, 2) != "60";
}

}  // namespace

std::optional<Timestamp> read_timestamp(std::string_view body) {
    Timestamp time;
    if (body.size() == 4) {
        time.seconds = static_cast<int64_t>(number_of(body));
    } else if (body.size() == 8) {
        const uint64_t both = number_of(body);
        time = {static_cast<int64_t>(both & ((uint64_t{1} << 34) - 1)), static_cast<uint32_t>(both >> 34)};
    } else if (body.size() == 12) {
        time = {static_cast<int64_t>(number_of(body.substr(4))), static_cast<uint32_t>(number_of(body.substr(0, 4)))};
    } else {
        return std::nullopt;
    }
    return time.nanoseconds < kNanoseconds ? std::optional(time) : std::nullopt;
}

std::string write_timestamp(Timestamp time) {
    std::string body;
    const auto seconds = static_cast<uint64_t>(time.seconds);
    if (seconds >> 34 != 0) {
        put_number(body, time.nanoseconds, 4);
        put_number(body, seconds, 8);
    } else if (time.nanoseconds != 0 || seconds >> 32 != 0) {
        put_number(body, uint64_t{time.nanoseconds} << 34 | seconds, 8);
    } else {
        put_number(body, seconds, 4);
    }
    return body;
}

std::optional<std::string> timestamp_text(Timestamp time) {
    if (time.seconds < -62'167'219'200 || time.seconds > 253'402'300'799) {  // the years 0 to 9999
        return std::nullopt;
    }
    const WideNanoseconds since_1970(__int128_t{time.seconds} * kNanoseconds + time.nanoseconds);
    return cctz::format("%E4Y-%m-%dT%H:%M:%E*SZ", cctz::time_point<WideNanoseconds>(since_1970), cctz::utc_time_zone());
}

std::optional<Timestamp> parse_timestamp(std::string_view text) {
    cctz::time_point<WideNanoseconds> time;
    if (!has_strict_form(text) ||
        !cctz::parse("%E4Y-%m-%dT%H:%M:%E*S%Ez", std::string(text), cctz::utc_time_zone(), &time)) {
        return std::nullopt;
    }
    const auto second = std::chrono::floor<std::chrono::seconds>(time);
    return Timestamp{second.time_since_epoch().count(), static_cast<uint32_t>((time - second).count())};
}

}  // namespace motet
