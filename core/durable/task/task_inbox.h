// TaskInbox brings work from any thread to the thread of the store, on which alone the tasks of a node are managed.
// Knows: nothing about that work.
#pragma once

#include <functional>
#include <mutex>
#include <utility>
#include <vector>

#include "core/base/lock_check.h"

namespace motet::durable {

class TaskInbox {
  public:
    using Work = std::function<void()>;

    // notify is called when the inbox is no longer empty.
    explicit TaskInbox(std::function<void()> notify) : notify_(std::move(notify)) {}

    // It has no effect after close().
    void post(Work work) {
        std::unique_lock lock(mutex_);
        if (!is_closed_) {
            all_.push_back(std::move(work));
        }
        const bool is_first = all_.size() == 1;
        lock.unlock();
        if (is_first) {
            notify_();
        }
    }

    std::vector<Work> take() {
        const std::lock_guard lock(mutex_);
        return std::exchange(all_, {});
    }

    void close() {
        std::vector<Work> dropped;  // after the lock is released
        const std::lock_guard lock(mutex_);
        is_closed_ = true;
        dropped.swap(all_);
    }

  private:
    const std::function<void()> notify_;
    std::mutex mutex_;
    bool is_closed_ MOTET_GUARDED_BY(mutex_) = false;
    std::vector<Work> all_ MOTET_GUARDED_BY(mutex_);
};

}  // namespace motet::durable
