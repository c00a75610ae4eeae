#include "capi/plugins/otlp/plugin.h"

#include <curl/curl.h>
#include <unistd.h>

#include <exception>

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
            return "trace.otlp.headers: expected is name=value, with commas between several";
        }
        headers.push_back(item.substr(0, equal) + ": " + item.substr(equal + 1));
        at = comma + 1;
    }
    return "";
}

Status read_settings(const Config &config, SenderSettings &settings) {
    settings.endpoint = config.text("trace.otlp.endpoint");
    settings.ca_file = config.text("trace.otlp.ca-file");
    settings.timeout = std::chrono::duration_cast<std::chrono::milliseconds>(
        std::chrono::nanoseconds(config.duration("trace.otlp.timeout")));
    if (settings.endpoint.rfind("http://", 0) != 0 && settings.endpoint.rfind("https://", 0) != 0) {
        const bool secret = settings.endpoint.find('@') != std::string::npos;  // it can contain a password
        return {Code::BAD_VALUE, "trace.otlp.endpoint: " + (secret ? "the value" : "\"" + settings.endpoint + "\"") +
                                     " does not begin with http:// or https://, as "
                                     "http://127.0.0.1:4318/v1/traces does"};
    }
    if (std::string wrong = read_headers(config.text("trace.otlp.headers"), settings.headers); !wrong.empty()) {
        return {Code::BAD_VALUE, std::move(wrong)};
    }
    if (!settings.ca_file.empty() && access(settings.ca_file.c_str(), R_OK) != 0) {
        return {Code::BAD_VALUE, "trace.otlp.ca-file: the file " + settings.ca_file + " cannot be read"};
    }
    return {};
}

class Collector final : public SpanSink {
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

}  // namespace

Status export_spans(Node &node) {
    static const CURLcode ready = curl_global_init(CURL_GLOBAL_DEFAULT);
    if (ready != CURLE_OK) {
        return {Code::NO_MEMORY, "libcurl cannot be used"};
    }
    SenderSettings settings;
    if (const Status read = read_settings(node.system().config(), settings); !read.ok()) {
        return {read.code(), without_secrets(read.message())};
    }
    return node.export_spans(std::make_unique<Collector>(std::move(settings)));
}

}  // namespace motet::otlp
