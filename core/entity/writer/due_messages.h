// DueMessages reads the stored posts and reminders that are due, for the Deliveries of all partitions.
//
// That is not a job, because it must run between two commits. Beside one, it could deliver a reminder that has just
// been canceled, or open a mailbox before a post that has just been confirmed.
// Knows: which partitions read next. Must never know: what becomes of a message, batches.
#pragma once

#include "core/entity/writer/round.h"

namespace motet::durable {

class DueMessages {
  public:
    DueMessages(System &system, store::StoreCommits &store, StoreReport &report)
        : system_(system), store_(store), report_(report) {}

    // Call it each second.
    void tick(Nanos now);

    // Returns whether all partitions must read. That is so at most once after each tick.
    Result<bool> poll(const Round &round);

    // Returns whether the last poll has shown that no message is due.
    bool is_quiet() const { return revision_ != 0; }

    // Makes the next poll lead to a read, whatever it finds.
    void forget_poll() { revision_ = 0; }

    // Makes one request for the partitions whose reads are due, if there are any.
    Status read(Round &round);

  private:
    void note_lag(const store::Message &message, store::Millis wall, Nanos now);

    System &system_;
    store::StoreCommits &store_;
    StoreReport &report_;
    bool is_poll_due_ = false;
    int64_t revision_ = 0;  // see StoreCommits::revision_if_idle()
    Nanos lag_ends_ = 0;
};

}  // namespace motet::durable
