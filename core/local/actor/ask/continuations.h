// Continuations holds the handlers of one actor instance that wait for futures. Each continues in a turn of the actor,
// as a part of the handling of its original message.
//
// When a future is complete, a tick goes into the mailbox, also into a full one. The handler continues when the actor
// takes the tick. The tick has no effect if the instance has ended meanwhile.
//
// Knows: futures, ticks. Must never know: what a continuation does.
#pragma once

#include <map>
#include <memory>

#include "core/local/actor/ask/future.h"

namespace motet {

class Cell;
class Context;

// Its destructor frees all that it holds, whether it has run or not.
class Continuation {
  public:
    virtual ~Continuation() = default;

    // Returns the same codes as Behavior::receive(). The context has the original message.
    virtual Code run(Context &context, const Future &future) = 0;
};

// Only turns of the actor use it.
class Continuations {
  public:
    static constexpr size_t kMax = 100'000;  // that wait at a time

    struct Entry {
        Ptr<Future> future;
        Envelope *message = nullptr;  // the original one
        std::unique_ptr<Continuation> continuation;

        ~Entry();
    };

    explicit Continuations(Cell &owner) : owner_(owner) {}

    bool empty() const { return entries_.empty(); }

    // Runs the continuation when the future is complete, and takes it unless there is an error. Errors: INVALID_STATE
    // (no message is handled), QUEUE_FULL (too many wait), NO_MEMORY.
    Code add(const Ptr<Future> &future, const Context &context, std::unique_ptr<Continuation> &continuation);

    // Takes a tick that has reached the front of the mailbox, and returns its entry; nullptr if that was cancelled.
    std::unique_ptr<Entry> take(Envelope *tick);

    // Ends all continuations without running them. A reply that they have not seen becomes a dead letter.
    void cancel_all();

  private:
    Cell &owner_;
    uint64_t last_ = 0;
    std::map<uint64_t, std::unique_ptr<Entry>> entries_;
};

}  // namespace motet
