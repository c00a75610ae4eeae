// A Gate makes each handler of an actor a step, and holds back what the step sends until it is safe. It also decides
// when the actor takes its next message, and has messages of its own. core/features/durable implements it.
// Knows: when handlers begin and end. Must never know: what makes a step safe.
#pragma once

#include <string>
#include <string_view>
#include <utility>

#include "core/local/message/actor_ref.h"

namespace motet {

class Gate {
  public:
    virtual ~Gate() = default;

    // ---- In a turn of the actor

    // Returns whether the actor may start, or take its next lifecycle signal or message. If not, it gets a nudge later.
    virtual bool is_open() = 0;

    // take() returns a message of the gate; nullptr if the next one comes from the mailbox.
    virtual bool has_message() const = 0;
    virtual Envelope *take(bool mailbox_has_one) = 0;

    // Returns false if a message must go back into the mailbox. The gate is then closed until it admits it.
    virtual bool admits(const Envelope &message) = 0;

    // Handles a motet.Post in place of the actor.
    virtual Status accept_post(const Envelope &post) = 0;

    // A handler begins. nullptr: an instance is created, in one step with its PreStart or PostRestart.
    virtual void begin(const Envelope *message) = 0;

    // The handler has ended, with its continuations. After a failure, the gate notifies the asker. withdraw(): the
    // handler has not run after all.
    virtual void end(Code code, std::string_view text) = 0;
    virtual void withdraw() = 0;

    // Drops the open step, and all that its handler still sends. The actor is about to stop.
    virtual void cut_off() = 0;

    // The actor has terminated.
    virtual void close() = 0;

    // ---- From any thread

    // Makes the open step fail at its end, whatever its handler returns.
    virtual void abort(Code code, std::string_view text) = 0;

    // Returns whether the open step handles a message of the gate. That is never stashed, and never a dead letter.
    virtual bool owns_message() const = 0;

    // Takes the tick of a continuation, which must overtake the mailbox.
    virtual void resume(Envelope *tick) = 0;

    // Takes a message, and sends it after the open step. Without a target, it is an event. message can be nullptr.
    // Errors: NO_MEMORY, QUEUE_FULL.
    virtual Code send(const ActorRef *target, Envelope *message) MOTET_OUTWARD = 0;

    // Returns the ref for an ask in the open step.
    virtual Ref ask_target(ActorRef &target) = 0;

    // Returns how many messages take() has returned.
    virtual int64_t taken() const = 0;

    // Returns whether it has never opened, and will not soon.
    virtual bool is_stuck() const = 0;

    // Continues "the actor ..." with what it waits for; empty: nothing.
    virtual std::string describe_wait() const = 0;
};

// The gate of the handler that runs on this thread; mostly nullptr.
class CurrentGate {
  public:
    explicit CurrentGate(Gate *gate) : outer_(std::exchange(current_, gate)) {}
    ~CurrentGate() { current_ = outer_; }
    CurrentGate(const CurrentGate &) = delete;
    CurrentGate &operator=(const CurrentGate &) = delete;

    static Gate *get() { return current_; }

  private:
    static constinit thread_local Gate *current_ __attribute__((tls_model("initial-exec")));
    Gate *outer_;
};

}  // namespace motet
