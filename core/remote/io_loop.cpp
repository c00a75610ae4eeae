#include "core/remote/io_loop.h"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <sys/eventfd.h>
#include <unistd.h>

#include "core/base/thread.h"

namespace motet {

IoLoop::IoLoop(const Clock &clock) : clock_(clock) { owner_.lock(); }

IoLoop::~IoLoop() {
    stop();
    if (wake_descriptor_ >= 0) {
        ::close(wake_descriptor_);
    }
}

Status IoLoop::open() {
    wake_descriptor_ = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
    if (wake_descriptor_ < 0) {
        return Status(Code::TRANSPORT, std::string("no descriptor for wake-ups: ") + std::strerror(errno));
    }
    return {};
}

Status IoLoop::start(const std::string &thread_name, Turn turn) {
    Result<std::thread> thread = start_thread(thread_name, [this, turn = std::move(turn)] {
        Nanos deadline = 0;
        while (!stopping_.load(std::memory_order_acquire)) {
            wait(deadline);
            deadline = turn();
        }
    });
    if (!thread.ok()) {
        return std::move(thread.status());
    }
    thread_ = std::move(thread.value());
    return {};
}

void IoLoop::stop() {
    stopping_ = true;
    if (thread_.joinable()) {
        signaled_ = false;
        wake();
        thread_.join();
    }
}

void IoLoop::wake() {
    if (!signaled_.exchange(true, std::memory_order_acq_rel)) {
        const uint64_t one = 1;
        // Fails only if the counter is full, and then the descriptor is readable.
        [[maybe_unused]] const ssize_t written = ::write(wake_descriptor_, &one, sizeof(one));
    }
}

void IoLoop::wait(Nanos deadline) {
    constexpr Nanos kLongest = 3600 * kSecond;
    bool woken = false;
    watch(wake_descriptor_, woken);
    const bool any_ready = std::any_of(ready_.begin(), ready_.end(), [](const bool *ready) { return *ready; });
    const Nanos left = any_ready ? 0 : std::clamp<Nanos>(deadline - clock_.mono(), 0, kLongest);
    owner_.unlock();
    ::poll(descriptors_.data(), descriptors_.size(), static_cast<int>((left + kMillisecond - 1) / kMillisecond));
    owner_.lock();
    for (size_t i = 0; i < descriptors_.size(); ++i) {
        *ready_[i] = *ready_[i] || descriptors_[i].revents != 0;
    }
    descriptors_.clear();
    ready_.clear();
    if (woken) {
        uint64_t wakeups;
        [[maybe_unused]] const ssize_t taken = ::read(wake_descriptor_, &wakeups, sizeof(wakeups));
        signaled_.exchange(false, std::memory_order_acq_rel);
    }
}

}  // namespace motet
