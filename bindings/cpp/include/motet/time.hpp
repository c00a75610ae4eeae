// Time: converts times of std::chrono to MessagePack: a time_point to a timestamp, and a duration to nanoseconds.
// Internal: programs do not need this header.
//
// Nothing is rounded. A value that does not fit is a TypeMismatch.
#pragma once

#include <motet/mismatch.hpp>
#include <motet/packer.hpp>

#include <chrono>
#include <cstdint>
#include <string_view>
#include <type_traits>

namespace motet::detail {

inline constexpr std::int8_t timestamp_extension = -1;

template <class Duration> using Moment = std::chrono::time_point<std::chrono::system_clock, Duration>;

template <class Value> inline constexpr bool is_moment = false;
template <class Duration> inline constexpr bool is_moment<Moment<Duration>> = true;

template <class Value> inline constexpr bool is_duration = false;
template <class Rep, class Period> inline constexpr bool is_duration<std::chrono::duration<Rep, Period>> = true;

template <class Duration> Duration duration_of(std::chrono::nanoseconds time) {
    const auto duration = std::chrono::duration_cast<Duration>(time);
    if (!std::chrono::treat_as_floating_point_v<typename Duration::rep> && duration != time) {
        throw TypeMismatch("the duration does not fit the unit of the field");
    }
    return duration;
}

template <class Rep, class Period>
std::chrono::nanoseconds nanoseconds_of(std::chrono::duration<Rep, Period> duration) {
    using std::chrono::nanoseconds;
    const double rough = std::chrono::duration<double, std::nano>(duration).count();
    if (!(rough > -0x1p63 && rough < 0x1p63)) {
        throw TypeMismatch("a duration has 64 bits of nanoseconds, at most 292 years");
    }
    if constexpr (std::chrono::treat_as_floating_point_v<Rep>) {
        return std::chrono::round<nanoseconds>(duration);
    } else {
        const auto time = std::chrono::duration_cast<nanoseconds>(duration);
        if (time != duration) {
            throw TypeMismatch("a duration is a whole number of nanoseconds");
        }
        return time;
    }
}

// Seconds since 1970, and the nanoseconds after them.
struct Timestamp {
    std::int64_t seconds = 0;
    std::uint32_t nanoseconds = 0;
    bool operator==(const Timestamp &) const = default;
};

template <class Duration> Timestamp timestamp_of(Moment<Duration> moment) {
    constexpr std::chrono::seconds second(1);
    const Duration time = moment.time_since_epoch();
    auto seconds = std::chrono::duration_cast<std::chrono::seconds>(time);
    auto rest = time % second;
    if (rest < rest.zero()) {
        rest += second;
        seconds -= second;
    }
    return {seconds.count(), static_cast<std::uint32_t>(nanoseconds_of(rest).count())};
}

template <class Duration> Moment<Duration> moment_of(Timestamp time) {
    using Rough = std::chrono::duration<double, typename Duration::period>;
    const std::chrono::seconds seconds(time.seconds);
    const double limit = static_cast<double>(Duration::max().count()) - Rough(std::chrono::seconds(1)).count();
    if (!(Rough(seconds).count() < limit && Rough(seconds).count() > -limit)) {
        throw TypeMismatch("the time is beyond the range of the field");
    }
    const Moment<Duration> moment(std::chrono::duration_cast<Duration>(seconds) +
                                  std::chrono::duration_cast<Duration>(std::chrono::nanoseconds(time.nanoseconds)));
    if (timestamp_of(moment) != time) {
        throw TypeMismatch("the time is more exact than the unit of the field");
    }
    return moment;
}

// Writes the extension in its shortest form of 4, 8 or 12 bytes.
inline void pack_timestamp(Packer &packer, Timestamp time) {
    const auto seconds = static_cast<std::uint64_t>(time.seconds);
    if (seconds >> 34 != 0) {
        packer.extension(12, timestamp_extension);
        packer.raw(time.nanoseconds, 4);
        packer.raw(seconds, 8);
    } else {
        const int size = time.nanoseconds != 0 || seconds >> 32 != 0 ? 8 : 4;
        packer.extension(size, timestamp_extension);
        packer.raw(std::uint64_t{time.nanoseconds} << 34 | seconds, size);
    }
}

inline Timestamp read_timestamp(std::string_view body) {
    const auto take = [&](std::size_t from, std::size_t size) {
        std::uint64_t number = 0;
        for (char byte : body.substr(from, size)) {
            number = number << 8 | static_cast<unsigned char>(byte);
        }
        return number;
    };
    Timestamp time;
    if (body.size() == 8) {
        const std::uint64_t both = take(0, 8);
        time = {static_cast<std::int64_t>(both & 0x3ffffffff), static_cast<std::uint32_t>(both >> 34)};
    } else if (body.size() == 12) {
        time = {static_cast<std::int64_t>(take(4, 8)), static_cast<std::uint32_t>(take(0, 4))};
    } else {
        time.seconds = static_cast<std::int64_t>(take(0, 4));
    }
    if ((body.size() != 4 && body.size() != 8 && body.size() != 12) || time.nanoseconds > 999'999'999) {
        throw TypeMismatch("the timestamp is not valid");
    }
    return time;
}

}  // namespace motet::detail
