// Stash holds messages that an actor has put aside for later. It survives a restart. Only turns of the actor use it.
// Knows: its limits, the inbox of its actor. Must never know: why a message waits.
#pragma once

#include <functional>
#include <vector>

#include "core/base/status.h"
#include "core/local/message/message.h"

namespace motet {

class Cell;

class Stash {
  public:
    explicit Stash(Cell &owner) : owner_(owner) {}
    ~Stash();

    int64_t size() const { return size_; }

    // Appends a message, and always takes it. Errors: MAILBOX_FULL, NO_MEMORY (message is nullptr).
    Code push(Envelope *message);

    // Appends a message that has waited in the mailbox, also beyond the limits.
    void keep(Envelope *message);

    // Takes messages and puts them before all others, also beyond the limits.
    void push_front(std::vector<Envelope *> &messages);

    // Takes the oldest message; nullptr if there is none.
    Envelope *pop();

    // Takes all messages, the oldest first.
    std::vector<Envelope *> pop_all();

    // Takes all messages that meet a condition.
    EnvelopeList pop_if(const std::function<bool(const Envelope &)> &is_wanted);

    // Moves all messages before those that wait for the actor, the oldest first. Returns their number.
    int64_t unstash_all();

  private:
    Cell &owner_;
    EnvelopeList messages_;
    int64_t size_ = 0;
};

}  // namespace motet
