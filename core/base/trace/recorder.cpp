#include "core/base/trace/recorder.h"

#include <algorithm>
#include <cmath>

#include "core/base/assertion.h"

namespace motet {
namespace {

constexpr uint64_t kRandomBits = uint64_t{1} << 56;

// This is the consistent probability sampling of OpenTelemetry: a trace below a threshold is not sampled. If nodes have
// different ratios, all of them sample the traces of the lowest ratio.
uint64_t rejection_threshold(double ratio) {
    return static_cast<uint64_t>(std::llround((1.0 - std::clamp(ratio, 0.0, 1.0)) * static_cast<double>(kRandomBits)));
}

// A context has no field for its depth. So the lowest 20 bits of a span id hold a mark and the depth, and every
// language passes it on. A span from elsewhere has the depth 0, unless it has the mark by chance.
constexpr uint64_t kDepthBits = 0xff;
constexpr uint64_t kMarkBits = 0xfff00;
constexpr uint64_t kDepthMark = 0xd3900;

uint64_t depth_of(const TraceContext &context) {
    return (context.span & kMarkBits) == kDepthMark ? context.span & kDepthBits : 0;
}

TraceContext with_depth(TraceContext context, uint64_t depth) {
    context.span = (context.span & ~(kMarkBits | kDepthBits)) | kDepthMark | depth;
    return context;
}

}  // namespace

SpanRecorder::SpanRecorder(bool on, double ratio, size_t capacity, uint64_t seed, size_t baggage_size)
    : on_(on), threshold_(rejection_threshold(ratio)), capacity_(capacity), seed_(seed), baggage_(baggage_size) {}

SpanRecorder::~SpanRecorder() { take(); }

// Returns a new generator for each draw. So threads share only a counter.
Random SpanRecorder::random() { return Random::keyed(seed_, draws_.fetch_add(1, std::memory_order_relaxed)); }

TraceContext SpanRecorder::root() {
    Random generator = random();
    TraceContext context = TraceContext::root(generator, false);
    if (context.trace_low % kRandomBits >= threshold_) {
        context.flags |= TraceContext::kSampled;
    }
    return with_depth(context, 0);
}

TraceContext SpanRecorder::below(const TraceContext &parent) {
    if (!records(parent)) {
        return parent;
    }
    Random generator = random();
    return with_depth(parent.child(generator), depth_of(parent));
}

std::unique_ptr<Span> SpanRecorder::start(std::string_view name, SpanKind kind, const TraceContext &parent, Now now) {
    return std::make_unique<Span>(name, kind, parent.none() ? root() : below(parent), parent.span, now);
}

std::unique_ptr<Span> SpanRecorder::start_handler(std::string_view name, const TraceContext &message, Now now) {
    MOTET_ASSERT(records(message));
    if (const uint64_t depth = depth_of(message) + 1; depth <= kMaxDepth) {
        return std::make_unique<Span>(name, SpanKind::consumer, with_depth(below(message), depth), message.span, now);
    }
    std::unique_ptr<Span> first = start(name, SpanKind::consumer, {}, now);
    first->link = message;
    first->context = baggage_.receive(first->context, baggage_.get(message));
    return first;
}

void SpanRecorder::finish(std::unique_ptr<Span> span, Now now, Code code, std::string_view message) {
    if (!records(span->context)) {
        return;
    }
    if (queued_.fetch_add(1, std::memory_order_relaxed) >= capacity_) {
        queued_.fetch_sub(1, std::memory_order_relaxed);
        count_dropped(1);
        return;
    }
    span->end(now, code, message);
    Span *mine = span.release();
    mine->next = head_.load(std::memory_order_relaxed);
    while (!head_.compare_exchange_weak(mine->next, mine, std::memory_order_release, std::memory_order_relaxed)) {
    }
}

std::vector<std::unique_ptr<Span>> SpanRecorder::take() {
    std::vector<std::unique_ptr<Span>> spans;
    for (Span *span = head_.exchange(nullptr, std::memory_order_acquire); span != nullptr; span = span->next) {
        spans.emplace_back(span);
    }
    std::reverse(spans.begin(), spans.end());
    queued_.fetch_sub(spans.size(), std::memory_order_relaxed);
    return spans;
}

}  // namespace motet
