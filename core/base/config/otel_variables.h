// Reads the standard variables of OpenTelemetry that say where spans and metrics go. signal: "TRACES" or "METRICS".
// Source: the specification of OpenTelemetry, "Protocol Exporter" and "Environment Variables".
#pragma once

#include <string>

namespace motet {

// Returns OTEL_EXPORTER_OTLP_<signal>_<option>, or else OTEL_EXPORTER_OTLP_<option>; empty if neither is set.
std::string otlp_variable(const std::string &signal, const std::string &option);

// Returns the whole URL for a signal; empty if no variable names one that speaks HTTP.
// path: is appended to an endpoint that all signals share.
std::string otlp_url(const std::string &signal, const std::string &path);

// Returns whether the variables name an endpoint for spans, and none of them turns their export off.
bool environment_wants_spans();

// Returns a sentence about variables that Motet cannot obey; empty if there are none.
std::string describe_unusable_variables();

}  // namespace motet
