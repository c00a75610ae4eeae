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

// It holds the max() and min() of each duration and time point, which programs use for "never".
template <class Period = std::nano> using WideDuration = std::chrono::duration<__int128_t, Period>;

template <class Duration, class Period> bool is_in_range_of(WideDuration<Period> time) {
    return time >= WideDuration<typename Duration::period>(Duration::min()) &&
           time <= WideDuration<typename Duration::period>(Duration::max());
}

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
    if constexpr (std::chrono::treat_as_floating_point_v<Rep>) {
        const double rough = std::chrono::duration<double, std::nano>(duration).count();
        if (rough > -0x1p63 && rough < 0x1p63) {
            return std::chrono::round<nanoseconds>(duration);
        }
    } else if (const WideDuration<Period> wide(duration); is_in_range_of<nanoseconds>(wide)) {
        const auto time = std::chrono::duration_cast<nanoseconds>(wide);
        if (time != wide) {
            throw TypeMismatch("a duration is a whole number of nanoseconds");
        }
        return time;
    }
    throw TypeMismatch("a duration has 64 bits of nanoseconds, at most 292 years");
}

// Seconds since 1970, and the nanoseconds after them.
struct Timestamp {
    std::int64_t seconds = 0;
    std::uint32_t nanoseconds = 0;
    bool operator==(const Timestamp &) const = default;
};

template <class Duration> Timestamp timestamp_of(Moment<Duration> moment) {
    const WideDuration<typename Duration::period> time(moment.time_since_epoch());
    const auto seconds = std::chrono::floor<WideDuration<std::ratio<1>>>(time);
    if (!is_in_range_of<std::chrono::seconds>(seconds)) {
        throw TypeMismatch("a time has 64 bits of seconds");
    }
    return {static_cast<std::int64_t>(seconds.count()),
            static_cast<std::uint32_t>(nanoseconds_of(time - seconds).count())};
}

template <class Duration> Moment<Duration> moment_of(Timestamp time) {
    const WideDuration<> wide = WideDuration<std::ratio<1>>(time.seconds) + WideDuration<>(time.nanoseconds);
    if (!is_in_range_of<Duration>(wide)) {
        throw TypeMismatch("the time is beyond the range of the field");
    }
    const auto exact = std::chrono::duration_cast<Duration>(wide);
    if (exact != wide) {
        throw TypeMismatch("the time is more exact than the unit of the field");
    }
    return Moment<Duration>(exact);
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
