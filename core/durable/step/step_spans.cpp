#include "core/durable/step/step_spans.h"

#include <algorithm>

#include "core/base/trace/baggage.h"
#include "core/durable/step/origin.h"
#include "core/durable/step/stored_message.h"
#include "core/local/actor/cell.h"

namespace motet::durable {

static bool is_reminder_row(const store::Message &message) { return !message.name.empty() && !message.is_of_task; }

// Both times are rounded down, and a call must not seem to begin before its caller.
Nanos wait_of_stored(const store::Message &message, store::Millis now) {
    const store::Millis since =
        is_reminder_row(message) && message.due < store::kAtClaim ? message.due : message.stored;
    return std::min(since > 0 && since < now ? now - since - 1 : 0, kMaxDelay / kMillisecond) * kMillisecond;
}

// Outcomes and reminders have no span of a sender to pair with, so they are internal. The caller of a post that wants a
// reply may still wait, so only a delay of minutes takes that out of its trace.
static void describe_stored(Run &run, const store::Message &message, store::Millis now) {
    const Origin origin = Origin::of(message);
    const bool is_reminder = is_reminder_row(message);
    const bool is_outcome = origin.kind == Origin::Kind::outcome;
    run.kind = is_reminder || is_outcome ? SpanKind::internal
               : origin.is_awaited()     ? SpanKind::server
                                         : SpanKind::consumer;
    run.attempt = message.attempts + 1;
    run.waited = wait_of_stored(message, now);
    run.is_late = is_reminder || run.waited / kMillisecond > kLongestGapInTrace * (origin.is_awaited() ? 30 : 1);
    if (run.kind == SpanKind::server && (run.is_late || message.attempts > 0)) {
        run.kind = SpanKind::internal;  // the span of its caller has ended, or has its partner
    }
}

constexpr char kBeforeBaggage = '\n';  // no tracestate begins with it

std::string stored_trace(System &system, const TraceContext &trace, bool is_of_call) {
    if (trace.none()) {
        return {};
    }
    std::string bytes(TraceContext::kSize, '\0');
    trace.to_bytes(reinterpret_cast<uint8_t *>(bytes.data()));
    if (is_of_call && trace.baggage() != 0) {
        bytes += kBeforeBaggage + system.recorder().baggage().get(trace);
    } else {
        bytes += tracestate_in(system.recorder().baggage().get(trace));
    }
    return bytes;
}

TraceContext restored_trace(System &system, std::string_view stored) {
    const size_t size = std::min(stored.size(), TraceContext::kSize);
    const TraceContext trace = TraceContext::from_bytes(view_of(stored).data(), size);
    const std::string_view rest = stored.substr(size);
    if (rest.empty()) {
        return trace;
    }
    return system.recorder().baggage().receive(trace, rest[0] == kBeforeBaggage ? std::string(rest.substr(1))
                                                                                : tracestate_member(rest));
}

TraceContext cause_of(System &system, const store::Message &message) {
    if (message.trace.empty()) {
        return is_reminder_row(message) && system.recorder().is_on() ? system.recorder().root() : TraceContext();
    }
    const TraceContext cause = restored_trace(system, message.trace);
    const std::string attempt = message.is_of_task && cause.sampled() ? Origin::of(message).trace : "";
    return attempt.empty() ? cause : restored_trace(system, attempt);
}

StepSpans::~StepSpans() {
    for (std::unique_ptr<Span> &send : sends_) {
        finish_with_outcome(system_, std::move(send), Code::OK, {});
    }
}

TraceContext StepSpans::begin(const Cell &actor, const Envelope &message, const store::Message *stored, LoadTime load) {
    const Now now = system_.clock().now();
    Run described = run_of_message(actor, message);
    if (stored) {
        describe_stored(described, *stored, now.wall / kMillisecond);
    }
    described.loaded = std::max<Nanos>(load.until - std::max(load.from, now.mono - described.waited), 0);
    Span &span = run.emplace(system_, described).span();
    if (stored && stored->trace.empty()) {
        span.link = {};
    }
    if (stored && is_reminder_row(*stored)) {
        span.set("motet.reminder", stored->name);
    }
    return span.context;
}

TraceContext StepSpans::add_send(std::string_view type, const std::string &receiver, const TraceContext &trace) {
    return sends_.emplace_back(start_send(system_, SpanKind::producer, type, receiver, trace))->context;
}

// A step that has failed has sent nothing. But if its outcome is unknown, its posts may arrive, and need their parents.
void StepSpans::fail(Code code, std::string_view text) {
    if (run) {
        run->note_outcome(code, text);
    }
    for (std::unique_ptr<Span> &send : std::exchange(sends_, {})) {
        if (code == Code::OUTCOME_UNKNOWN) {
            finish_with_outcome(system_, std::move(send), code, text);
        }
    }
}

}  // namespace motet::durable
