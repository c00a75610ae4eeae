// LockedMailbox is the queue of an actor whose mailbox is not plain: it has priorities, or another overflow policy than
// to refuse the newest message. It needs a lock, which plain mailboxes avoid. Knows: envelopes, an order, a limit. Must
// never know: the thread that runs the actor.
#pragma once

#include <functional>
#include <map>
#include <vector>

#include "core/base/lock_check.h"
#include "core/base/spin_lock.h"
#include "core/base/status.h"
#include "core/local/message/message.h"

namespace motet {

enum class Overflow { drop_newest, drop_oldest, fail_sender, stop };

// The order and the limits of a mailbox, and its overflow policy.
struct MailboxSettings {
    int64_t capacity = 0;      // messages; 0: no limit
    int64_t size = INT64_MAX;  // bytes
    Overflow overflow = Overflow::drop_newest;
    int64_t high_watermark = 0;            // this number of waiting messages causes an event; 0: none does
    std::map<TypeId, int64_t> priorities;  // the smallest number comes first; other types have 0
    bool has_gate = false;                 // see gates.h

    // size_of_all: the size of mailboxes that have no setting of their own.
    bool plain(int64_t size_of_all) const {
        return size == size_of_all && overflow == Overflow::drop_newest && high_watermark == 0 && priorities.empty() &&
               !has_gate;
    }
};

// Returns whether a mailbox accepts a payload of this size although it has reached its limit in bytes. A few large
// messages must not lock out small ones, as long as those cannot reach the limit by their number.
constexpr bool passes_heavy_messages(size_t size, int64_t waiting, int64_t limit) {
    return size < kHeavy && waiting < limit / int64_t{kHeavy};
}

class LockedMailbox : public Pooled {
  public:
    explicit LockedMailbox(MailboxSettings settings);
    ~LockedMailbox();

    const MailboxSettings &settings() const { return settings_; }

    // OK: the envelope was taken. MAILBOX_FULL, STOPPED: the caller keeps it. beyond_limit: it is never full.
    struct Pushed {
        Code code = Code::OK;
        EnvelopeList dropped;         // the oldest messages, by the policy drop_oldest
        bool high_watermark = false;  // it has just been reached
    };
    Pushed push(Envelope *envelope, bool beyond_limit = false);

    // Takes an envelope also beyond the limit. After close(), it is dropped.
    void append(Envelope *envelope);

    Envelope *pop();

    // Takes all messages that meet a condition, which is tested under the lock.
    EnvelopeList pop_if(const std::function<bool(const Envelope &)> &is_wanted);

    // Refuses further messages, and appends the remaining ones to the list.
    void close(EnvelopeList &left);

    int64_t waiting() const;
    bool is_writable(size_t size) const;  // for a payload of this size
    int64_t bytes() const;                // of the messages that wait

  private:
    EnvelopeList &level_of(const Envelope &envelope) MOTET_REQUIRES(lock_);
    bool has_bytes_for(size_t size) const MOTET_REQUIRES(lock_);
    bool fits(size_t size) const MOTET_REQUIRES(lock_);
    void put(Envelope *envelope) MOTET_REQUIRES(lock_);
    Envelope *pop_from(bool first) MOTET_REQUIRES(lock_);
    Envelope *count_taken(Envelope *envelope) MOTET_REQUIRES(lock_);

    const MailboxSettings settings_;
    mutable SpinLock lock_;
    std::map<int64_t, EnvelopeList> levels_ MOTET_GUARDED_BY(lock_);  // one for each priority
    int64_t waiting_ MOTET_GUARDED_BY(lock_) = 0;
    int64_t bytes_ MOTET_GUARDED_BY(lock_) = 0;
    bool is_high_ MOTET_GUARDED_BY(lock_) =
        false;  // the high watermark was reached, and more than half of it still waits
    bool closed_ MOTET_GUARDED_BY(lock_) = false;
};

}  // namespace motet
