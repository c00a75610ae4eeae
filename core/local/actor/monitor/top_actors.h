// TopActors finds the actors that are busiest, and those with a backlog, without a visit to all actors: a system can
// have millions. Any thread can use it.
// Knows: samples of handlers, the lengths of mailboxes. Must never know: groups, problems.
#pragma once

#include <array>
#include <map>
#include <mutex>
#include <vector>

#include "core/base/clock.h"
#include "core/base/lock_check.h"
#include "core/base/ref_counted.h"

namespace motet {

class Cell;

class TopActors {
  public:
    static constexpr uint32_t kBacklog = 64;  // messages

    struct Entry {
        Ptr<Cell> actor;
        double message_rate = 0;
        double busy = 0;
        int64_t waiting = 0;
        Nanos backlog_age = 0;
    };

    TopActors();
    ~TopActors();

    // Records the time of a handler, which stands for so many messages.
    void record(Cell &actor, Nanos duration, uint64_t messages);

    // Notes that an actor may have a backlog in the engine; that so many direct messages wait for it.
    void note_backlog(Cell &actor);
    void note_direct(Cell &actor, int64_t waiting);

    // Returns about how many messages wait for an actor.
    int64_t waiting(const Cell &actor) const;

    // Returns the actors that it knows, and forgets those that no longer stand out. elapsed: since the last call.
    std::vector<Entry> take(Nanos elapsed);

    // Releases all actors, for good.
    void close();

  private:
    // The actors with one hash compete for a bucket. The one that is busier than all others together keeps it.
    // Source: Boyer and Moore, "MJRTY: a fast majority vote algorithm", 1981.
    struct Bucket {
        Entry entry;
        Nanos lead = 0;
        Nanos busy = 0;  // this and the next: since take()
        uint64_t messages = 0;
    };
    struct Backlog {
        Ptr<Cell> actor;
        int64_t direct = 0;
        Nanos age = 0;
    };
    static constexpr size_t kMax = 256;  // of both

    Backlog *backlog_of(Cell &actor) MOTET_REQUIRES(mutex_);

    mutable std::mutex mutex_;
    std::array<Bucket, kMax> buckets_ MOTET_GUARDED_BY(mutex_);
    std::map<const Cell *, Backlog> backlogs_ MOTET_GUARDED_BY(mutex_);
    bool is_closed_ MOTET_GUARDED_BY(mutex_) = false;
};

}  // namespace motet
