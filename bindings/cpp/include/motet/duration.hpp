// Duration: a parameter type for times.
#pragma once

#include <chrono>
#include <cstdint>
#include <limits>

namespace motet {

namespace detail {
// The default of every request, as in the other languages. It outlasts a join and the takeover after a crash.
inline constexpr std::chrono::seconds usual_timeout{30};
// The timeout of what has no time limit, such as a wait for the store. It is nearly the longest that an ask accepts.
inline constexpr std::chrono::hours endless{100 * 365 * 24};
}  // namespace detail

// Accepts any std::chrono duration: 10ms, 1.5s, hours(2). A value that does not fit into 64 bits of nanoseconds becomes
// the longest or the most negative one. Functions reject it then; it never wraps around.
class Duration {
  public:
    template <class Rep, class Period>
    Duration(std::chrono::duration<Rep, Period> duration)
        : nanoseconds_(saturated(std::chrono::duration<long double, std::nano>(duration).count())) {}

    [[nodiscard]] std::int64_t nanoseconds() const { return nanoseconds_; }

    // Rounded up, because a wait must not end early.
    [[nodiscard]] std::int64_t milliseconds() const {
        return nanoseconds_ / 1'000'000 + (nanoseconds_ % 1'000'000 > 0 ? 1 : 0);
    }

  private:
    using Limits = std::numeric_limits<std::int64_t>;

    static std::int64_t saturated(long double nanoseconds) {
        if (nanoseconds >= static_cast<long double>(Limits::max())) {
            return Limits::max();
        }
        return nanoseconds > static_cast<long double>(Limits::min()) ? static_cast<std::int64_t>(nanoseconds)
                                                                     : Limits::min();  // also for NaN
    }

    std::int64_t nanoseconds_;
};

namespace detail {
inline std::chrono::system_clock::time_point to_time(std::int64_t nanoseconds_since_1970) {
    using Clock = std::chrono::system_clock;
    return Clock::time_point(std::chrono::floor<Clock::duration>(std::chrono::nanoseconds(nanoseconds_since_1970)));
}
}  // namespace detail

}  // namespace motet
