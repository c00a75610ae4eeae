// Report is what a collector says in the body of its answer.
// Source: https://opentelemetry.io/docs/specs/otlp, OTLP/HTTP Response
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace motet::otlp {

struct Report {
    uint64_t rejected = 0;  // spans or data points of a request that has succeeded in part
    std::string reason;     // one short line, or empty
};

// Read a body with any bytes. type: its Content-Type. The body of a failure can also be the text of a proxy.
Report report_of_success(std::string_view type, const std::string &body);
Report report_of_failure(std::string_view type, const std::string &body);

}  // namespace motet::otlp
