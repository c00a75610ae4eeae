// The two hooks through which a feature can take part in the turns of an actor. An InputGate decides whether the actor
// may take its next message, and an OutputGate decides what happens to the messages that it sends. Most actors have
// neither, and pay only for one test of a flag.
//
// A gate must not make the loop of the actor know why it is closed. That belongs to the module that implements it.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "core/base/clock.h"
#include "core/local/actor/mailbox/inbox.h"
#include "core/local/message/actor_ref.h"

namespace motet {

class Cell;

// What an input gate lets pass.
enum class Passage : uint8_t {
    nothing,    // it may not even start. The gate wakes the actor when that changes
    lifecycle,  // it may start, restart and stop, but its messages wait. It asks again after a while
    messages,
};

// A simple gate only overrides allows_handlers(), and can be shared by many actors.
class InputGate {
  public:
    virtual ~InputGate() = default;

    // ---- From any thread

    // Returns false while the actor must not begin to handle messages.
    virtual bool allows_handlers() const = 0;

    // Returns whether messages that wait for the gate will be admitted soon, so that an orderly close waits for them.
    virtual bool opens_soon() const { return false; }

    // Continues "the actor ..." with what it waits for, for the text of a timeout. Empty: there is nothing to add.
    // in_detail: the reader is a member. Otherwise the text names no address and no error.
    virtual std::string describe_wait(bool /*in_detail*/) const { return {}; }

    // Is offered each message of a built-in type on its way to the mailbox. Returns true if it has taken the message.
    virtual bool intercept(Envelope * /*message*/) { return false; }

    // ---- In a turn of the actor

    virtual Passage passage() { return allows_handlers() ? Passage::messages : Passage::lifecycle; }

    // Takes the next message, which is that of the mailbox unless the gate has messages of its own.
    virtual Inbox::Popped take(Cell &cell);
    virtual bool has_message() const { return false; }
};

// Holds back what a handler sends, until the gate knows that the outcome of the handler stands.
class OutputGate {
  public:
    virtual ~OutputGate() = default;

    // ---- In a turn of the actor

    // A handler begins. nullptr: an instance is created, which counts as one handler with its PreStart or PostRestart.
    virtual void begin(const Envelope *message) = 0;

    // The handler has ended, with its continuations. After a failure, the gate notifies the asker. withdraw(): the
    // handler has not run after all.
    virtual void end(Code code, std::string_view text) = 0;
    virtual void withdraw() = 0;

    // Drops all that the running handler has sent and still sends. The actor is about to stop.
    virtual void cut_off() = 0;

    // The actor has terminated.
    virtual void close() = 0;

    // ---- From any thread

    // Makes the running handler fail at its end, whatever it returns.
    virtual void abort(Code code, std::string_view text) = 0;

    // Does the same if the handler has begun before this time, and returns whether it has. If it waits for a future, it
    // ends in the next turn of the actor.
    virtual bool abort_if_older(Nanos time, std::string_view text) = 0;

    // Returns whether the running handler has a message of the input gate, which keeps it until it was handled. So the
    // message is never stashed, and never a dead letter.
    virtual bool owns_message() const = 0;

    // Returns whether that message comes again if the handler fails, or since it has failed. The gate then logs that.
    virtual bool repeats_failure() const = 0;

    // Returns the trace context of the running handler. Its span belongs to the gate, which knows its final outcome.
    virtual TraceContext trace() const = 0;

    // Takes a message, and sends it after the handler. Without a target, it is an event. message can be nullptr.
    // Errors: NO_MEMORY, QUEUE_FULL.
    virtual Code send(const ActorRef *target, Envelope *message) MOTET_OUTWARD = 0;

    // Returns the ref through which the running handler asks the target.
    virtual Ref ask_target(ActorRef &target) = 0;
};

// The gates of one actor. Each is optional.
struct Gates {
    std::shared_ptr<InputGate> input;
    std::shared_ptr<OutputGate> output;
};

// The output gate of the handler that runs on this thread; mostly nullptr.
class CurrentGate {
  public:
    explicit CurrentGate(OutputGate *gate) : outer_(std::exchange(current_, gate)) {}
    ~CurrentGate() { current_ = outer_; }
    CurrentGate(const CurrentGate &) = delete;
    CurrentGate &operator=(const CurrentGate &) = delete;

    static OutputGate *get() { return current_; }

  private:
    static constinit thread_local OutputGate *current_ __attribute__((tls_model("initial-exec")));
    OutputGate *outer_;
};

}  // namespace motet
