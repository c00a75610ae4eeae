// The resource of a node says which program has made a span, and where it runs.
// Source: the semantic conventions of OpenTelemetry, and its specification of environment variables.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/trace/span.h"

namespace motet {

// Returns the name of the program with this command line. For an interpreter, that is the script, module, archive or
// class that it runs. language: see the setting system.language.
std::string program_name(std::span<const std::string> command, std::string_view language);

// Returns the attributes of this process. Each of these replaces what comes before it: service.name, host.name and
// process.pid; the given attributes; OTEL_RESOURCE_ATTRIBUTES; OTEL_SERVICE_NAME; the setting otlp.resource.
std::vector<Attribute> resource_of_process(std::string_view language, std::vector<Attribute> given,
                                           std::string_view setting);

}  // namespace motet
