// TableLocks sets aside the work that needs a table which another session has locked, as CREATE INDEX or ALTER TABLE
// do. The store gives up on such a lock after a moment, so all other work goes on. After a pause, that work tries
// again.
//
// Knows: which tables to leave alone, and until when. Must never know: the store, how a batch is committed.
#pragma once

#include <deque>
#include <set>
#include <string>

#include "core/entity/step/writer_queue.h"

namespace motet::durable {

// Returns the tables that a step changes.
std::set<const store::Table *> tables_written_by(const Request &request);

class TableLocks {
  public:
    enum class Use : uint8_t { read, write };  // most locks stop only writes

    explicit TableLocks(System &system) : system_(system) {}

    // Notes that the store has given up on the lock of this table.
    void note(const store::Table &table, Use use);

    bool is_locked(const store::Table &table, Use use) const { return locked_.contains({table.name, use}); }

    // Takes the steps that write to a locked table out of these, with all other steps of their actors.
    // No batch is open.
    void set_aside(std::deque<Request> &steps);

    // Ends the pause if it is time, and puts those steps back in front. No batch is open.
    void advance(std::deque<Request> &steps, Nanos now);
    Nanos next_time() const { return locked_.empty() ? INT64_MAX : until_; }

    // It has no name unless a table is locked, or has just been.
    StoreReport::LockedTable report(Nanos now) const;

  private:
    System &system_;
    std::set<std::pair<std::string, Use>> locked_;
    Nanos until_ = 0;
    StoreReport::LockedTable last_;
    std::deque<Request> steps_;
    std::set<const Cell *> actors_;  // of these steps
};

}  // namespace motet::durable
