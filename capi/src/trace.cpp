#include <motet/binding/support.h>
#include <motet/trace.h>

#include <cstring>

#include "capi/src/objects.h"
#include "core/base/trace/baggage.h"
#include "core/base/trace/context.h"
#include "core/base/trace/import.h"
#include "core/features/ticket/tickets.h"
#include "core/local/message/span_change.h"

using motet::TraceContext;
using namespace motet::capi;

static_assert(MOTET_TRACE_SIZE == TraceContext::kSize && MOTET_TRACEPARENT_SIZE == TraceContext::kTraceparentSize);

const uint8_t *motet_trace_enter(const uint8_t *trace) { return motet::CurrentTrace::enter(trace); }

int64_t motet_trace_format(const uint8_t *trace, size_t trace_size, char *buffer, size_t capacity) {
    return guard_number([&]() -> int64_t {
        if (trace == nullptr || buffer == nullptr || capacity <= MOTET_TRACEPARENT_SIZE) {
            return MOTET_E_INVALID;
        }
        const TraceContext context = TraceContext::from_bytes(trace, trace_size);
        if (context.none()) {
            return MOTET_E_INVALID;
        }
        const std::string text = motet::is_baggage_carrier(context) ? "" : context.to_traceparent();
        std::memcpy(buffer, text.c_str(), text.size() + 1);
        return static_cast<int64_t>(text.size());
    });
}

int64_t motet_trace_parse(const char *traceparent, uint8_t *buffer, size_t capacity) {
    if (traceparent == nullptr || buffer == nullptr || capacity < MOTET_TRACE_SIZE) {
        return MOTET_E_INVALID;
    }
    auto context = TraceContext::from_traceparent(traceparent);
    if (!context) {
        return MOTET_E_MALFORMED;
    }
    context->to_bytes(buffer);
    return MOTET_TRACE_SIZE;
}

motet_error_t *motet_trace_import(motet_system_t *system, const char *traceparent, const char *tracestate,
                                  const char *baggage, motet_bytes_t **out) {
    return on_node(system,
                   {cleared(out), {"traceparent", traceparent}, {"tracestate", tracestate}, {"baggage", baggage}},
                   [&](motet::Node &node) -> motet::Status {
                       const TraceContext context =
                           motet::import_context(node.system().recorder().baggage(), traceparent, tracestate, baggage);
                       uint8_t bytes[MOTET_TRACE_SIZE];
                       context.to_bytes(bytes);
                       *out = new motet_bytes{std::string(bytes, bytes + (context.none() ? 0 : sizeof bytes))};
                       return {};
                   });
}

struct motet_span : OfProcess {
    motet::Ptr<motet::System> system;
    std::unique_ptr<motet::Span> span;  // none after a hand-off
    uint8_t trace[MOTET_TRACE_SIZE];
};

motet_error_t *motet_span_start(motet_system_t *system, const char *name, const uint8_t *trace, size_t trace_size,
                                motet_span_t **out) {
    return on_node(system, {cleared(out), {"name", name}}, [&](Node &node) -> Status {
        if (!is_trace(trace, trace_size)) {
            return bad_trace(trace_size);
        }
        motet::System &owner = node.system();
        TraceContext parent = to_trace(trace, trace_size);
        auto span = std::make_unique<motet_span>();
        span->system = motet::Ptr<motet::System>(&owner);
        const bool is_carrier = motet::is_baggage_carrier(parent);
        span->span = owner.recorder().start(name, motet::SpanKind::internal, is_carrier ? TraceContext() : parent,
                                            owner.clock().now());
        if (is_carrier) {
            motet::BaggageTable &table = owner.recorder().baggage();
            span->span->context = table.receive(span->span->context, table.get(parent));
        }
        span->span->context.to_bytes(span->trace);
        *out = span.release();
        return {};
    });
}

const uint8_t *motet_span_trace(const motet_span_t *span) { return span->trace; }

void motet_span_set(motet_span_t *span, const char *key, const char *value) {
    guard_or(0, [&] {
        if (span != nullptr && span->span && key != nullptr && value != nullptr) {
            span->span->set(key, std::string(value));
        }
        return 0;
    });
}

int32_t motet_trace_annotate(const motet_system_t *system, const uint8_t *trace, size_t trace_size, const uint8_t *data,
                             size_t size) {
    return guard_or(0, [&]() -> int32_t {
        const motet::Result<motet::Ptr<motet::Node>> node = find_node(system);
        if (!node.ok()) {
            return 0;
        }
        motet::System &owner = node.value()->system();
        const motet::Now now = owner.clock().now();
        std::optional<motet::SpanChange> change = motet::read_span_change(to_bytes(data, size), now.wall);
        if (!change || !is_trace(trace, trace_size)) {
            return MOTET_E_INVALID;
        }
        const bool has_content = !change->attributes.empty() || !change->text.empty();
        if (!owner.recorder().is_on() && has_content && owner.log().admit("notes on spans", now.mono, 1)) {
            owner.log().warning("what handlers put on their current span is lost, because Motet exports no spans; set "
                                "OTEL_EXPORTER_OTLP_ENDPOINT or trace.export");
        }
        return owner.recorder().open_spans().change(to_trace(trace, trace_size), std::move(*change)) ? 1 : 0;
    });
}

static motet::Status add_baggage(motet_span &span, std::string_view header) {
    span.check();
    motet::Result<TraceContext> added =
        span.system->recorder().baggage().add(to_trace(span.trace, MOTET_TRACE_SIZE), header);
    if (added.ok()) {
        added.value().to_bytes(span.trace);
    }
    return std::move(added.status());
}

motet_error_t *motet_span_set_baggage(motet_span_t *span, const char *key, const char *value) {
    return guard({{"span", span}, {"key", key}, {"value", value}}, [&]() -> motet::Status {
        motet::Result<std::string> member = motet::baggage_member(key, value);
        return member.ok() ? add_baggage(*span, member.value()) : std::move(member.status());
    });
}

motet_error_t *motet_span_add_baggage(motet_span_t *span, const char *header) {
    return guard({{"span", span}, {"header", header}}, [&]() -> motet::Status { return add_baggage(*span, header); });
}

// part_of: returns the wanted part of the baggage.
static motet::Status read_baggage(motet_system_t *system, const uint8_t *trace, size_t trace_size, const auto &part_of,
                                  motet_bytes_t **out) {
    if (!is_trace(trace, trace_size)) {
        return bad_trace(trace_size);
    }
    return use_found(find_node(system), [&](motet::Node &node) {
        *out = new motet_bytes{part_of(node.system().recorder().baggage().get(to_trace(trace, trace_size)))};
        return motet::Status();
    });
}

motet_error_t *motet_trace_baggage(motet_system_t *system, const uint8_t *trace, size_t trace_size, const char *key,
                                   motet_bytes_t **out) {
    const auto value_in = [key](std::string_view baggage) { return motet::baggage_value(baggage, key); };
    return guard({{"key", key}, cleared(out)}, [&] { return read_baggage(system, trace, trace_size, value_in, out); });
}

motet_error_t *motet_trace_baggage_header(motet_system_t *system, const uint8_t *trace, size_t trace_size,
                                          motet_bytes_t **out) {
    return guard({cleared(out)},
                 [&] { return read_baggage(system, trace, trace_size, motet::without_tracestate, out); });
}

motet_error_t *motet_trace_state(motet_system_t *system, const uint8_t *trace, size_t trace_size, motet_bytes_t **out) {
    return guard({cleared(out)}, [&] { return read_baggage(system, trace, trace_size, motet::tracestate_in, out); });
}

motet_error_t *motet_span_hand_off(motet_span_t *span, motet_bytes_t **out) {
    return guard({{"span", span}, cleared(out)}, [&]() -> motet::Status {
        span->check();
        if (!span->span) {
            return {motet::Code::INVALID_STATE, "the span was already handed off; a span has only one ticket"};
        }
        auto bytes = std::make_unique<motet_bytes>();
        motet::Result<std::string> ticket = span->system->extensions().find<motet::Tickets>()->hand_off(span->span);
        if (!ticket.ok()) {
            return std::move(ticket.status());
        }
        bytes->bytes = std::move(ticket.value());
        *out = bytes.release();
        return {};
    });
}

void motet_span_end(motet_span_t *span, int32_t code, const char *message) {
    guard_or(0, [&] {
        std::unique_ptr<motet_span> owned(span);
        if (span != nullptr && span->inherited()) {
            (void)span->span.release();  // its end takes a lock, which a thread of the parent may have held
        } else if (span != nullptr && span->span) {
            motet::System &system = *span->system;
            system.recorder().finish(std::move(span->span), system.clock().now(), static_cast<motet::Code>(code),
                                     message == nullptr ? "" : message);
        }
        return 0;
    });
}
