// Stash holds messages that an actor has put aside for later. It survives a restart. Only turns of the actor use it.
// Knows: its limits, the inbox of its actor. Must never know: why a message waits.
#pragma once

#include <functional>
#include <utility>
#include <vector>

#include "core/base/status.h"
#include "core/local/actor/flow/forwarding.h"
#include "core/local/message/message.h"

namespace motet {

class Cell;

class Stash {
  public:
    // entity: see Forwarding::Backlog.
    explicit Stash(Cell &owner, std::string entity = {}) : owner_(owner), backlog_(std::move(entity)) {}
    ~Stash();

    int64_t size() const { return size_; }

    // Appends a message, and always takes it. A Terminated always fits, and its watch lasts until it is taken again.
    // So does each tell at an actor with Forwarding, which has accepted it.
    // Errors: MAILBOX_FULL, INVALID_STATE (it is a lifecycle signal), NO_MEMORY (message is nullptr).
    Code push(Envelope *message);

    // Returns the last message that push() has refused for lack of room; nullptr if there is none since the last
    // unstash.
    const Envelope *refused() const { return refused_; }
    void forget_refused();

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
    bool has_room_for(Envelope &message);
    void count(const Envelope &message, int sign);
    void report();

    Cell &owner_;
    EnvelopeList messages_;
    int64_t size_ = 0;
    int64_t bytes_ = 0;
    Forwarding::Backlog backlog_;
    Envelope *refused_ = nullptr;
};

// Called when a handler has ended with this code. Returns whether it has only passed on the error of the full stash.
// That is not a failure of the actor, which continues after drop_overflow(). An actor with an output gate fails all the
// same, because it must forget what the dropped step has changed.
bool is_stash_overflow(Cell &cell, Code code);

// Makes a dead letter of the message that has not fitted. message: the one that the handler has got, which can be only
// the tick of a timer whose message a binding keeps.
void drop_overflow(Cell &cell, const Envelope &message);

}  // namespace motet
