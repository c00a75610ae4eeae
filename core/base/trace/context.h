// TraceContext identifies the trace of a message, as defined by W3C. Every envelope has one.
// Source: W3C Trace Context, level 2.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/random.h"

namespace motet {

struct TraceContext {
    // This byte layout never changes: 1 format (0), 16 trace id, 8 span id, 1 flags.
    static constexpr size_t kSize = 26;
    static constexpr uint8_t kSampled = 1;  // the sender can have recorded it
    static constexpr uint8_t kRandom = 2;   // the low 7 bytes of the trace id are random
    static constexpr uint8_t kKnownFlags = kSampled | kRandom;
    static constexpr uint8_t kMaxBaggageNumber = 63;  // it has the other six bits of the flags
    static constexpr size_t kTraceparentSize = 55;

    // The ids as numbers. On the wire, their most significant byte comes first.
    uint64_t trace_high = 0;
    uint64_t trace_low = 0;
    uint64_t span = 0;
    uint8_t flags = 0;

    bool none() const { return (trace_high | trace_low) == 0; }
    bool sampled() const { return (flags & kSampled) != 0; }

    // The number of its baggage in the BaggageTable of this node; 0: none. It has no meaning on another node.
    uint8_t baggage() const { return flags >> 2; }
    void set_baggage(uint8_t number) { flags = static_cast<uint8_t>((flags & kKnownFlags) | number << 2); }

    // Starts a new trace with a first span.
    static TraceContext root(Random &random, bool sampled);

    // Returns a new span of the same trace, with the same flags. Without a trace, returns an empty context.
    TraceContext child(Random &random) const;

    // Writes kSize bytes.
    void to_bytes(uint8_t *bytes) const;

    // Reads the bytes of to_bytes(), without the number of the baggage. Returns an empty context for another size or
    // format, or if an id is zero.
    static TraceContext from_bytes(const uint8_t *bytes, size_t size);

    // Does the same for bytes that have not left this node, and keeps that number.
    static TraceContext from_local_bytes(const uint8_t *bytes, size_t size);

    // Returns the value of a traceparent header; empty without a trace.
    std::string to_traceparent() const;

    // Parses the value of a traceparent header. Returns nothing if it is malformed: then start a new trace.
    static std::optional<TraceContext> from_traceparent(std::string_view text);

    bool operator==(const TraceContext &) const = default;
};

// Returns the hexadecimal digits of an id in lower case, as in W3C and OTLP.
std::string trace_id_hex(const TraceContext &context);
std::string span_id_hex(uint64_t span);

// Returns " in trace ID" for a line of the log; empty unless the trace is sampled, because no backend has it then.
std::string in_trace(const TraceContext &context);

}  // namespace motet
