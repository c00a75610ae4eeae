// Mailboxes holds the configured kinds of mailboxes of a system, and the memory limit for all of them.
// Knows: names, settings. Must never know: actors.
#pragma once

#include "core/base/config/config.h"
#include "core/local/actor/mailbox/locked_mailbox.h"
#include "core/local/actor/props.h"
#include "core/local/message/type_table.h"

namespace motet {

class Mailboxes {
  public:
    Mailboxes(const Config &config, TypeTable &types);

    // Returns the settings for an actor of these props. Errors: BAD_VALUE (no such mailbox).
    Result<MailboxSettings> of(const Props &props) const;

    // Return the default limits of a mailbox, for the number and the bytes of its messages.
    int64_t capacity() const { return capacity_; }
    int64_t size() const { return size_; }

    // Returns how many messages an actor can stash if its props set no limit.
    int64_t stash_capacity() const { return stash_capacity_; }

    // So many small messages may wait in any queue, so that one flood does not stop all actors.
    static constexpr uint32_t kFew = 16;

    // Returns whether other messages take so much memory that this queue must refuse this one.
    bool crowded(const Envelope &message, const auto &queue) const {
        return message.heavy() ? is_filled_without(message) : is_filled(1) && queue.waiting() >= kFew;
    }

    // Returns whether this part (2: a half) of the memory for all mailboxes is taken.
    bool is_filled(int part) const;

    // Messages that were accepted may exceed all limits, until they take so many bytes more.
    size_t overdraft() const { return overdraft_; }
    bool is_overdrawn() const;

  private:
    bool is_filled_without(const Envelope &message) const;

    const Config &config_;
    TypeTable &types_;
    const int64_t capacity_;
    const int64_t size_;
    const size_t size_of_all_;
    const size_t overdraft_;
    const int64_t stash_capacity_;
};

}  // namespace motet
