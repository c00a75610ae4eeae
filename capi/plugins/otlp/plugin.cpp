#include "capi/plugins/otlp/plugin.h"

#include <curl/curl.h>
#include <unistd.h>

#include <exception>
#include <memory>

#include "capi/plugins/otlp/metrics_exporter.h"
#include "capi/plugins/otlp/sender.h"
#include "core/base/config/otel_variables.h"
#include "core/base/config/value.h"
#include "core/base/text.h"
#include "core/base/trace/baggage.h"
#include "core/base/trace/exporter.h"

namespace motet::otlp {
namespace {

// Converts "name=value,..." to HTTP headers. Returns the problem with invalid text.
std::string read_headers(const std::string &text, std::vector<std::string> &headers) {
    for (size_t at = 0; at < text.size();) {
        const size_t comma = std::min(text.find(',', at), text.size());
        const std::string item = text.substr(at, comma - at);
        const size_t equal = item.find('=');
        if (equal == std::string::npos || equal == 0 || item.find_first_of("\r\n") != std::string::npos) {
            return "otlp.headers: expected is name=value, with commas between several";
        }
        headers.push_back(item.substr(0, equal) + ": " + item.substr(equal + 1));
        at = comma + 1;
    }
    return "";
}

// The functions below return the problem with a setting or variable.

// The headers of the environment can be secrets, so they go only to its endpoint.
std::string read_endpoint(const Config &config, SenderSettings &settings) {
    const Signal &signal = settings.signal;
    OtelVariable source{"otlp.endpoint", config.text("otlp.endpoint")};
    settings.endpoint = source.value.substr(0, source.value.find_last_not_of('/') + 1) + signal.path;
    const auto [name, protocol] = otlp_variable(signal.name, "PROTOCOL");
    settings.is_json = folded(protocol) == "http/json";
    if (!config.is_set("otlp.endpoint")) {
        if (!protocol.empty() && !settings.is_json && folded(protocol) != "http/protobuf") {
            return name + ": Motet does not speak " + excerpt(protocol) + "; set otlp.endpoint to the collector's " +
                   "port for HTTP, such as http://127.0.0.1:4318, or set " + signal.setting + " to off";
        }
        if (const std::string url = otlp_url(signal.name, signal.path); !url.empty()) {
            source = otlp_variable(signal.name, "ENDPOINT");
            settings.endpoint = url;
            for (const auto &[key, value] : keys_and_values(otlp_variable(signal.name, "HEADERS").value)) {
                settings.headers.push_back(printable(key + ": " + value));
            }
        }
    }
    if (!source.value.starts_with("http://") && !source.value.starts_with("https://")) {
        const bool secret = source.value.find('@') != std::string::npos;  // it can contain a password
        return source.name + ": " + (secret ? "the value" : excerpt(source.value)) +
               " does not begin with http:// or https://, as http://127.0.0.1:4318 does";
    }
    return read_headers(config.text("otlp.headers"), settings.headers);
}

std::string read_certificates(const Config &config, SenderSettings &settings) {
    const OtelVariable own{"otlp.ca-file", config.text("otlp.ca-file")};
    const OtelVariable authority = own.value.empty() ? otlp_variable(settings.signal.name, "CERTIFICATE") : own;
    const OtelVariable certificate = otlp_variable(settings.signal.name, "CLIENT_CERTIFICATE");
    const OtelVariable key = otlp_variable(settings.signal.name, "CLIENT_KEY");
    for (const auto &[name, file] : {authority, certificate, key}) {
        if (!file.empty() && access(file.c_str(), R_OK) != 0) {
            const bool is_content = file.find("-----BEGIN") != std::string::npos;  // it can be a secret key
            return name + (is_content ? ": expected is the name of a file, and not its content"
                                      : ": the file " + printable(file) + " cannot be read");
        }
    }
    if (certificate.value.empty() != key.value.empty()) {
        return (key.value.empty() ? certificate.name + " needs " + key.name : key.name + " needs " + certificate.name);
    }
    settings.ca_file = authority.value;
    settings.certificate_file = certificate.value;
    settings.key_file = key.value;
    return "";
}

std::chrono::milliseconds read_timeout(const Config &config, Logger &log, const Signal &signal) {
    constexpr int64_t kHour = 3'600'000;
    if (const auto [name, text] = otlp_variable(signal.name, "TIMEOUT");
        !text.empty() && !config.is_set("otlp.timeout")) {
        if (const int64_t given = parse_integer(text).value_or(0); given > 0 && given <= kHour) {
            return std::chrono::milliseconds(given);
        }
        log.warning(name + " is ignored: it is " + excerpt(text) + ", and expected are milliseconds, up to an hour");
    }
    return std::chrono::milliseconds(config.duration("otlp.timeout") / kMillisecond);
}

class Collector final : public OtlpSink {
  public:
    explicit Collector(SenderSettings settings) : sender_(std::move(settings)) {}

    Status send(const std::string &request, size_t &lost) override {
        try {
            const Outcome outcome = sender_.send(request, lost);
            return outcome.ok() ? Status() : Status(static_cast<Code>(outcome.code), without_secrets(outcome.message));
        } catch (const std::exception &exception) {
            return {Code::NO_MEMORY, exception.what()};
        }
    }

    void hurry(Nanos within) override { sender_.hurry(std::chrono::nanoseconds(within)); }

  private:
    Sender sender_;
};

Result<std::unique_ptr<OtlpSink>> open_collector(Signal signal, System &system) {
    static const CURLcode ready = curl_global_init(CURL_GLOBAL_DEFAULT);
    if (ready != CURLE_OK) {
        return Status(Code::NO_MEMORY, "libcurl cannot be used");
    }
    SenderSettings settings;
    settings.signal = signal;
    settings.warn = [&system, signal](const std::string &text) {
        if (const std::optional<std::string> more = system.log().admit(signal.path, system.clock().mono(), 1)) {
            system.log().warning(without_secrets(text) + *more);
        }
    };
    settings.timeout = read_timeout(system.config(), system.log(), signal);
    std::string wrong = read_endpoint(system.config(), settings);
    wrong = wrong.empty() ? read_certificates(system.config(), settings) : wrong;
    if (!wrong.empty()) {
        return Status(Code::BAD_VALUE, without_secrets(wrong));
    }
    return std::unique_ptr<OtlpSink>(std::make_unique<Collector>(std::move(settings)));
}

}  // namespace

Status export_spans(Node &node) {
    Result<std::unique_ptr<OtlpSink>> collector = open_collector(kSpans, node.system());
    return collector.ok() ? node.export_spans(std::move(collector.value())) : std::move(collector.status());
}

Status export_metrics(Node &node) {
    const Config &config = node.system().config();
    Result<std::unique_ptr<OtlpSink>> collector = open_collector(kMetrics, node.system());
    if (!collector.ok()) {
        return std::move(collector.status());
    }
    const auto exporter = std::make_shared<MetricsExporter>(node, std::move(collector.value()));
    Status started = exporter->start(config.duration("metrics.interval"));
    if (started.ok()) {
        node.before_end([exporter] { exporter->finish(); });
    }
    return started;
}

}  // namespace motet::otlp
