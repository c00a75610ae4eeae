#include "core/base/config/otel_variables.h"

#include <cstdlib>

#include "core/base/text.h"

namespace motet {

static std::string otel_variable(const std::string &name) {
    const char *value = std::getenv(("OTEL_" + name).c_str());
    return value ? value : "";
}

static bool are_spans_off() {
    const std::string exporters = otel_variable("TRACES_EXPORTER");
    return folded(otel_variable("SDK_DISABLED")) == "true" ||
           (!exporters.empty() && exporters.find("otlp") == std::string::npos);
}

std::string otlp_variable(const std::string &signal, const std::string &option) {
    const std::string own = otel_variable("EXPORTER_OTLP_" + signal + "_" + option);
    return own.empty() ? otel_variable("EXPORTER_OTLP_" + option) : own;
}

std::string otlp_url(const std::string &signal, const std::string &path) {
    const std::string url = otlp_variable(signal, "ENDPOINT");
    if (otlp_variable(signal, "PROTOCOL") == "grpc" || !(url.starts_with("http://") || url.starts_with("https://"))) {
        return "";
    }
    const bool is_shared = otel_variable("EXPORTER_OTLP_" + signal + "_ENDPOINT").empty();
    return is_shared ? url.substr(0, url.find_last_not_of('/') + 1) + path : url;
}

bool environment_wants_spans() { return !otlp_url("TRACES", "").empty() && !are_spans_off(); }

std::string describe_unusable_variables() {
    return otlp_variable("TRACES", "ENDPOINT").empty() || are_spans_off() || environment_wants_spans()
               ? ""
               : "no spans are exported: the endpoint in OTEL_EXPORTER_OTLP_* is not for HTTP, and Motet does not "
                 "speak gRPC; set trace.export, and set otlp.endpoint to a URL such as http://127.0.0.1:4318";
}

}  // namespace motet
