// Context is what a behavior sees of its actor while it handles one message.
// Knows: the actor and the message. Must never know: what the behavior does.
#pragma once

#include <string>

#include "core/local/actor/cell.h"

namespace motet {

// The trace of this thread, for calls that have no context: the one that the program has entered, or else that of the
// handler that runs. A handler begins without an entered trace, and its end restores the previous one.
class CurrentTrace {
  public:
    explicit CurrentTrace(const TraceContext &trace) : outer_(std::exchange(current_, {&trace, nullptr})) {}
    ~CurrentTrace() { current_ = outer_; }
    CurrentTrace(const CurrentTrace &) = delete;
    CurrentTrace &operator=(const CurrentTrace &) = delete;

    static TraceContext get() {
        if (current_.entered) [[unlikely]] {
            return TraceContext::from_local_bytes(current_.entered, TraceContext::kSize);
        }
        return current_.of_handler ? *current_.of_handler : TraceContext();
    }

    // See motet_trace_enter().
    static const uint8_t *enter(const uint8_t *trace) { return std::exchange(current_.entered, trace); }

  private:
    struct Traces {
        const TraceContext *of_handler;
        const uint8_t *entered;
    };

    static constinit thread_local Traces current_ __attribute__((tls_model("initial-exec")));
    const Traces outer_;
};

class Context {
  public:
    Context(Cell &cell, const Envelope *envelope, const TraceContext &trace)
        : cell_(cell), envelope_(envelope), trace_(trace) {}

    Cell &self() const { return cell_; }
    System &system() const { return cell_.system(); }
    const TraceContext &trace() const { return trace_; }
    const Envelope *envelope() const { return envelope_; }

    // These send with the trace of this handler. The sender is this actor, but forward() keeps the original one.
    Code tell(ActorRef &target, TypeId type, Bytes payload) { return target.tell(type, payload, &cell_, trace_); }
    Code reply(TypeId type, Bytes payload) {
        return answer(cell_, envelope_ ? envelope_->sender() : nullptr, type, payload, trace_);
    }
    Code forward(ActorRef &target);

    // Returns whether this actor has forwarded the message before; see is_among_hops().
    bool has_forwarded() const { return envelope_ && is_among_hops(cell_, *envelope_); }

    // Does the same as reply(), for any actor. asker can be nullptr. An answer that cannot be delivered is a dead
    // letter, and the result is OK. Another code means that the answer is invalid, or that there was no memory for it.
    static Code answer(const ActorRef &self, const ActorRef *asker, TypeId type, Bytes payload,
                       const TraceContext &trace);

    // Keep the present message for later; see Stash.
    Code stash();
    int64_t unstash_all();

    // For a proxy, which keeps messages for another actor, and so leaves out its own signals. An ask fails if the stash
    // is full.
    void stash_or_drop();

    // Makes the present message a dead letter. why: for its log line, and for the error of an ask.
    void drop(Code cause, std::string_view why = {});

    // Describes the failure that the handler is about to return. Returns code.
    Code fail(Code code, std::string text);

  private:
    Cell &cell_;
    const Envelope *envelope_;
    const TraceContext &trace_;
};

}  // namespace motet
