#include "core/base/trace/otlp_json.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <protozero/pbf_reader.hpp>
#include <ranges>

#include "core/base/assertion.h"
#include "core/base/base64.h"
#include "core/base/text.h"
#include "core/base/trace/otlp_fields.h"

namespace motet::otlp {
namespace {

using Json = nlohmann::ordered_json;

// clang-format off
enum class Type {
    text, id, bytes, boolean, small, fixed32, int64, fixed64, real, packed_fixed64, packed_real,
    // Messages
    resource, scope, key_value, any_value, array, map,
    spans_request, resource_spans, scope_spans, span, event, link, status,
    metrics_request, resource_metrics, scope_metrics, metric, numbers, histograms, number, histogram,
};
// clang-format on

enum class Count { one, many, many_or_empty };  // the last is written even without an item

struct JsonField {
    Type owner;
    uint32_t number;
    const char *name;
    Type type;
    Count count = Count::one;
};

// In the order of their owners.
constexpr JsonField kJsonFields[] = {
    {Type::resource, ResourceField::attributes, "attributes", Type::key_value, Count::many_or_empty},
    {Type::scope, ScopeField::name, "name", Type::text},
    {Type::key_value, KeyValueField::key, "key", Type::text},
    {Type::key_value, KeyValueField::value, "value", Type::any_value},
    {Type::any_value, AnyValueField::text, "stringValue", Type::text},
    {Type::any_value, AnyValueField::boolean, "boolValue", Type::boolean},
    {Type::any_value, AnyValueField::integer, "intValue", Type::int64},
    {Type::any_value, AnyValueField::real, "doubleValue", Type::real},
    {Type::any_value, AnyValueField::array, "arrayValue", Type::array},
    {Type::any_value, AnyValueField::map, "kvlistValue", Type::map},
    {Type::any_value, AnyValueField::bytes, "bytesValue", Type::bytes},
    {Type::array, ListField::values, "values", Type::any_value, Count::many_or_empty},
    {Type::map, ListField::values, "values", Type::key_value, Count::many_or_empty},

    {Type::spans_request, RequestField::resources, "resourceSpans", Type::resource_spans, Count::many},
    {Type::resource_spans, ResourceItemsField::resource, "resource", Type::resource},
    {Type::resource_spans, ResourceItemsField::scopes, "scopeSpans", Type::scope_spans, Count::many},
    {Type::scope_spans, ScopeItemsField::scope, "scope", Type::scope},
    {Type::scope_spans, ScopeItemsField::items, "spans", Type::span, Count::many},
    {Type::span, SpanField::trace_id, "traceId", Type::id},
    {Type::span, SpanField::span_id, "spanId", Type::id},
    {Type::span, SpanField::state, "traceState", Type::text},
    {Type::span, SpanField::parent, "parentSpanId", Type::id},
    {Type::span, SpanField::name, "name", Type::text},
    {Type::span, SpanField::kind, "kind", Type::small},
    {Type::span, SpanField::start, "startTimeUnixNano", Type::fixed64},
    {Type::span, SpanField::end, "endTimeUnixNano", Type::fixed64},
    {Type::span, SpanField::attributes, "attributes", Type::key_value, Count::many_or_empty},
    {Type::span, SpanField::dropped_attributes, "droppedAttributesCount", Type::small},
    {Type::span, SpanField::events, "events", Type::event, Count::many},
    {Type::span, SpanField::dropped_events, "droppedEventsCount", Type::small},
    {Type::span, SpanField::links, "links", Type::link, Count::many},
    {Type::span, SpanField::dropped_links, "droppedLinksCount", Type::small},
    {Type::span, SpanField::status, "status", Type::status},
    {Type::span, SpanField::flags, "flags", Type::fixed32},
    {Type::event, EventField::time, "timeUnixNano", Type::fixed64},
    {Type::event, EventField::name, "name", Type::text},
    {Type::event, EventField::attributes, "attributes", Type::key_value, Count::many_or_empty},
    {Type::link, LinkField::trace_id, "traceId", Type::id},
    {Type::link, LinkField::span_id, "spanId", Type::id},
    {Type::link, LinkField::attributes, "attributes", Type::key_value, Count::many},
    {Type::status, SpanStatusField::message, "message", Type::text},
    {Type::status, SpanStatusField::code, "code", Type::small},

    {Type::metrics_request, RequestField::resources, "resourceMetrics", Type::resource_metrics, Count::many},
    {Type::resource_metrics, ResourceItemsField::resource, "resource", Type::resource},
    {Type::resource_metrics, ResourceItemsField::scopes, "scopeMetrics", Type::scope_metrics, Count::many},
    {Type::scope_metrics, ScopeItemsField::scope, "scope", Type::scope},
    {Type::scope_metrics, ScopeItemsField::items, "metrics", Type::metric, Count::many},
    {Type::metric, MetricField::name, "name", Type::text},
    {Type::metric, MetricField::description, "description", Type::text},
    {Type::metric, MetricField::unit, "unit", Type::text},
    {Type::metric, MetricField::gauge, "gauge", Type::numbers},
    {Type::metric, MetricField::sum, "sum", Type::numbers},
    {Type::metric, MetricField::histogram, "histogram", Type::histograms},
    {Type::numbers, DataField::points, "dataPoints", Type::number, Count::many},
    {Type::numbers, DataField::temporality, "aggregationTemporality", Type::small},
    {Type::numbers, DataField::is_monotonic, "isMonotonic", Type::boolean},
    {Type::histograms, DataField::points, "dataPoints", Type::histogram, Count::many},
    {Type::histograms, DataField::temporality, "aggregationTemporality", Type::small},
    {Type::number, NumberField::start, "startTimeUnixNano", Type::fixed64},
    {Type::number, NumberField::time, "timeUnixNano", Type::fixed64},
    {Type::number, NumberField::value, "asDouble", Type::real},
    {Type::number, NumberField::attributes, "attributes", Type::key_value, Count::many_or_empty},
    {Type::histogram, HistogramField::start, "startTimeUnixNano", Type::fixed64},
    {Type::histogram, HistogramField::time, "timeUnixNano", Type::fixed64},
    {Type::histogram, HistogramField::count, "count", Type::fixed64},
    {Type::histogram, HistogramField::sum, "sum", Type::real},
    {Type::histogram, HistogramField::buckets, "bucketCounts", Type::packed_fixed64},
    {Type::histogram, HistogramField::bounds, "explicitBounds", Type::packed_real},
    {Type::histogram, HistogramField::attributes, "attributes", Type::key_value, Count::many_or_empty},
};
static_assert(std::ranges::is_sorted(kJsonFields, {}, &JsonField::owner));

Json json_of_message(protozero::pbf_reader message, Type type);

// Numbers of 64 bits are strings in this JSON. Ids are hexadecimal, unlike other bytes.
Json json_of_field(protozero::pbf_reader &in, Type type) {
    Json items = nullptr;
    switch (type) {
    case Type::text:
        return in.get_string();
    case Type::id:
        return hex(in.get_bytes());
    case Type::bytes:
        return base64_of(in.get_bytes());
    case Type::boolean:
        return in.get_bool();
    case Type::small:
        return in.get_uint32();
    case Type::fixed32:
        return in.get_fixed32();
    case Type::int64:
        return std::to_string(in.get_int64());
    case Type::fixed64:
        return std::to_string(in.get_fixed64());
    case Type::real:
        return in.get_double();
    case Type::packed_fixed64:
        for (const uint64_t item : in.get_packed_fixed64()) {
            items.push_back(std::to_string(item));
        }
        return items;
    case Type::packed_real:
        for (const double item : in.get_packed_double()) {
            items.push_back(item);
        }
        return items;
    default:
        return json_of_message(in.get_message(), type);
    }
}

Json json_of_message(protozero::pbf_reader message, Type type) {
    const auto fields = std::ranges::equal_range(kJsonFields, type, {}, &JsonField::owner);
    Json object = Json::object();
    object.get_ref<Json::object_t &>().reserve(fields.size());  // to grow, it would copy all that it contains
    while (message.next()) {
        const auto field = std::ranges::find(fields, message.tag(), &JsonField::number);
        MOTET_ASSERT(field != fields.end());
        Json value = json_of_field(message, field->type);
        if (field->count == Count::one) {
            object[field->name] = std::move(value);
        } else {
            object[field->name].push_back(std::move(value));
        }
    }
    for (const JsonField &field : fields) {
        if (field.count == Count::many_or_empty) {
            object.emplace(field.name, Json::array());
        }
    }
    return object;
}

}  // namespace

std::string spans_as_json(const std::string &request) {
    return json_of_message(protozero::pbf_reader(request), Type::spans_request).dump();
}

std::string metrics_as_json(const std::string &request) {
    return json_of_message(protozero::pbf_reader(request), Type::metrics_request).dump();
}

}  // namespace motet::otlp
