// FullTargets are the actors that a peer has reported as full. New tells to them are refused on this node.
//
// The thread of the transport changes it, and any thread reads it.
#pragma once

#include <algorithm>
#include <atomic>
#include <map>
#include <mutex>
#include <string>
#include <string_view>

#include "core/base/clock.h"
#include "core/base/lock_check.h"

namespace motet {

class FullTargets {
  public:
    static constexpr std::string_view kAll = "/";  // stands for each actor of the peer

    // Returns whether a further path may be kept beside so many others. Otherwise it counts as kAll. That allows 10,000
    // usual paths, and fewer long ones.
    static bool fits(size_t others, std::string_view path) {
        return others * std::max<size_t>(path.size(), 100) < 1'000'000;
    }

    // Returns whether the actor with this path, without incarnation, is full.
    bool has(std::string_view path) const {
        if (!any()) [[likely]] {
            return false;
        }
        const std::lock_guard lock(mutex_);
        return until_.contains(path) || until_.contains(kAll);
    }
    bool any() const { return any_.load(std::memory_order_relaxed); }

    // The actor is full until then; 0: it has room again.
    void set(std::string_view path, Nanos until) {
        const std::lock_guard lock(mutex_);
        if (until == 0) {
            until_.erase(std::string(path));
        } else {
            until_[std::string(fits(until_.size(), path) || until_.contains(path) ? path : kAll)] = until;
        }
        any_ = !until_.empty();
    }

    // Forgets the reports that were not renewed in time.
    void expire(Nanos now) {
        const std::lock_guard lock(mutex_);
        std::erase_if(until_, [now](const auto &entry) { return entry.second <= now; });
        any_ = !until_.empty();
    }

  private:
    mutable std::mutex mutex_;
    std::map<std::string, Nanos, std::less<>> until_ MOTET_GUARDED_BY(mutex_);
    std::atomic<bool> any_{false};
};

}  // namespace motet
