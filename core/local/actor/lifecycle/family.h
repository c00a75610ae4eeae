// Family holds the children of an actor by name, and keeps them alive until they have ended. It is thread-safe, because
// any thread can spawn and look up actors.
// Knows: names, the restarts of each child. Must never know: what a supervisor decides.
#pragma once

#include <atomic>
#include <memory>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "core/base/clock.h"
#include "core/base/lock_check.h"
#include "core/base/ref_counted.h"
#include "core/base/spin_lock.h"
#include "core/base/status.h"
#include "core/local/actor/lifecycle/supervisor.h"
#include "core/local/actor/name.h"

namespace motet {

class Cell;

// It is a hash table whose chains run through the children themselves, so a child costs its parent only a bucket.
class Family {
  public:
    Family() = default;
    ~Family();

    // Returns the shared empty family of actors that never had children.
    static Family &none(bool closed) { return closed ? empty_closed_ : empty_open_; }

    // Adds a child under its name. Errors: ALREADY_EXISTS, STOPPED (the family is closed).
    Status add(Cell &child);

    // Removes a child, and returns the reference to it. awaited: the parent of a closed family waits for this end,
    // because no child is left, or only those with Props::stops_last.
    Ptr<Cell> remove(Cell &child, bool &awaited);

    Ptr<Cell> find(std::string_view name) const;
    bool contains(const Cell &child) const;
    std::vector<Ptr<Cell>> all() const;
    bool empty() const { return count_.load(std::memory_order_acquire) == 0; }
    ActorName next_name();

    // A closed family stops in two steps. The first returns the children without Props::stops_last. The second returns
    // the others, once, when only they are left.
    std::vector<Ptr<Cell>> first_to_stop() const;
    std::vector<Ptr<Cell>> take_last_to_stop();

    // Applies Supervisor::count_restart() to the history of a child.
    bool count_restart(const Cell &child, const Supervisor &supervisor, Nanos now);

    // A restart of all siblings can cross the failure of one of them, which must not cause another restart. So these
    // orders are numbered for each child, from 1, and a failure names the last one that its child had got.
    uint64_t order_restart(const Cell &child);
    uint64_t last_order(const Cell &child) const;

    // A closed family refuses new children.
    void close(bool closed);
    bool is_closed() const;

  private:
    struct Restarts {
        RestartHistory history;
        uint64_t last_order = 0;
    };

    constexpr explicit Family(bool closed) : closed_(closed) {}
    Cell **chain(uint64_t hash) const { return &buckets_[hash & (size_ - 1)]; }
    Cell *lookup(const ActorName &name, uint64_t hash) const;
    void resize(size_t size);
    std::vector<Ptr<Cell>> list(bool with_last) const MOTET_REQUIRES(lock_);
    Restarts *restarts_of(const Cell &child) MOTET_REQUIRES(lock_);

    static Family empty_open_, empty_closed_;

    mutable SpinLock lock_;  // not taken for the empty families, which many actors share
    bool closed_ MOTET_GUARDED_BY(lock_) = false;
    bool last_are_taken_ MOTET_GUARDED_BY(lock_) = false;
    uint32_t last_count_ MOTET_GUARDED_BY(lock_) = 0;  // children that stop last
    uint64_t generated_ = 0;
    std::atomic<size_t> count_{0};
    size_t size_ = 0;  // a power of two, or 0
    std::unique_ptr<Cell *[]> buckets_;
    std::unique_ptr<std::unordered_map<const Cell *, Restarts>> restarts_;  // of children that were restarted
};

}  // namespace motet
