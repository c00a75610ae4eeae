// Makes a trace context from the headers of another library, such as OpenTelemetry. Such a library can have baggage
// without a span. A context needs a trace for its baggage, so it then gets a carrier: an unsampled trace with a
// reserved span id.
#pragma once

#include <string_view>

#include "core/base/trace/baggage_table.h"
#include "core/base/trace/context.h"

namespace motet {

// Leaves out what is malformed or exceeds the limits. Returns an empty context if nothing is left.
TraceContext import_context(BaggageTable &table, std::string_view traceparent, std::string_view tracestate,
                            std::string_view baggage);

// Returns whether a context only carries baggage. No span may have it as its parent.
bool is_baggage_carrier(const TraceContext &context);

}  // namespace motet
