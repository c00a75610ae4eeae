// MailboxLoad shows how much waits for an actor, for routers and for backpressure. Any thread can use it.
// Knows: both kinds of mailboxes, and the limits of the process. Must never know: what the caller does about the load.
#pragma once

#include "core/local/actor/cell.h"

namespace motet {

class MailboxLoad {
  public:
    explicit MailboxLoad(const Cell &cell) : cell_(cell), locked_(cell.locked_mailbox()) {}

    // Returns about how many messages wait.
    int64_t waiting() const { return locked_ ? locked_->waiting() : cell_.inbox().mailbox().waiting(); }

    // Returns whether the actor neither runs nor is scheduled, and awaits no future. The flag of a wait changes only in
    // a turn, which can begin or end between these reads. So it is read twice.
    bool is_idle() const {
        return !cell_.inbox().awaits() && cell_.inbox().mailbox().is_idle() && !cell_.inbox().awaits();
    }

    // Returns whether the mailbox would accept a payload of this size now.
    bool is_writable(size_t size) const;

    // Returns how many further messages the capacity of the mailbox allows.
    size_t free() const;

    // Returns whether messages fill this part (2: a half) of the mailbox, or of the limit of the process.
    bool is_filled(int part) const;

    // Returns whether the process has no memory left for this message.
    bool is_crowded(const Envelope &message) const;

    // Returns the limit for Inbox::weigh().
    int64_t byte_limit(const Envelope &message) const;

  private:
    // Returns whether so many messages wait that the limit of the process applies to small ones.
    bool has_many() const;

    // Returns whether the plain mailbox accepts a payload of this size, however many bytes wait.
    bool is_exempt(size_t size) const;

    const Cell &cell_;
    const LockedMailbox *const locked_;
};

}  // namespace motet
