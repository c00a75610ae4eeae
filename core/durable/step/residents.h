// Residents keeps the durable entities of a node within store.cache-size, by choosing those that were used least
// recently. A list in the order of use would need a lock for each message. So time passes in generations, each of which
// has a small part of the limit, and an entity takes the lock only at its first use in a generation.
//
// Any thread can use it. Knows: sizes. Must never know: actors, or how they are passivated.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <mutex>

#include "core/base/lock_check.h"

namespace motet::durable {

class Residents {
  public:
    // What one entity counts for. One thread at a time may change it.
    struct Mark {
        std::atomic<uint32_t> generation = 0;  // of its last use; 0: it does not count
        uint32_t bytes = 0;
    };

    explicit Residents(int64_t limit) : limit_(limit) {}

    // bytes: of its key, its state, and its rows in memory.
    void use(Mark &mark, size_t bytes);
    void remove(Mark &mark);

    // Returns whether the entity should leave the memory.
    bool is_surplus(const Mark &mark) const {
        const uint32_t generation = mark.generation.load();
        return generation != 0 && generation <= last_surplus_.load();
    }

    // Returns whether further entities have become surplus since the last call.
    bool take_news() { return has_news_.load(std::memory_order_relaxed) && has_news_.exchange(false); }

    // Makes it news again if the limit is still exceeded, as it is when the surplus entities were busy.
    void review();

  private:
    void replace(Mark &mark, uint32_t generation, uint32_t bytes) MOTET_REQUIRES(mutex_);
    void choose_surplus() MOTET_REQUIRES(mutex_);

    const int64_t limit_;
    std::atomic<uint32_t> present_{1};
    std::atomic<uint32_t> last_surplus_{0};
    std::atomic<bool> has_news_{false};

    std::mutex mutex_;
    std::map<uint32_t, int64_t> bytes_ MOTET_GUARDED_BY(mutex_);  // by generation
    int64_t total_ MOTET_GUARDED_BY(mutex_) = 0;
};

}  // namespace motet::durable
