#include "core/local/dispatch/shared_io.h"

#include <algorithm>

#include "core/base/thread.h"

namespace motet {

constinit thread_local SharedIo *SharedIo::current_ __attribute__((tls_model("initial-exec"))) = nullptr;
constinit thread_local LateFlush *LateFlush::current_ __attribute__((tls_model("initial-exec"))) = nullptr;

// The right to read is acquired under the lock. Otherwise another reader could take the interrupt that is meant for
// this one.
bool IoWait::read(std::unique_lock<std::mutex> &lock, SharedIo &io, Nanos timeout) {
    if (reader_ != std::thread::id() || !io.try_acquire()) {
        return false;
    }
    reader_ = std::this_thread::get_id();
    io_ = &io;
    lock.unlock();
    const bool has_read = io.read(timeout);
    lock.lock();
    io_ = nullptr;
    reader_ = {};
    return has_read;
}

Nanos IoWait::read_until(std::unique_lock<std::mutex> &lock, const Ptr<SharedIo> &io, Nanos timeout,
                         const std::function<bool()> &done) {
    if (!io) {
        return timeout;
    }
    if (on_engine_thread()) {  // it is inside a handler or the work of the I/O thread, and must not begin other work
        if (const Ptr<SharedIo> unflushed = LateFlush::take()) {
            unflushed->flush(false);
        }
        return timeout;
    }
    const SystemClock clock;
    const Nanos begin = clock.mono();
    Nanos left = timeout;
    for (bool reads = true; reads && left != 0 && !done();) {
        reads = read(lock, *io, left);
        left = timeout < 0 ? timeout : std::max<Nanos>(timeout - (clock.mono() - begin), 0);
    }
    return left;
}

bool IoWait::notify_reader() {
    if (reader_ != std::this_thread::get_id()) {
        io_->interrupt();
    }
    io_ = nullptr;
    return true;
}

void IdleReader::note_source() {
    if (SharedIo *const source = SharedIo::current(); source != input_.get()) {
        input_ = Ptr<SharedIo>(source);
        has_input_.store(source != nullptr, std::memory_order_relaxed);
    }
}

bool IdleReader::read(std::unique_lock<std::mutex> &lock, Nanos timeout) {
    const Ptr<SharedIo> io = std::move(input_);
    has_input_.store(false, std::memory_order_relaxed);
    return io && wait_.read(lock, *io, timeout);
}

bool LateFlush::request(SharedIo *io) {
    if (io == nullptr || current_ == nullptr || SharedIo::current() != nullptr) {
        return false;
    }
    if (!current_->io_) {
        current_->io_ = Ptr<SharedIo>(io);
    }
    return current_->io_.get() == io;
}

}  // namespace motet
