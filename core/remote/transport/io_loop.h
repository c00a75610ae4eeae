// IoLoop is the thread of a real transport. It runs a turn of the transport, then waits for descriptors, a deadline or
// wake(). While it waits, another thread may take its place: to send, or to run a whole turn.
//
// The descriptors on which frames arrive are in an epoll set. The thread waits for that set through a second one, the
// outer set. A reader (see SharedIo) disables the first set in it and waits for that itself, so the thread is not
// woken. The thread still checks the set in each of its turns, in case the reader does not get the processor.
//
// Knows: descriptors, times. Must never know: ZeroMQ, connections, frames.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <poll.h>
#include <string>
#include <thread>
#include <unordered_map>
#include <vector>

#include "core/base/clock.h"
#include "core/base/descriptor.h"
#include "core/base/spin_lock.h"
#include "core/base/status.h"
#include "core/local/dispatch/shared_io.h"

namespace motet {

class IoLoop final : public SharedIo {
  public:
    // Does the work that is ready, and calls watch() for each descriptor. Returns the deadline for the next turn.
    using Turn = std::function<Nanos()>;
    using Handler = std::function<void()>;

    // is_shared: idle threads that it has woken before may take its place.
    explicit IoLoop(const Clock &clock, bool is_shared = true);
    ~IoLoop() override;

    // Creates the descriptors of the loop. Errors: TRANSPORT.
    Status open();

    // REQUIRES: open(). Errors: NO_THREAD.
    Status start(const std::string &thread_name, Turn turn);

    // Waits for the end of the thread, and closes the descriptors. No thread runs a turn after that. Idempotent.
    void stop();

    // Any thread. See Transport and SharedIo.
    void wake();
    void set_alarm(Nanos time);
    bool take_alarm() { return has_rung_.exchange(false); }
    bool try_enter() { return owner_.try_lock(); }
    void leave() { owner_.unlock(); }
    bool try_acquire() override { return !stopping_.load() && !acquired_.exchange(true); }
    bool read(Nanos timeout) override;
    void interrupt() override;
    void flush(bool may_work) override;

    // During a turn. The next wait of the thread ends when the descriptor is readable, and then sets ready. If ready is
    // already true, the loop does not wait. descriptor -1: none.
    void watch(int descriptor, bool &ready) { watched_.push_back({descriptor, &ready}); }

    // Until remove(), events of epoll on the descriptor cause a turn on any thread, and a call of the handler before
    // it. A handler may be called without a cause. A second add() replaces the first. Returns false if the operating
    // system refuses.
    bool add(int descriptor, uint32_t events, Handler handler);
    void remove(int descriptor);

  private:
    struct Watch {
        int descriptor;
        bool *ready;
        bool operator==(const Watch &) const = default;
    };

    struct Files {
        Descriptor wakeups;
        Descriptor interrupts;
        Descriptor alarm;
        Descriptor inputs;  // the epoll set of add()
        Descriptor outer_set;

        void wake_on_inputs(bool wakes) const;
    };

    void run();
    void wait();
    Nanos run_turn();
    bool try_turn() noexcept;

    const Clock &clock_;
    const bool is_shared_;
    Turn turn_;
    std::thread thread_;
    SpinLock owner_;  // held by the thread that may use the transport; the loop releases it only to wait

    // From open() to stop(), for the owner. A ref can keep the loop for much longer, and other threads can call it at
    // any time. So these hold the files during a call, and never use a number that has got another meaning.
    std::shared_ptr<const Files> files_;
    std::weak_ptr<const Files> shared_files_;

    std::atomic<bool> signaled_{false};  // wakeups is readable, or will be soon
    std::atomic<bool> acquired_{false};
    std::atomic<bool> stopping_{false};
    std::atomic<bool> has_alarm_{false};
    std::atomic<bool> has_rung_{false};
    std::unordered_map<int, Handler> handlers_;  // by descriptor
    std::vector<Watch> watched_;                 // by the last turn
    std::vector<Watch> awaited_;                 // by the thread, in its present wait
    Nanos wait_ends_ = 0;                        // the deadline of that wait
    std::vector<pollfd> polled_;                 // only for the thread
};

// LoopFile owns a descriptor for which a loop may call a handler.
class LoopFile {
  public:
    LoopFile(IoLoop &loop, Descriptor file) : loop_(loop), file_(std::move(file)) {}
    ~LoopFile() { ignore(); }
    LoopFile(const LoopFile &) = delete;
    LoopFile &operator=(const LoopFile &) = delete;

    int get() const { return file_.get(); }

    // See IoLoop::add(). The handler may destroy this object.
    bool on(uint32_t events, IoLoop::Handler handler) { return loop_.add(get(), events, std::move(handler)); }
    void ignore() { loop_.remove(get()); }

    Descriptor release() {
        ignore();
        return std::move(file_);
    }

  private:
    IoLoop &loop_;
    Descriptor file_;
};

}  // namespace motet
