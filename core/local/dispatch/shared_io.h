// SharedIo is the work of an I/O thread that other threads can do in its place. A thread that would sleep until a
// message arrives reads the message itself, so only one thread is woken. IoWait and IdleReader are such waits. With
// LateFlush, a worker also sends.
// Knows: threads that wait. Must never know: descriptors, frames.
#pragma once

#include <atomic>
#include <functional>
#include <mutex>
#include <thread>

#include "core/base/clock.h"
#include "core/base/lock_check.h"
#include "core/base/ref_counted.h"

namespace motet {

class SharedIo : public RefCounted {
  public:
    // Returns the object whose work the calling thread does now; nullptr: none.
    static SharedIo *current() { return current_; }

    // Makes the caller the only reader, which must then call read(). Returns false if there is another one.
    virtual bool try_acquire() = 0;

    // Waits for input, interrupt() or the timeout (negative: none). Handles the input, and releases the right to read.
    // Returns false if the I/O thread has to handle it.
    virtual bool read(Nanos timeout) = 0;

    // Ends the present read(), or the next one.
    virtual void interrupt() = 0;

    // Sends the frames that are held for further messages. may_work: this thread may do it for the I/O thread.
    virtual void flush(bool may_work) = 0;

  protected:
    static constinit thread_local SharedIo *current_ __attribute__((tls_model("initial-exec")));
};

// IoWait lets one of the threads that wait for a condition variable read input instead. The mutex of that variable
// guards it.
class IoWait {
  public:
    // Releases the lock, and reads once. Returns false if the caller must wait for the condition variable instead.
    bool read(std::unique_lock<std::mutex> &lock, SharedIo &io, Nanos timeout) MOTET_UNANALYZED;

    // Reads until done() holds or the timeout has passed, as far as that is possible. Returns the rest of the timeout,
    // for the condition variable. io: on which the reply to the caller arrives; nullptr: none.
    Nanos read_until(std::unique_lock<std::mutex> &lock, const Ptr<SharedIo> &io, Nanos timeout,
                     const std::function<bool()> &done) MOTET_UNANALYZED;

    // The condition has changed. Returns whether a reader will check it because of this call.
    bool notify() { return io_ != nullptr && notify_reader(); }

  private:
    bool notify_reader();

    SharedIo *io_ = nullptr;  // nullptr: there is no reader, or it was notified
    std::thread::id reader_;
};

// IdleReader lets an idle thread of a dispatcher read input, if the last work from outside came from input. Other work
// wakes a thread faster through a condition variable. The mutex of that variable guards it.
class IdleReader {
  public:
    // The calling thread has brought work from outside.
    void note_source();

    // Any thread. Returns whether the next read() has an input.
    bool has_input() const { return has_input_.load(std::memory_order_relaxed); }

    // See IoWait. Input that brings no work is not read a second time.
    bool read(std::unique_lock<std::mutex> &lock, Nanos timeout);
    bool notify() { return wait_.notify(); }

  private:
    Ptr<SharedIo> input_;
    std::atomic<bool> has_input_{false};
    IoWait wait_;
};

// LateFlush is the duty of a worker to flush when it has nothing more to run. The static functions apply to the object
// of the calling thread.
class LateFlush {
  public:
    LateFlush() { current_ = this; }
    ~LateFlush() { current_ = nullptr; }
    LateFlush(const LateFlush &) = delete;
    LateFlush &operator=(const LateFlush &) = delete;

    // Returns false if the caller is not a worker in a slice, or has this duty for another object. io: can be nullptr.
    static bool request(SharedIo *io);

    // Ends the duty. Returns the object that the caller must flush; nullptr: none.
    static Ptr<SharedIo> take() { return current_ != nullptr ? std::move(current_->io_) : nullptr; }

  private:
    static constinit thread_local LateFlush *current_ __attribute__((tls_model("initial-exec")));

    Ptr<SharedIo> io_;
};

}  // namespace motet
