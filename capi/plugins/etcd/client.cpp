#include "capi/plugins/etcd/client.h"

#include <curl/curl.h>
#include <sys/stat.h>

#include <fstream>

#include <nlohmann/json.hpp>

namespace motet::etcd {

using nlohmann::json;

namespace {

constexpr size_t kMaxAnswer = 64 * 1024;  // bytes
constexpr long kOk = 200;                 // of HTTP
constexpr long kBadRequest = 400;
constexpr long kUnauthorized = 401;

// Converts bytes to the form in the JSON of the gateway: RFC 4648, section 4.
std::string to_base64(const std::string &bytes) {
    static const char digits[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
    std::string text;
    for (size_t i = 0; i < bytes.size(); i += 3) {
        uint32_t group = 0;
        for (size_t j = i; j < i + 3; ++j) {
            group = group << 8 | (j < bytes.size() ? static_cast<uint8_t>(bytes[j]) : 0);
        }
        for (int shift = 18; shift >= 0; shift -= 6) {
            text += digits[group >> shift & 63];
        }
    }
    const size_t padding = (3 - bytes.size() % 3) % 3;
    return text.replace(text.size() - padding, padding, padding, '=');
}

int value_of(char digit) {
    return digit >= 'A' && digit <= 'Z'   ? digit - 'A'
           : digit >= 'a' && digit <= 'z' ? digit - 'a' + 26
           : digit >= '0' && digit <= '9' ? digit - '0' + 52
           : digit == '+'                 ? 62
           : digit == '/'                 ? 63
                                          : -1;
}

// Converts them back, up to the first invalid character.
std::string from_base64(const std::string &text) {
    std::string bytes;
    uint32_t group = 0;
    int bits = 0;
    for (const char digit : text) {
        const int value = value_of(digit);
        if (value < 0) {
            break;
        }
        group = group << 6 | static_cast<uint32_t>(value);
        if ((bits += 6) >= 8) {
            bits -= 8;
            bytes += static_cast<char>(group >> bits & 0xff);
        }
    }
    return bytes;
}

// Returns the value of a key in an object; null if it is missing.
const json &part_of(const json &object, const char *key) {
    static const json kNone;
    const auto found = object.is_object() ? object.find(key) : object.end();
    return found != object.end() ? *found : kNone;
}

// Returns a text field of an object; empty if it is missing.
std::string text_of(const json &object, const char *key) {
    const json &part = part_of(object, key);
    return part.is_string() ? part.get<std::string>() : std::string();
}

// Returns the reason of a refusal. In a stream, such as the renewal of a lease, it is in a part of the answer.
std::string reason_of(const json &answer) {
    const std::string reason = text_of(answer, "message");
    return reason.empty() ? text_of(part_of(answer, "error"), "message") : reason;
}

const json &first_of(const json &list) { return list.is_array() && !list.empty() ? list.front() : list; }

std::optional<Entry> entry_of(const json &range) {
    const json &pair = first_of(part_of(range, "kvs"));
    if (!pair.is_object()) {
        return {};
    }
    return Entry{from_base64(text_of(pair, "value")), text_of(pair, "lease")};
}

size_t take_bytes(char *bytes, size_t one, size_t count, void *into) {
    auto &answer = *static_cast<std::string *>(into);
    if (answer.size() + count * one > kMaxAnswer) {
        return 0;  // ends the request
    }
    answer.append(bytes, count * one);
    return count * one;
}

int look_whether_stopped(void *stopping, curl_off_t, curl_off_t, curl_off_t, curl_off_t) {
    return static_cast<std::atomic<bool> *>(stopping)->load() ? 1 : 0;
}

using Headers = std::unique_ptr<curl_slist, decltype(&curl_slist_free_all)>;

// Returns the headers of a request; empty if there is no memory.
Headers headers_with(const std::string &token) {
    Headers headers(curl_slist_append(nullptr, "Content-Type: application/json"), curl_slist_free_all);
    if (headers && !token.empty() && !curl_slist_append(headers.get(), ("Authorization: " + token).c_str())) {
        headers.reset();
    }
    return headers;
}

// Reads the first line of a file that only its owner may read.
Outcome read_secret(const std::string &name, std::string &secret) {
    struct stat file {};
    std::ifstream in(name);
    if (!in || stat(name.c_str(), &file) != 0 || !std::getline(in, secret)) {
        return {MOTET_E_IO, "cluster.etcd.password-file: " + name + " cannot be read, or is empty"};
    }
    if ((file.st_mode & (S_IRWXG | S_IRWXO)) != 0) {
        return {MOTET_E_BAD_VALUE, "cluster.etcd.password-file: others may read " + name + "; chmod 600 helps"};
    }
    return {};
}

int32_t code_of(CURLcode result) {
    switch (result) {
    case CURLE_OPERATION_TIMEDOUT:
        return MOTET_E_TIMEOUT;
    case CURLE_ABORTED_BY_CALLBACK:
        return MOTET_E_CLOSED;
    case CURLE_WRITE_ERROR:
        return MOTET_E_TOO_LARGE;
    default:
        return MOTET_E_TRANSPORT;
    }
}

}  // namespace

struct Client::Handle {
    CURL *curl = curl_easy_init();
    char reason[CURL_ERROR_SIZE] = "";

    ~Handle() { curl_easy_cleanup(curl); }
};

Client::Client(ClientSettings settings) : settings_(std::move(settings)), handle_(std::make_unique<Handle>()) {}

Client::~Client() = default;

Outcome Client::call(const char *path, const json &question, json &answer) {
    const bool known = !token_.empty();
    Outcome outcome = log_in();
    if (outcome.ok()) {
        outcome = post(path, question.dump(), answer);
    }
    if (known && (status_ == kBadRequest || status_ == kUnauthorized)) {  // the token can have expired
        token_.clear();
        return call(path, question, answer);
    }
    return outcome;
}

Outcome Client::log_in() {
    if (settings_.user.empty() || !token_.empty()) {
        return {};
    }
    std::string password;
    if (Outcome outcome = read_secret(settings_.password_file, password); !outcome.ok()) {
        return outcome;
    }
    json answer;
    const json question = {{"name", settings_.user}, {"password", password}};
    Outcome outcome = post("/v3/auth/authenticate", question.dump(), answer);
    token_ = text_of(answer, "token");
    return !outcome.ok() || !token_.empty() ? outcome : Outcome{MOTET_E_IO, "etcd has given the user no token"};
}

// Sends a request to the endpoints in turn, until one answers.
Outcome Client::post(const char *path, const std::string &text, json &answer) {
    Outcome outcome{MOTET_E_CLOSED, "etcd is no longer asked"};
    for (size_t tried = 0; tried < settings_.endpoints.size() && !stopping_; ++tried) {
        outcome = post_to(settings_.endpoints[endpoint_], path, text, answer);
        if (outcome.code != MOTET_E_TRANSPORT && outcome.code != MOTET_E_TIMEOUT) {
            break;
        }
        endpoint_ = (endpoint_ + 1) % settings_.endpoints.size();
    }
    return outcome;
}

Outcome Client::post_to(const std::string &endpoint, const char *path, const std::string &question, json &answer) {
    CURL *curl = handle_->curl;
    const std::string where = "etcd at " + endpoint + ": ";
    const Headers headers = headers_with(token_);
    status_ = 0;
    if (curl == nullptr || !headers) {
        return {MOTET_E_NO_MEMORY, where + "libcurl cannot be used"};
    }
    std::string body;
    const auto file = [](const std::string &name) { return name.empty() ? nullptr : name.c_str(); };
    curl_easy_reset(curl);
    curl_easy_setopt(curl, CURLOPT_NOSIGNAL, 1L);  // signals belong to the program
    curl_easy_setopt(curl, CURLOPT_URL, (endpoint + path).c_str());
    curl_easy_setopt(curl, CURLOPT_PROXY, "");
    curl_easy_setopt(curl, CURLOPT_HTTPHEADER, headers.get());
    curl_easy_setopt(curl, CURLOPT_POSTFIELDS, question.c_str());
    curl_easy_setopt(curl, CURLOPT_TIMEOUT_MS, static_cast<long>(settings_.timeout.count()));
    curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, take_bytes);
    curl_easy_setopt(curl, CURLOPT_WRITEDATA, &body);
    curl_easy_setopt(curl, CURLOPT_NOPROGRESS, 0L);
    curl_easy_setopt(curl, CURLOPT_XFERINFOFUNCTION, look_whether_stopped);
    curl_easy_setopt(curl, CURLOPT_XFERINFODATA, &stopping_);
    curl_easy_setopt(curl, CURLOPT_ERRORBUFFER, handle_->reason);
    if (!settings_.ca_file.empty()) {
        curl_easy_setopt(curl, CURLOPT_CAINFO, settings_.ca_file.c_str());
        curl_easy_setopt(curl, CURLOPT_CAPATH, nullptr);  // no other authorities, and their folder may be absent
    }
    curl_easy_setopt(curl, CURLOPT_SSLCERT, file(settings_.certificate_file));
    curl_easy_setopt(curl, CURLOPT_SSLKEY, file(settings_.key_file));
    handle_->reason[0] = '\0';
    if (const CURLcode result = curl_easy_perform(curl); result != CURLE_OK) {
        const std::string reason = handle_->reason[0] != '\0' ? handle_->reason : curl_easy_strerror(result);
        return {code_of(result), where + reason};
    }
    curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &status_);
    answer = json::parse(body, nullptr, false);
    if (status_ != kOk || !answer.is_object()) {
        const std::string error = reason_of(answer);
        return {MOTET_E_IO, where + "HTTP status " + std::to_string(status_) + ", " +
                                (error.empty() ? "and no answer of an etcd with the API v3" : error)};
    }
    return {};
}

Outcome Client::grant(std::chrono::seconds time_to_live, LeaseId &lease) {
    json answer;
    Outcome outcome = call("/v3/lease/grant", {{"TTL", std::to_string(time_to_live.count())}}, answer);
    lease = text_of(answer, "ID");
    if (outcome.ok() && lease.empty()) {
        return {MOTET_E_IO, "etcd has granted no lease: " + answer.dump()};
    }
    return outcome;
}

Outcome Client::keep_alive(const LeaseId &lease, bool &alive) {
    json answer;
    Outcome outcome = call("/v3/lease/keepalive", {{"ID", lease}}, answer);
    const std::string left = text_of(part_of(answer, "result"), "TTL");
    alive = !left.empty() && left != "0";
    return outcome;
}

Outcome Client::revoke(const LeaseId &lease) {
    json answer;
    return call("/v3/lease/revoke", {{"ID", lease}}, answer);
}

Outcome Client::put_new(const std::string &key, const std::string &value, const LeaseId &lease,
                        std::optional<Entry> &before) {
    const std::string name = to_base64(key);
    const json question = {
        {"compare", {{{"key", name}, {"target", "CREATE"}, {"result", "EQUAL"}, {"create_revision", "0"}}}},
        {"success", {{{"requestPut", {{"key", name}, {"value", to_base64(value)}, {"lease", lease}}}}}},
        {"failure", {{{"requestRange", {{"key", name}}}}}}};
    json answer;
    Outcome outcome = call("/v3/kv/txn", question, answer);
    if (!outcome.ok() || part_of(answer, "succeeded") == true) {
        return outcome;
    }
    before = entry_of(part_of(first_of(part_of(answer, "responses")), "response_range"));
    return before ? outcome
                  : Outcome{MOTET_E_IO, "etcd has neither put a key nor told what is there: " + answer.dump()};
}

Outcome Client::get(const std::string &key, std::optional<Entry> &entry) {
    json answer;
    Outcome outcome = call("/v3/kv/range", {{"key", to_base64(key)}}, answer);
    entry = entry_of(answer);
    return outcome;
}

}  // namespace motet::etcd
