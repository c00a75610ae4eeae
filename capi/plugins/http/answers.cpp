#include "capi/plugins/http/answers.h"

#include <motet/cluster.h>
#include <motet/console.h>

#include "capi/plugins/http/page.h"
#include "capi/src/objects.h"
#include "core/local/actor/entity_ref.h"
#include "core/local/actor/path.h"

namespace motet::http {
namespace {

constexpr int kBadRequest = 400;
constexpr int kNotFound = 404;
constexpr int kUnavailable = 503;
constexpr size_t kFirstCapacity = 1 << 17;  // most texts are then made only once

constexpr std::string_view kConsole = "/console/";
constexpr const char *kPaths = "/                  the console: a page that shows the whole cluster\n"
                               "/console/snapshot  what it shows, as JSON\n"
                               "/console/show      one key, such as ?key=orders/4711, as JSON\n"
                               "/alive             whether the process still works, or must be restarted\n"
                               "/ready             whether this node can receive work\n"
                               "/metrics           the metrics of the node, for Prometheus\n"
                               "/cluster/members   the members of the cluster, and all that this node knows about it\n";

Answer failed(motet_error_t *error) {
    Answer answer{kUnavailable, std::string(motet_error_message(error)) + "\n"};
    motet_error_free(error);
    return answer;
}

Answer health(motet_error_t *problem) { return problem == nullptr ? Answer{200, "yes\n"} : failed(problem); }

// The reason ends with the names of actors and keys, which only the readers of the console may see.
Answer alive(motet_system_t *system, const Access &access, const Request &request) {
    Answer answer = health(motet_system_check_alive(system));
    if (const size_t names = answer.body.find(": "); names != std::string::npos && access.refusal(request)) {
        answer.body.replace(names, std::string::npos, "\n");
    }
    return answer;
}

// The reason can quote the database, other members or the program, so no part of it is safe to show to everyone.
Answer ready(motet_system_t *system, const Access &access, const Request &request) {
    Answer answer = health(motet_system_check_ready(system));
    if (answer.status == kUnavailable && access.refusal(request)) {
        answer.body = "not ready; `motet ready` gives the reason, and so does this path with the token\n";
    }
    return answer;
}

// Returns the text of a function that writes to a buffer, and returns the full length or an error.
template <typename Write> Answer written(const char *type, Write write) {
    std::string text(kFirstCapacity, '\0');
    int64_t size = 0;
    while ((size = write(text.data(), text.size())) >= static_cast<int64_t>(text.size())) {
        text.resize(static_cast<size_t>(size + size / 8));  // it can grow meanwhile
    }
    if (size < 0) {
        return {kUnavailable, std::string(motet_code_text(static_cast<int32_t>(size))) + "\n"};
    }
    text.resize(static_cast<size_t>(size));
    return {200, std::move(text), type};
}

Answer metrics(motet_system_t *system, const Access &access, const Request &request) {
    Result<Ptr<Node>> node = capi::find_node(system);
    const MetricNames names = access.refusal(request) ? MetricNames::hidden : MetricNames::shown;
    Result<std::string> text = node.ok() ? node.value()->metrics(names) : std::move(node.status());
    if (!text.ok()) {
        return {kUnavailable, std::string(motet_code_text(static_cast<int32_t>(text.status().code()))) + "\n"};
    }
    return {200, std::move(text.value()), "text/plain; version=0.0.4; charset=utf-8"};
}

Answer members(motet_system_t *system, const Access &access, const Request &request) {
    if (std::optional<Answer> refusal = access.refusal(request)) {
        return std::move(*refusal);
    }
    motet_bytes_t *json = nullptr;
    if (motet_error_t *error = motet_cluster_snapshot(system, &json)) {
        return failed(error);
    }
    Answer answer{200, std::string(reinterpret_cast<const char *>(motet_bytes_data(json))) + "\n", "application/json"};
    motet_bytes_free(json);
    return answer;
}

Answer snapshot(motet_system_t *system, const std::string &key) {
    return written("application/json", [&](char *buffer, size_t capacity) {
        return motet_console_snapshot(system, key.c_str(), buffer, capacity);
    });
}

// A snapshot waits for other nodes, and must not delay a probe.
Answer snapshot_later(motet_system_t *system, const Access &access, const Request &request) {
    Answer later;
    later.slow = [system, key = std::string(request.key)] { return snapshot(system, key); };
    return access.refusal(request).value_or(later);
}

// target: "orders/4711", whose key can have %XX for a byte, or the path of an actor without a key.
Answer show(motet_system_t *system, std::string_view target, bool with_values) {
    const size_t slash = target.starts_with('/') ? std::string_view::npos : target.find('/');
    const std::string path = target.starts_with('/') ? std::string(target) : host_path(target.substr(0, slash));
    const std::string key = slash == std::string_view::npos ? "" : unescape_name(target.substr(slash + 1));
    Result<StateCommand> command = StateCommand::parse(
        "show path=" + name_of_key(path) + " key=" + name_of_key(key) + (with_values ? " values=on" : ""), true);
    Result<Ptr<Node>> node = capi::find_node(system);
    if (!node.ok()) {
        return {kUnavailable, node.status().message() + "\n"};
    }
    Result<std::string> view =
        command.ok() ? node.value()->console().show(command.value()) : std::move(command.status());
    return view.ok() ? Answer{200, std::move(view.value()), "application/json"}
                     : Answer{kBadRequest, view.status().message() + "\n"};
}

Answer show_later(motet_system_t *system, const Access &access, const Request &request) {
    Answer later;
    later.slow = [system, target = std::string(request.key), with_values = access.shows_payloads()] {
        return show(system, target, with_values);
    };
    return access.refusal(request).value_or(later);
}

// These files are the same in every node, so they need no token.
Answer file(std::string_view name) {
    Answer answer{200, std::string(page_file(name))};
    if (answer.body.empty()) {
        return {kNotFound, std::string("not found; there is\n") + kPaths};
    }
    answer.type = name.ends_with(".html")  ? "text/html; charset=utf-8"
                  : name.ends_with(".css") ? "text/css; charset=utf-8"
                  : name.ends_with("js")   ? "text/javascript; charset=utf-8"
                  : name.ends_with(".svg") ? "image/svg+xml"
                                           : answer.type;
    return answer;
}

}  // namespace

Answer answer(motet_system_t *system, const Access &access, const Request &request) {
    const std::string_view path = request.path;
    return path == "/alive"              ? alive(system, access, request)
           : path == "/ready"            ? ready(system, access, request)
           : path == "/metrics"          ? metrics(system, access, request)
           : path == "/cluster/members"  ? members(system, access, request)
           : path == "/console/snapshot" ? snapshot_later(system, access, request)
           : path == "/console/show"     ? show_later(system, access, request)
           : path == "/"                 ? file("index.html")
                                         : file(path.starts_with(kConsole) ? path.substr(kConsole.size()) : "");
}

}  // namespace motet::http
