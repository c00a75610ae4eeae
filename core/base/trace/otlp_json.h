// Translates a request of OTLP from Protocol Buffers to JSON, for files and for collectors that ask for it.
// Source: OpenTelemetry protocol specification, JSON Protobuf encoding.
#pragma once

#include <string>

namespace motet::otlp {

// Return one line, without a line break. REQUIRES: this process has written the request.
std::string spans_as_json(const std::string &request);
std::string metrics_as_json(const std::string &request);

}  // namespace motet::otlp
