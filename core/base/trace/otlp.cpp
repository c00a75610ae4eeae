#include "core/base/trace/otlp.h"

#include "core/base/json.h"
#include "core/base/trace/span_notes.h"

namespace motet {
namespace {

// Ends a list, whose items each end with a comma.
void end_list(std::string &out) { out.back() == ',' ? void(out.back() = ']') : out.push_back(']'); }

// What the program has noted replaces an attribute of the engine with the same key.
void put_attributes(std::string &out, const std::vector<Attribute> &attributes, const NotedAttributes &noted = {}) {
    const auto begin = [&out](const std::string &key) {
        out += "{\"key\":";
        put_json_text(out, key);
        out += ",\"value\":";
    };
    out += "\"attributes\":[";
    for (const auto &[key, value] : attributes) {
        if (noted.contains(key)) {
            continue;
        }
        begin(key);
        if (const auto *number = std::get_if<int64_t>(&value)) {
            out += "{\"intValue\":\"" + std::to_string(*number) + "\"}},";
        } else {
            out += "{\"stringValue\":";
            put_json_text(out, std::get<std::string>(value));
            out += "}},";
        }
    }
    for (const auto &[key, value] : noted) {
        begin(key);
        out += value + "},";
    }
    end_list(out);
}

void put_events(std::string &out, const std::vector<SpanChange> &events) {
    out += ",\"events\":[";
    for (const SpanChange &event : events) {
        out += "{\"timeUnixNano\":\"" + std::to_string(event.time) + "\",\"name\":";
        put_json_text(out, event.text);
        put_attributes(out += ',', {}, event.attributes);
        out += "},";
    }
    end_list(out);
}

void put_links(std::string &out, const TraceContext &cause, const std::vector<SpanChange> &noted) {
    const auto begin = [&out](const TraceContext &link) {
        out += "{\"traceId\":\"" + trace_id_hex(link) + "\",\"spanId\":\"" + span_id_hex(link.span) + '"';
    };
    out += ",\"links\":[";
    if (!cause.none()) {
        begin(cause);
        out += "},";
    }
    for (const SpanChange &link : noted) {
        if (const std::optional<TraceContext> other = TraceContext::from_traceparent(link.text)) {
            begin(*other);
            put_attributes(out += ',', {}, link.attributes);
            out += "},";
        }
    }
    end_list(out);
}

// A run that has failed is an error, whatever its program has said before.
void put_status(std::string &out, const Span &span, const SpanNotes &notes) {
    out += ",\"status\":{";
    if (span.has_failed() || notes.status == SpanNotes::Status::error) {
        out += "\"code\":2,\"message\":";
        put_json_text(out, span.has_failed() ? code_name(span.code) + (span.message.empty() ? "" : ": " + span.message)
                                             : notes.error);
    } else if (notes.status == SpanNotes::Status::ok) {
        out += "\"code\":1";
    }
    out += '}';
}

// OTLP has its ids in hexadecimal, unlike the JSON of Protocol Buffers. The collector's pdata 1.40.0 refuses base64.
void put_span(std::string &out, const Span &span) {
    const SpanNotes none;
    const SpanNotes &notes = span.notes ? *span.notes : none;
    out += "{\"traceId\":\"" + trace_id_hex(span.context) + "\",\"spanId\":\"" + span_id_hex(span.context.span);
    if (span.parent != 0) {
        out += "\",\"parentSpanId\":\"" + span_id_hex(span.parent);
    }
    out += "\",\"flags\":" + std::to_string(span.context.flags & TraceContext::kKnownFlags);
    if (!span.state.empty()) {
        out += ",\"traceState\":";
        put_json_text(out, span.state);
    }
    out += ",\"name\":";
    put_json_text(out, notes.name.empty() ? span.name : notes.name);
    out += ",\"kind\":" + std::to_string(static_cast<int>(span.kind));
    out += ",\"startTimeUnixNano\":\"" + std::to_string(span.start.wall);
    out += "\",\"endTimeUnixNano\":\"" + std::to_string(span.start.wall + span.duration) + "\",";
    put_attributes(out, span.attributes, notes.attributes);
    if (!notes.events.kept.empty()) {
        put_events(out, notes.events.kept);
    }
    if (!span.link.none() || !notes.links.kept.empty()) {
        put_links(out, span.link, notes.links.kept);
    }
    for (const auto &[kind, count] : {std::pair("Attributes", notes.dropped_attributes),
                                      {"Events", notes.events.dropped},
                                      {"Links", notes.links.dropped}}) {
        out += count == 0 ? "" : std::string(",\"dropped") + kind + "Count\":" + std::to_string(count);
    }
    put_status(out, span, notes);
    out += '}';
}

}  // namespace

std::string otlp_json(std::span<const std::unique_ptr<Span>> spans, const std::vector<Attribute> &resource) {
    std::string out = "{\"resourceSpans\":[{\"resource\":{";
    put_attributes(out, resource);
    out += "},\"scopeSpans\":[{\"scope\":{\"name\":\"motet\"},\"spans\":[";
    for (size_t i = 0; i < spans.size(); ++i) {
        out += i == 0 ? "" : ",";
        put_span(out, *spans[i]);
    }
    return out + "]}]}]}";
}

}  // namespace motet
