#include "capi/plugins/otlp/plugin.h"

#include <curl/curl.h>
#include <unistd.h>

#include <cstdio>
#include <exception>

#include "capi/plugins/otlp/sender.h"

namespace motet::otlp {
namespace {

std::string text_of(motet_config_t *config, const char *key) { return motet_config_get(config, key); }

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

Outcome open(motet_config_t *config, void **sender) {
    SenderSettings settings;
    settings.endpoint = text_of(config, "trace.otlp.endpoint");
    settings.ca_file = text_of(config, "trace.otlp.ca-file");
    settings.timeout = std::chrono::duration_cast<std::chrono::milliseconds>(
        std::chrono::nanoseconds(motet_config_duration(config, "trace.otlp.timeout")));
    if (settings.endpoint.rfind("http://", 0) != 0 && settings.endpoint.rfind("https://", 0) != 0) {
        const bool secret = settings.endpoint.find('@') != std::string::npos;  // it can contain a password
        return {MOTET_E_BAD_VALUE, "trace.otlp.endpoint: " + (secret ? "the value" : "\"" + settings.endpoint + "\"") +
                                       " does not begin with http:// or https://, as "
                                       "http://127.0.0.1:4318/v1/traces does"};
    }
    if (std::string wrong = read_headers(text_of(config, "trace.otlp.headers"), settings.headers); !wrong.empty()) {
        return {MOTET_E_BAD_VALUE, std::move(wrong)};
    }
    if (!settings.ca_file.empty() && access(settings.ca_file.c_str(), R_OK) != 0) {
        return {MOTET_E_BAD_VALUE, "trace.otlp.ca-file: the file " + settings.ca_file + " cannot be read"};
    }
    *sender = new Sender(std::move(settings));
    return {};
}

// Returns the result of body, and copies its message.
template <typename Body> int32_t told(char *problem, size_t capacity, Body &&body) {
    Outcome outcome{MOTET_E_NO_MEMORY, ""};
    try {
        outcome = body();
    } catch (const std::exception &exception) {
        outcome.message = exception.what();
    }
    std::snprintf(problem, capacity, "%s", outcome.message.c_str());
    return outcome.code;
}

}  // namespace
}  // namespace motet::otlp

int32_t motet_otlp_open(motet_config_t *config, void **sender, char *problem, size_t capacity) {
    static const CURLcode ready = curl_global_init(CURL_GLOBAL_DEFAULT);
    return motet::otlp::told(problem, capacity, [&]() -> motet::otlp::Outcome {
        return ready == CURLE_OK ? motet::otlp::open(config, sender)
                                 : motet::otlp::Outcome{MOTET_E_NO_MEMORY, "libcurl cannot be used"};
    });
}

int32_t motet_otlp_send(void *sender, const char *request, size_t size, size_t *lost, char *problem, size_t capacity) {
    return motet::otlp::told(problem, capacity,
                             [&] { return static_cast<motet::otlp::Sender *>(sender)->send(request, size, *lost); });
}

void motet_otlp_hurry(void *sender, int64_t within) {
    static_cast<motet::otlp::Sender *>(sender)->hurry(std::chrono::nanoseconds(within));
}

void motet_otlp_close(void *sender) { delete static_cast<motet::otlp::Sender *>(sender); }
