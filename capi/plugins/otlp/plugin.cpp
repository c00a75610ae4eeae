#include "capi/plugins/otlp/plugin.h"

#include <curl/curl.h>
#include <unistd.h>

#include <exception>
#include <memory>

#include "capi/plugins/otlp/metrics_exporter.h"
#include "capi/plugins/otlp/sender.h"
#include "core/base/text.h"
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

// The values of the settings of a signal.
struct Destination {
    std::string endpoint;
    std::string headers;
    std::string ca_file;
    Nanos timeout;
};

// Returns the problem with a setting, without the prefix of its key.
std::string read_settings(const Destination &given, SenderSettings &settings) {
    settings.endpoint = given.endpoint;
    settings.ca_file = given.ca_file;
    settings.timeout = std::chrono::milliseconds(given.timeout / kMillisecond);
    if (settings.endpoint.rfind("http://", 0) != 0 && settings.endpoint.rfind("https://", 0) != 0) {
        const bool secret = settings.endpoint.find('@') != std::string::npos;  // it can contain a password
        return "endpoint: " + (secret ? "the value" : "\"" + settings.endpoint + "\"") +
               " does not begin with http:// or https://, as http://127.0.0.1:4318" + settings.signal.path + " does";
    }
    if (!settings.ca_file.empty() && access(settings.ca_file.c_str(), R_OK) != 0) {
        return "ca-file: the file " + settings.ca_file + " cannot be read";
    }
    return read_headers(given.headers, settings.headers);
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

Result<std::unique_ptr<OtlpSink>> open_collector(Signal signal, const Destination &given) {
    static const CURLcode ready = curl_global_init(CURL_GLOBAL_DEFAULT);
    if (ready != CURLE_OK) {
        return Status(Code::NO_MEMORY, "libcurl cannot be used");
    }
    SenderSettings settings;
    settings.signal = signal;
    if (const std::string wrong = read_settings(given, settings); !wrong.empty()) {
        return Status(Code::BAD_VALUE, without_secrets(signal.settings + wrong));
    }
    return std::unique_ptr<OtlpSink>(std::make_unique<Collector>(std::move(settings)));
}

}  // namespace

Status export_spans(Node &node) {
    const Config &config = node.system().config();
    Result<std::unique_ptr<OtlpSink>> collector =
        open_collector(kSpans, {config.text("trace.otlp.endpoint"), config.text("trace.otlp.headers"),
                                config.text("trace.otlp.ca-file"), config.duration("trace.otlp.timeout")});
    return collector.ok() ? node.export_spans(std::move(collector.value())) : std::move(collector.status());
}

Status export_metrics(Node &node) {
    const Config &config = node.system().config();
    Result<std::unique_ptr<OtlpSink>> collector =
        open_collector(kMetrics, {config.text("metrics.otlp.endpoint"), config.text("metrics.otlp.headers"),
                                  config.text("metrics.otlp.ca-file"), config.duration("metrics.otlp.timeout")});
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
