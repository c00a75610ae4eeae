// Clock provides the time to the engine. Tests and simulations replace it.
#pragma once

#include <cstdint>

namespace motet {

using Nanos = int64_t;  // a duration or a monotonic point in time, in nanoseconds

constexpr Nanos kMicrosecond = 1'000;
constexpr Nanos kMillisecond = 1'000'000;
constexpr Nanos kSecond = 1'000'000'000;

// A moment on both clocks. mono never goes back; wall can jump.
struct Now {
    Nanos mono = 0;
    Nanos wall = 0;  // since 1970-01-01 UTC
};

class Clock {
  public:
    virtual ~Clock() = default;
    virtual Now now() const = 0;
    virtual Nanos mono() const { return now().mono; }  // cheaper than both
};

// The clocks of the operating system.
class SystemClock final : public Clock {
  public:
    Now now() const override;
    Nanos mono() const override;
};

}  // namespace motet
