#include "core/local/dispatch/polled_queue.h"

#include <sys/eventfd.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <utility>

namespace motet {

PolledQueue::~PolledQueue() { close_descriptor(); }

void PolledQueue::close_descriptor() {
    const std::lock_guard lock(mutex_);
    if (descriptor_ >= 0) {
        close(std::exchange(descriptor_, -1));
        raised_ = false;
    }
}

void PolledQueue::raise() {
    if (descriptor_ >= 0 && !raised_) {
        raised_ = eventfd_write(descriptor_, 1) == 0;
    }
}

// Makes the descriptor unreadable, unless there is still a reason to poll.
void PolledQueue::lower() {
    if (ready_.empty() && !closed() && raised_ && !woken_) {
        eventfd_t count;
        eventfd_read(descriptor_, &count);
        raised_ = false;
    }
}

bool PolledQueue::offer(Runnable *runnable) {
    {
        std::lock_guard lock(mutex_);
        if (closed()) {
            return false;
        }
        ready_.push_back(runnable);
        ++count_;
        reader_.note_source();
        if (reader_.notify()) {
            return true;  // The reader takes it. The descriptor would wake another thread for nothing.
        }
        raise();
    }
    ready_condition_.notify_one();
    return true;
}

void PolledQueue::shut_down() {
    {
        std::lock_guard lock(mutex_);
        closed_.store(true, std::memory_order_release);
        raise();
        reader_.notify();
    }
    ready_condition_.notify_all();
}

Runnable *PolledQueue::take(bool is_idle) {
    std::lock_guard lock(mutex_);
    for (uint64_t passed = driver_ && count_ > 0 ? order_.below(count_) : 0; passed > 0; --passed) {
        ready_.push_back(ready_.pop_front());
    }
    Runnable *first = ready_.pop_front();
    count_ -= first ? 1 : 0;
    taken_ += first ? 1 : 0;
    if (!first && is_idle) {
        lower();
    }
    return first;
}

Dispatcher::Progress PolledQueue::progress() const {
    std::lock_guard lock(mutex_);
    return {.slices = taken_, .working = !ready_.empty()};
}

bool PolledQueue::wait(Nanos timeout) {
    std::unique_lock lock(mutex_);
    auto due = [this]() MOTET_REQUIRES(mutex_) { return !ready_.empty() || woken_ || closed(); };
    bool came = true;
    if (driver_ && timeout != 0) {
        lock.unlock();
        came = driver_->run_until(std::max<Nanos>(timeout, 0), [&] {
            std::lock_guard held(mutex_);
            return due();
        });
        lock.lock();
    } else if (timeout != 0 && reader_.has_input() && !due()) {
        reader_.read(lock, timeout);
    } else if (timeout < 0) {
        ready_condition_.wait(lock, due);
    } else if (timeout > 0) {
        ready_condition_.wait_for(lock, std::chrono::nanoseconds(timeout), due);
    }
    const bool woken = std::exchange(woken_, false);
    lower();
    return !came || woken || closed();
}

void PolledQueue::wake() {
    {
        std::lock_guard lock(mutex_);
        woken_ = true;
        raise();
        if (reader_.notify()) {
            return;
        }
    }
    ready_condition_.notify_one();
}

Result<int> PolledQueue::descriptor() {
    std::lock_guard lock(mutex_);
    if (descriptor_ < 0) {
        descriptor_ = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
        if (descriptor_ < 0) {
            return Status(Code::IO,
                          std::string("a descriptor for the dispatcher could not be made: ") + std::strerror(errno));
        }
        if (!ready_.empty() || woken_ || closed()) {
            raise();
        }
    }
    return descriptor_;
}

}  // namespace motet
