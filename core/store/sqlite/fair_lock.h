// FairLock lets the writers of a SQLite file take turns, in the order in which they have arrived.
// Knows: two ranges of locked bytes. Must never know: transactions.
#pragma once

#include <atomic>
#include <cstdint>
#include <optional>

#include "core/base/clock.h"
#include "core/base/status.h"
#include "core/store/sqlite/lockable_file.h"

namespace motet::store {

// SQLite has no queue. A writer that finds the file busy sleeps and tries again, so one that commits without a pause
// starves all others. The kernel's blocking locks are not fair either, and only a signal ends their wait.
//
// So a writer that must wait takes a ticket: it locks the byte whose offset is the time of its arrival. It takes the
// turn when that is free and no earlier ticket exists. All of this state is in locks, so a killed process leaves none.
class FairLock {
  public:
    // The file must be open from the first lock() until the destructor.
    explicit FairLock(const LockableFile &file) : file_(file) {}

    // Waits for the turn. Fails when `is_interrupted` is set, and when one other writer has kept the turn for the time
    // `patience`. That error names its process.
    Status lock(Nanos patience, const std::atomic<bool> &is_interrupted);

    // Does nothing without the turn.
    void unlock();

  private:
    std::optional<LockableFile::Range> ticket_before(int64_t own) const;
    int64_t first_ticket_before(int64_t own) const;
    Status wait_in_line(int64_t &ticket, Nanos patience, const std::atomic<bool> &is_interrupted);
    void sleep(Nanos most) const;

    const LockableFile &file_;
    LockableFile::Mapping header_;  // of the file, as a futex. Without it, a waiter only polls
    LockableFile::Range turn_;      // as this process locks it
    int64_t first_ticket_ = 0;      // earlier ones belong to frozen processes
    bool is_held_ = false;
};

}  // namespace motet::store
