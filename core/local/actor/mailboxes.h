// Mailboxes holds the configured kinds of mailboxes of a system, and the memory limit for all of them.
// Knows: names, settings. Must never know: actors.
#pragma once

#include "core/base/config/config.h"
#include "core/local/actor/backlog.h"
#include "core/local/actor/props.h"
#include "core/local/message/type_table.h"

namespace motet {

class Mailboxes {
  public:
    Mailboxes(const Config &config, TypeTable &types);

    // Returns the settings for an actor of these props. Errors: BAD_VALUE (no such mailbox).
    Result<MailboxSettings> of(const Props &props) const;

    // Returns the default limit of a mailbox for the bytes of its messages.
    int64_t size() const { return size_; }

    // Returns how many messages an actor can stash if its props set no limit.
    int64_t stash_capacity() const { return stash_capacity_; }

    // Returns whether other messages take so much memory that the process must refuse this one.
    bool crowded(const Envelope &message) const;

    // Returns whether this part (2: a half) of the memory for all mailboxes is taken.
    bool is_filled(int part) const;

  private:
    const Config &config_;
    TypeTable &types_;
    const int64_t capacity_;
    const int64_t size_;
    const size_t size_of_all_;
    const int64_t stash_capacity_;
};

}  // namespace motet
