// The numbers of the fields that Motet uses in the messages of OTLP.
// Source: the .proto files of opentelemetry-proto, and google/rpc/status.proto.
#pragma once

#include <cstdint>

namespace motet::otlp {

// Spans and metrics have the same numbers in these three: ExportTraceServiceRequest, ResourceSpans and ScopeSpans.
struct RequestField {
    static constexpr uint32_t resources = 1;
};
struct ResourceItemsField {
    static constexpr uint32_t resource = 1, scopes = 2;
};
struct ScopeItemsField {
    static constexpr uint32_t scope = 1, items = 2;
};

struct ResourceField {
    static constexpr uint32_t attributes = 1;
};
struct ScopeField {
    static constexpr uint32_t name = 1;
};
struct KeyValueField {
    static constexpr uint32_t key = 1, value = 2;
};
struct AnyValueField {
    static constexpr uint32_t text = 1, boolean = 2, integer = 3, real = 4, array = 5, map = 6, bytes = 7;
};
struct ListField {  // ArrayValue and KeyValueList
    static constexpr uint32_t values = 1;
};

struct SpanField {
    static constexpr uint32_t trace_id = 1, span_id = 2, state = 3, parent = 4, name = 5, kind = 6, start = 7, end = 8,
                              attributes = 9, dropped_attributes = 10, events = 11, dropped_events = 12, links = 13,
                              dropped_links = 14, status = 15, flags = 16;
};
struct EventField {
    static constexpr uint32_t time = 1, name = 2, attributes = 3;
};
struct LinkField {
    static constexpr uint32_t trace_id = 1, span_id = 2, attributes = 4;
};
struct SpanStatusField {
    static constexpr uint32_t message = 2, code = 3;
};

struct MetricField {
    static constexpr uint32_t name = 1, description = 2, unit = 3, gauge = 5, sum = 7, histogram = 9;
};
struct DataField {  // Gauge, Sum and Histogram
    static constexpr uint32_t points = 1, temporality = 2, is_monotonic = 3;
};
struct PointField {  // NumberDataPoint and HistogramDataPoint
    static constexpr uint32_t start = 2, time = 3;
};
struct NumberField : PointField {
    static constexpr uint32_t value = 4, attributes = 7;
};
struct HistogramField : PointField {
    static constexpr uint32_t count = 4, sum = 5, buckets = 6, bounds = 7, attributes = 9;
};

// The answers of a collector: ExportTraceServiceResponse, ExportTracePartialSuccess, and the Status of a failure.
struct ResponseField {
    static constexpr uint32_t partial_success = 1;
};
struct ReportField {
    static constexpr uint32_t rejected = 1, message = 2;
};

}  // namespace motet::otlp
