// Writes a trace context for another node.
#pragma once

#include "core/base/trace/context.h"

namespace motet {

// Writes TraceContext::kSize bytes, without the number of the baggage.
inline void write_wire_context(TraceContext context, uint8_t *bytes) {
    context.set_baggage(0);
    context.to_bytes(bytes);
}

}  // namespace motet
