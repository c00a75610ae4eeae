// Continuations holds the handlers of one actor instance that wait for futures. Each continues in a turn of the actor,
// as a part of the handling of its original message.
//
// When a future is complete, a tick goes into the mailbox, also into a full one. The handler continues when the actor
// takes the tick. The tick has no effect if the instance has ended meanwhile.
//
// One continuation at a time can be exclusive: the actor then handles nothing else until it has run. Its tick would be
// stuck behind the waiting messages, so it is kept here, and the future only wakes the actor.
//
// Knows: futures, ticks. Must never know: what a continuation does.
#pragma once

#include <map>
#include <memory>

#include "core/local/actor/ask/future.h"
#include "core/local/actor/cell.h"
#include "core/local/actor/monitor/waiting_handlers.h"

namespace motet {

class Context;
class RunSpan;

// Its destructor frees all that it holds, whether it has run or not.
class Continuation {
  public:
    virtual ~Continuation() = default;

    // Returns the same codes as Behavior::receive(). The context has the original message.
    virtual Code run(Context &context, const Future &future) = 0;

    // Returns the incarnation of the ask that it waits for, so that cycles can be found; 0: it waits for none.
    virtual uint64_t awaited_ask(const Future &future) const { return future.ask_number(); }
};

// Only turns of the actor use it.
class Continuations {
  public:
    static constexpr size_t kMax = 100'000;  // that wait at a time

    struct Entry {
        Ptr<Future> future;
        Envelope *message = nullptr;  // the original one
        std::unique_ptr<Continuation> continuation;
        std::shared_ptr<RunSpan> span;  // of its handler; mostly nullptr
        Envelope *tick = nullptr;       // of an exclusive one, until it is taken

        ~Entry();
    };

    explicit Continuations(Cell &owner);
    ~Continuations();

    std::shared_ptr<RunSpan> span;  // of the running handler, which its continuations share; mostly nullptr

    bool empty() const { return entries_.empty(); }

    // Runs the continuation when the future is complete, and takes it unless there is an error. Errors: INVALID_STATE
    // (no message is handled, or it is the second exclusive one), QUEUE_FULL (too many wait), NO_MEMORY.
    Code add(const Ptr<Future> &future, const Context &context, std::unique_ptr<Continuation> &continuation,
             bool is_exclusive = false);

    // Returns whether an exclusive continuation waits.
    bool has_exclusive() const { return exclusive_ != nullptr; }

    // Returns the tick of the exclusive continuation, or nullptr until its future is complete. REQUIRES:
    // has_exclusive().
    Envelope *take_exclusive_tick();

    // Takes a tick that has reached the front of the mailbox, and returns its entry; nullptr if that was cancelled.
    std::unique_ptr<Entry> take(Envelope *tick);

    // Follows each continuation that has run.
    void note_end();

    // Ends all continuations without running them. A reply that they have not seen becomes a dead letter.
    void cancel_all();

  private:
    class Limit;

    void limit(const Envelope &handled);
    void show_wait();

    Cell &owner_;
    Ptr<WaitingHandlers::Slot> slot_;
    Ptr<Limit> limit_;       // of a method that waits here, since no meter shows that
    Nanos limited_at_ = -1;  // negative: the timer is not set
    uint64_t last_ = 0;
    Entry *exclusive_ = nullptr;
    std::map<uint64_t, std::unique_ptr<Entry>> entries_;
};

// Returns the continuations of an actor if one of them is exclusive, and nullptr otherwise.
inline Continuations *exclusive_continuations(const Cell &cell) {
    const ColdState *cold = cell.state().cold_if_any();
    return cold && cold->continuations && cold->continuations->has_exclusive() ? cold->continuations.get() : nullptr;
}

}  // namespace motet
