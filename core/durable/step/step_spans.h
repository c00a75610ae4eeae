// Connects stored work to its cause, and records the spans of a step.
// Knows: which work is late. Must never know: how a step is stored.
#pragma once

#include "core/local/actor/run_span.h"
#include "core/store/store.h"

namespace motet::durable {

// Backends decide about a trace after some seconds, and search long ones badly. So later work starts one of its own.
constexpr store::Millis kLongestGapInTrace = 10'000;

// Convert between a context and its bytes in the store, which include its tracestate. Only a call keeps its
// baggage, because other work can be stored for long.
std::string stored_trace(System &system, const TraceContext &trace, bool is_of_call = false);
TraceContext restored_trace(System &system, std::string_view stored);

// Returns the context that has caused a stored message. A reminder is the beginning of its story if it has no cause, so
// it then gets a new trace.
TraceContext cause_of(System &system, const store::Message &message);

// Returns how long a stored message has waited, since it was stored or, as a reminder, was due.
Nanos wait_of_stored(const store::Message &message, store::Millis now);

// When an actor has begun to load its state, and when its instance had started. Both are on the monotonic clock.
struct LoadTime {
    Nanos from = 0;
    Nanos until = 0;
};

// The spans of one step, which end when this is destroyed. That is after the commit, because a constraint or a lost
// claim can still make the step fail.
class StepSpans {
  public:
    explicit StepSpans(System &system) : system_(system) {}
    ~StepSpans();

    // Starts the span of the handler, and returns its context. stored: the row of the message, or nullptr.
    // REQUIRES: the trace of the message is recorded.
    TraceContext begin(const Cell &actor, const Envelope &message, const store::Message *stored, LoadTime load);

    // Starts the span of a post or task, and returns its context. Parameters: see start_send().
    TraceContext add_send(std::string_view type, const std::string &receiver, const TraceContext &trace);

    void fail(Code code, std::string_view text);

    std::optional<RunSpan> run;

  private:
    System &system_;
    std::vector<std::unique_ptr<Span>> sends_;
};

}  // namespace motet::durable
