#include "core/base/trace/import.h"

#include <cstdint>
#include <string>

#include "core/base/hash.h"
#include "core/base/trace/baggage.h"

namespace motet {

static constexpr uint64_t kCarrierId = UINT64_MAX;

TraceContext import_context(BaggageTable &table, std::string_view traceparent, std::string_view tracestate,
                            std::string_view baggage) {
    TraceContext context = TraceContext::from_traceparent(traceparent).value_or(TraceContext());
    std::string members = without_tracestate(fitting_baggage(baggage));
    if (!context.none() && !tracestate.empty()) {
        members = fitting_baggage(tracestate_member(tracestate) + "," + members);
    }
    if (context.none() && !members.empty()) {
        context = {kCarrierId, stable_hash(members), kCarrierId, 0};  // equal baggage shares its entry in the table
    }
    return table.receive(context, members);
}

bool is_baggage_carrier(const TraceContext &context) {
    return context.trace_high == kCarrierId && context.span == kCarrierId;
}

}  // namespace motet
