// AskTable holds the asks that wait, so that an answer from another node can find its ask.
// Knows: incarnations. Must never know: what an ask does with its answer.
#pragma once

#include <atomic>
#include <mutex>
#include <vector>

#include "core/base/lock_check.h"
#include "core/base/pool_allocator.h"
#include "core/local/message/actor_ref.h"

namespace motet {

class AskTable {
  public:
    Status add(const ActorRef &ask);
    void remove(const ActorRef &ask);
    Ref find(uint64_t incarnation) const;
    void node_lost(const RefCounted &node, uint64_t time, const std::string &reason) const;  // see Ask
    std::vector<Ref> close();  // returns the waiting asks, and refuses further ones

    // Returns a number for the name of a new ask. It is predictable, so a name alone does not reach an ask.
    uint64_t next_name() { return last_name_.fetch_add(1, std::memory_order_relaxed); }

  private:
    std::vector<Ref> all() const;

    mutable std::mutex mutex_;
    PooledMap<Ref> asks_ MOTET_GUARDED_BY(mutex_);
    bool closed_ MOTET_GUARDED_BY(mutex_) = false;
    std::atomic<uint64_t> last_name_{0};
};

}  // namespace motet
