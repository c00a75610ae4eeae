// Pools lists the pools that run on a node, so that their load can be read without a visit to all actors.
#pragma once

#include <cstdint>
#include <map>
#include <mutex>
#include <string>

#include "core/base/lock_check.h"
#include "core/local/actor/cell.h"
#include "core/local/actor/extensions.h"

namespace motet {

struct PoolReport {
    int64_t idle = 0;
    int64_t busy = 0;
    int64_t waiting = 0;  // messages that no routee has begun
    int64_t missing = 0;  // routees
    std::string why_missing = {};
};

// All functions can be called from any thread.
class Pools final : public Extension {
  public:
    // owner: identifies the entry. A router that restarts can have two for a moment.
    void add(const void *owner, Cell &router);
    void remove(const void *owner);

    // Returns the sums by the group of the routers.
    std::map<std::string, PoolReport> report() const;

    // Extension
    void close(Nanos) override;

  private:
    using Table = std::map<const void *, Ptr<Cell>>;

    mutable std::mutex mutex_;
    Table running_ MOTET_GUARDED_BY(mutex_);
    bool is_closed_ MOTET_GUARDED_BY(mutex_) = false;
};

}  // namespace motet
