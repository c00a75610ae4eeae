// Converts spans to OTLP JSON, the text form of the OpenTelemetry protocol.
// Source: OpenTelemetry protocol specification, JSON Protobuf encoding.
#pragma once

#include <memory>
#include <span>
#include <string>
#include <vector>

#include "core/base/trace/span.h"

namespace motet {

// Returns one ExportTraceServiceRequest in one line, without a line break. resource: attributes of the process.
std::string otlp_json(std::span<const std::unique_ptr<Span>> spans, const std::vector<Attribute> &resource);

}  // namespace motet
