#include "core/base/clock.h"

#include <ctime>

namespace motet {

static Nanos read_clock(clockid_t id) {
    timespec t{};
    clock_gettime(id, &t);
    return t.tv_sec * kSecond + t.tv_nsec;
}

// CLOCK_MONOTONIC stands still while the machine sleeps, so a lease would outlast its end on other machines.
Now SystemClock::now() const { return {read_clock(CLOCK_BOOTTIME), read_clock(CLOCK_REALTIME)}; }

Nanos SystemClock::mono() const { return read_clock(CLOCK_BOOTTIME); }

}  // namespace motet
