// SharedFence shows the fence of this node to all threads, without a lock.
// Knows: until when the node may act, and its epoch. Must never know: why.
#pragma once

#include <atomic>

#include "core/cluster/downing/fence.h"

namespace motet {

class SharedFence {
  public:
    // The epoch first, so that a reader of the new time also sees the new epoch.
    void publish(const Fence &fence) {
        epoch_.store(fence.epoch(), std::memory_order_relaxed);
        until_.store(fence.valid_until(), std::memory_order_release);
    }
    void close() { until_.store(0); }

    // Returns the epoch, which storage takes as a fencing token; 0 if this node may not act now.
    uint64_t token(const Clock &clock) const {
        const Nanos until = this->until();
        return until > 0 && clock.mono() < until ? epoch_.load(std::memory_order_relaxed) : 0;
    }
    // Returns until when this node may act, by the monotonic clock, if that is not renewed.
    Nanos until() const { return until_.load(std::memory_order_acquire); }

  private:
    std::atomic<Nanos> until_{0};
    std::atomic<uint64_t> epoch_{0};
};

}  // namespace motet
