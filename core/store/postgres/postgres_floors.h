// A deleted row leaves its entry in an index until the next vacuum, and beside an open snapshot for as long as that
// lasts. Each read would pass over all of these. So a node remembers floors: where the messages of each partition
// that it reads begin. No message outside of the backlogs lies below its floor, or ever will.
//
// - Only the owner of a partition writes its reminders and backlogs, so their floors follow from its own commits.
// - Any node adds posts, and their ids do not commit in their order. So a write reports a horizon: the last id, which
//   it has read before it got its transaction id. When all transactions up to that one have ended, each post up to
//   that id is visible.
// - All floors are forgotten when the server has changed, since ids can come again then. The same follows when an
//   operator has brought messages back, which raises motet.store.revision.
//
// Only the connection that commits raises them. The further ones of the node use them too, on their own threads.
//
// Knows: what reads and commits have shown. Must never know: statements, connections.
#pragma once

#include <deque>
#include <map>
#include <mutex>
#include <span>
#include <string>
#include <string_view>

#include "core/store/store.h"

namespace motet::store {

class PgFloors {
  public:
    struct Floor {
        int64_t post = 0;       // all posts have higher ids
        Millis due = kOverdue;  // no reminder is due earlier
        bool may_have_backlogs = true;
    };

    // The first rows that a read has found in a partition; 0: none.
    struct FirstRows {
        int64_t post = 0;
        Millis due = 0;
    };

    // A partition that has not been read for a while may have had another owner, and so has no floor.
    Floor of(const std::string &path, int32_t partition, Millis now) const;

    // Keeps the floors of partitions that this node still has, although it has no reason to read them. Returns false if
    // the floors are of another era.
    bool keep(std::string_view era, std::span<const Claim> claims, Millis now);

    void forget(const Claim &claim);
    void before_commit(const Batch &batch);

    // era: names the server and the revision.
    void add_horizon(std::string_view era, int64_t last_id, int64_t transaction);

    // Takes what a read has seen of the server. Returns false if the floors of that read were not valid.
    // oldest: all transactions before this one have ended.
    bool note_snapshot(std::string_view era, int64_t oldest);

    // Follows note_snapshot(), for each partition whose claim holds.
    void raise(const Claim &claim, FirstRows first, bool has_backlogs, Millis now);

  private:
    struct Known {
        Floor floor;
        Millis read_at = 0;
    };
    struct Horizon {
        int64_t last_id = 0;
        int64_t transaction = 0;
    };

    Known *find(const std::string &path, int32_t partition);
    bool enter(std::string_view era);

    mutable std::mutex mutex_;
    std::map<std::pair<std::string, int32_t>, Known> floors_;
    std::deque<Horizon> horizons_;  // the oldest one that is still ahead, and the newest
    int64_t visible_ = 0;           // each post up to this id
    std::string era_;
};

}  // namespace motet::store
