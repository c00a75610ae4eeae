// WritableWaiters are the streams and replies that wait until the queues to a peer are writable.
#pragma once

#include <atomic>
#include <functional>
#include <mutex>
#include <vector>

#include "core/base/lock_check.h"
#include "core/base/status.h"

namespace motet {

class WritableWaiters {
  public:
    // Called once: with OK if the message fits, or with the reason why it will not.
    using Callback = std::function<void(Code)>;

    struct Waiter {
        std::string_view target;  // valid until the call
        size_t bytes;
        Callback callback;
    };

    // Returns false if too many wait already.
    bool add(const Waiter &waiter) {
        const std::lock_guard lock(mutex_);
        if (waiters_.size() >= kMax) {
            return false;
        }
        waiters_.push_back(waiter);
        any_ = true;
        return true;
    }

    bool any() const { return any_.load(std::memory_order_relaxed); }

    // Notifies the senders for which writable() returns another code than QUEUE_FULL, in their order.
    void notify(const std::function<Code(const Waiter &)> &writable) {
        std::vector<std::pair<Callback, Code>> callback;
        {
            const std::lock_guard lock(mutex_);
            std::erase_if(waiters_, [&](Waiter &waiter) {
                const Code code = writable(waiter);
                if (code != Code::QUEUE_FULL) {
                    callback.emplace_back(std::move(waiter.callback), code);
                }
                return code != Code::QUEUE_FULL;
            });
            any_ = !waiters_.empty();
        }
        for (const auto &[notified, code] : callback) {
            notified(code);
        }
    }

  private:
    static constexpr size_t kMax = 100'000;

    std::mutex mutex_;
    std::vector<Waiter> waiters_ MOTET_GUARDED_BY(mutex_);
    std::atomic<bool> any_{false};
};

}  // namespace motet
