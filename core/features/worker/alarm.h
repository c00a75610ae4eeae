// Alarm ends the poll() of a thread, at once or at a time. Any thread can set it.
#pragma once

#include <sys/eventfd.h>

#include <atomic>
#include <limits>

#include "core/base/clock.h"
#include "core/base/descriptor.h"

namespace motet {

class Alarm {
  public:
    void ring() const { (void)eventfd_write(event_.get(), 1); }

    // The earliest time counts.
    void ring_at(Nanos time) {
        for (Nanos before = due_.load(); time < before;) {
            if (due_.compare_exchange_weak(before, time)) {
                return ring();  // so that the thread shortens its timeout
            }
        }
    }

    // For the thread: what it polls (below 0: there was no descriptor), and until when at most.
    int descriptor() const { return event_.get(); }
    Nanos due() const { return due_.load(); }

    // For the thread, after poll() and before it looks for changes.
    void reset(bool was_readable, Nanos now) {
        if (eventfd_t ignored = 0; was_readable) {
            (void)eventfd_read(event_.get(), &ignored);
        }
        if (now >= due_.load()) {
            due_.store(kOff);
        }
    }

  private:
    static constexpr Nanos kOff = std::numeric_limits<Nanos>::max();

    const Descriptor event_{eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)};
    std::atomic<Nanos> due_{kOff};
};

}  // namespace motet
