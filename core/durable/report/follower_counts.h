// FollowerCounts has the number of followers of each key that this node hosts. The writer keeps it up to date, and the
// console and the metrics read it without waiting for the writer. Any thread can use it.
// Knows: keys and numbers. Must never know: what is followed, or its followers.
#pragma once

#include <map>
#include <mutex>

#include "core/base/lock_check.h"
#include "core/store/store.h"

namespace motet::durable {

class FollowerCounts {
  public:
    void add(const store::ActorId &actor, int64_t change) {
        const std::lock_guard lock(mutex_);
        total_ += change;
        if ((counts_[actor] += change) == 0) {
            counts_.erase(actor);
        }
    }

    int64_t of(const store::ActorId &actor) const {
        const std::lock_guard lock(mutex_);
        const auto found = counts_.find(actor);
        return found == counts_.end() ? 0 : found->second;
    }

    int64_t total() const {
        const std::lock_guard lock(mutex_);
        return total_;
    }

  private:
    mutable std::mutex mutex_;
    std::map<store::ActorId, int64_t> counts_ MOTET_GUARDED_BY(mutex_);
    int64_t total_ MOTET_GUARDED_BY(mutex_) = 0;
};

}  // namespace motet::durable
