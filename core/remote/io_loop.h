// IoLoop is the thread of a real transport. It runs a turn of the transport, then waits for descriptors, a deadline or
// wake(). While it waits, another thread may take its place to send.
//
// Knows: descriptors, times. Must never know: ZeroMQ, connections, frames.
#pragma once

#include <atomic>
#include <functional>
#include <poll.h>
#include <string>
#include <thread>
#include <vector>

#include "core/base/clock.h"
#include "core/base/spin_lock.h"
#include "core/base/status.h"

namespace motet {

class IoLoop {
  public:
    // Does the work that is ready, and calls watch() for each descriptor. Returns the deadline for the next turn.
    using Turn = std::function<Nanos()>;

    explicit IoLoop(const Clock &clock);
    ~IoLoop();

    // Creates the descriptor for wake(). Errors: TRANSPORT.
    Status open();

    // REQUIRES: open(). Errors: NO_THREAD.
    Status start(const std::string &thread_name, Turn turn);

    // Waits for the end of the thread. Idempotent.
    void stop();

    // Any thread. See Transport.
    void wake();
    bool try_enter() { return owner_.try_lock(); }
    void leave() { owner_.unlock(); }

    // During a turn. The next wait ends when the descriptor is readable, and then sets ready. If ready is already true,
    // the loop does not wait.
    void watch(int descriptor, bool &ready) {
        descriptors_.push_back({descriptor, POLLIN, 0});
        ready_.push_back(&ready);
    }

  private:
    void wait(Nanos deadline);

    const Clock &clock_;
    std::thread thread_;
    SpinLock owner_;  // held by the thread that may use the transport; the loop releases it only to wait
    int wake_descriptor_ = -1;
    std::atomic<bool> signaled_{false};  // the descriptor is readable, or will be soon
    std::atomic<bool> stopping_{false};
    std::vector<pollfd> descriptors_;  // of the next wait
    std::vector<bool *> ready_;        // one for each descriptor
};

}  // namespace motet
