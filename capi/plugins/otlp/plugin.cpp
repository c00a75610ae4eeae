#include "capi/plugins/otlp/plugin.h"

#include <curl/curl.h>
#include <unistd.h>

#include <exception>
#include <memory>

#include "capi/plugins/otlp/metrics_exporter.h"
#include "capi/plugins/otlp/sender.h"
#include "core/base/config/otel_variables.h"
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
            return "headers: expected is name=value, with commas between several";
        }
        headers.push_back(item.substr(0, equal) + ": " + item.substr(equal + 1));
        at = comma + 1;
    }
    return "";
}

// Returns the problem with a setting, without the prefix of its key.
std::string read_settings(const Config &config, SenderSettings &settings) {
    const std::string base = config.text("otlp.endpoint");
    if (!base.starts_with("http://") && !base.starts_with("https://")) {
        const bool secret = base.find('@') != std::string::npos;  // it can contain a password
        return "endpoint: " + (secret ? "the value" : "\"" + base + "\"") +
               " does not begin with http:// or https://, as http://127.0.0.1:4318 does";
    }
    settings.endpoint = base.substr(0, base.find_last_not_of('/') + 1) + settings.signal.path;
    // The headers of the environment can be secrets, so they go only to its endpoint.
    if (const std::string url = otlp_url(settings.signal.name, settings.signal.path);
        !url.empty() && !config.is_set("otlp.endpoint")) {
        settings.endpoint = url;
        for (const auto &[name, value] : keys_and_values(otlp_variable(settings.signal.name, "HEADERS"))) {
            settings.headers.push_back(printable(name + ": " + value));
        }
    }
    settings.ca_file = config.text("otlp.ca-file");
    settings.timeout = std::chrono::milliseconds(config.duration("otlp.timeout") / kMillisecond);
    if (!settings.ca_file.empty() && access(settings.ca_file.c_str(), R_OK) != 0) {
        return "ca-file: the file " + settings.ca_file + " cannot be read";
    }
    return read_headers(config.text("otlp.headers"), settings.headers);
}

class Collector final : public OtlpSink {
  public:
    explicit Collector(SenderSettings settings) : sender_(std::move(settings)) {}

    Status send(const std::string &request, size_t &lost) override {
        try {
            const Outcome outcome = sender_.send(request.data(), request.size(), lost);
            return outcome.ok() ? Status() : Status(static_cast<Code>(outcome.code), without_secrets(outcome.message));
        } catch (const std::exception &exception) {
            return {Code::NO_MEMORY, exception.what()};
        }
    }

    void hurry(Nanos within) override { sender_.hurry(std::chrono::nanoseconds(within)); }

  private:
    Sender sender_;
};

Result<std::unique_ptr<OtlpSink>> open_collector(Signal signal, const Config &config) {
    static const CURLcode ready = curl_global_init(CURL_GLOBAL_DEFAULT);
    if (ready != CURLE_OK) {
        return Status(Code::NO_MEMORY, "libcurl cannot be used");
    }
    SenderSettings settings;
    settings.signal = signal;
    if (const std::string wrong = read_settings(config, settings); !wrong.empty()) {
        return Status(Code::BAD_VALUE, without_secrets("otlp." + wrong));
    }
    return std::unique_ptr<OtlpSink>(std::make_unique<Collector>(std::move(settings)));
}

}  // namespace

Status export_spans(Node &node) {
    const Config &config = node.system().config();
    Result<std::unique_ptr<OtlpSink>> collector = open_collector(kSpans, config);
    return collector.ok() ? node.export_spans(std::move(collector.value())) : std::move(collector.status());
}

Status export_metrics(Node &node) {
    const Config &config = node.system().config();
    Result<std::unique_ptr<OtlpSink>> collector = open_collector(kMetrics, config);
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
