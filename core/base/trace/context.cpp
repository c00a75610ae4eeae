#include "core/base/trace/context.h"

#include <algorithm>

#include "core/base/text.h"

namespace motet {
namespace {

constexpr uint8_t kFormat = 0;

void put_number(uint8_t *bytes, uint64_t number) {
    for (int i = 0; i < 8; ++i) {
        bytes[i] = static_cast<uint8_t>(number >> (56 - 8 * i));
    }
}

uint64_t get_number(const uint8_t *bytes) {
    uint64_t number = 0;
    for (int i = 0; i < 8; ++i) {
        number = (number << 8) | bytes[i];
    }
    return number;
}

// Parses at most 16 digits. W3C allows only lower case.
std::optional<uint64_t> parse_hex(std::string_view text) {
    uint64_t number = 0;
    for (char c : text) {
        if (c >= '0' && c <= '9') {
            number = (number << 4) | static_cast<uint64_t>(c - '0');
        } else if (c >= 'a' && c <= 'f') {
            number = (number << 4) | static_cast<uint64_t>(c - 'a' + 10);
        } else {
            return std::nullopt;
        }
    }
    return number;
}

uint64_t nonzero(Random &random) {
    uint64_t id = 0;
    while (id == 0) {
        id = random.next();
    }
    return id;
}

}  // namespace

TraceContext TraceContext::root(Random &random, bool sampled) {
    TraceContext context;
    context.trace_high = random.next();
    context.trace_low = nonzero(random);
    context.span = nonzero(random);
    // OpenTelemetry for Go up to 1.41 and for Rust up to 0.31 drop a trace with kRandom. So it is only passed on.
    context.flags = sampled ? kSampled : 0;
    return context;
}

TraceContext TraceContext::child(Random &random) const {
    TraceContext context = *this;
    if (!none()) {
        context.span = nonzero(random);
    }
    return context;
}

void TraceContext::to_bytes(uint8_t *bytes) const {
    bytes[0] = kFormat;
    put_number(bytes + 1, trace_high);
    put_number(bytes + 9, trace_low);
    put_number(bytes + 17, span);
    bytes[25] = flags;
}

TraceContext TraceContext::from_bytes(const uint8_t *bytes, size_t size) {
    TraceContext context = from_local_bytes(bytes, size);
    context.set_baggage(0);
    return context;
}

TraceContext TraceContext::from_local_bytes(const uint8_t *bytes, size_t size) {
    TraceContext context;
    if (bytes == nullptr || size != kSize || bytes[0] != kFormat) {
        return context;
    }
    context.trace_high = get_number(bytes + 1);
    context.trace_low = get_number(bytes + 9);
    context.span = get_number(bytes + 17);
    context.flags = bytes[25];
    return context.none() || context.span == 0 ? TraceContext{} : context;
}

std::string TraceContext::to_traceparent() const {
    return none() ? std::string()
                  : "00-" + trace_id_hex(*this) + "-" + span_id_hex(span) + "-" + hex(flags & kKnownFlags, 2);
}

std::optional<TraceContext> TraceContext::from_traceparent(std::string_view text) {
    text.remove_prefix(std::min(text.find_first_not_of(" \t"), text.size()));
    text = text.substr(0, text.find_last_not_of(" \t") + 1);
    if (text.size() < kTraceparentSize || text[2] != '-' || text[35] != '-' || text[52] != '-') {
        return std::nullopt;
    }
    auto version = parse_hex(text.substr(0, 2));
    auto high = parse_hex(text.substr(3, 16));
    auto low = parse_hex(text.substr(19, 16));
    auto span = parse_hex(text.substr(36, 16));
    auto flags = parse_hex(text.substr(53, 2));
    if (!version || !high || !low || !span || !flags || *version == 0xff || (*high | *low) == 0 || *span == 0) {
        return std::nullopt;
    }
    // A later version can have more fields after these four, but only after a dash.
    bool longer = text.size() > kTraceparentSize;
    if (longer && (*version == 0 || text[kTraceparentSize] != '-')) {
        return std::nullopt;
    }
    return TraceContext{*high, *low, *span, static_cast<uint8_t>(*flags & kKnownFlags)};
}

std::string in_trace(const TraceContext &context) {
    return context.sampled() ? " in trace " + trace_id_hex(context) : "";
}

std::string trace_id_hex(const TraceContext &context) {
    return hex(context.trace_high, 16) + hex(context.trace_low, 16);
}

std::string span_id_hex(uint64_t span) { return hex(span, 16); }

}  // namespace motet
