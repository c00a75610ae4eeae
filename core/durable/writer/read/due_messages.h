// DueMessages reads the stored posts and reminders that are due, for the Deliveries of all partitions.
//
// That is not a job, because it must run between two commits. Beside one, it could deliver a reminder that has just
// been canceled, or open a mailbox before a post that has just been confirmed.
// Knows: which partitions read next. Must never know: what becomes of a message, batches.
#pragma once

#include "core/durable/writer/hosted/round.h"

namespace motet::durable {

class DueMessages {
  public:
    DueMessages(System &system, const store::Thresholds &thresholds, store::StoreCommits &store, StoreReport &report)
        : system_(system), thresholds_(thresholds), store_(store), report_(report) {}

    // Call it each second.
    void tick(Nanos now);

    // Adds a job that wakes the partitions which must read, once after each tick. on_news is called if there are any.
    void poll(Round &round, const std::function<void()> &on_news);

    // Returns whether the last poll has shown that no message is due.
    bool is_quiet() const { return memo_.is_quiet; }

    // Makes the next poll look at the partitions, whatever the last one has found.
    void forget_poll() { memo_ = {}; }

    // Makes one request for the partitions whose reads are due, if there are any.
    Status read(Round &round);

  private:
    void note_lag(const store::Message &message, store::Millis wall, Nanos now);

    System &system_;
    const store::Thresholds &thresholds_;
    store::StoreCommits &store_;
    StoreReport &report_;
    bool is_poll_due_ = false;
    UnderWay polls_;
    std::shared_ptr<const std::vector<store::Claim>> claims_;  // of the last poll
    uint64_t owners_ = 0;                                      // the sum of theirs
    store::Poll::Memo memo_;
    Nanos lag_ends_ = 0;
};

}  // namespace motet::durable
