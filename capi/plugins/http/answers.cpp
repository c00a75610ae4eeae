#include "capi/plugins/http/answers.h"

#include <motet/cluster.h>

namespace motet::http {
namespace {

constexpr int kNotFound = 404;
constexpr int kUnavailable = 503;

constexpr const char *kPaths = "/alive            whether the process still works, or must be restarted\n"
                               "/ready            whether this node can receive work\n"
                               "/metrics          the metrics of the node, for Prometheus\n"
                               "/cluster/members  the members of the cluster, and all that this node knows about it\n";

Answer failed(motet_error_t *error) {
    Answer answer{kUnavailable, std::string(motet_error_message(error)) + "\n"};
    motet_error_free(error);
    return answer;
}

Answer health(motet_error_t *problem) { return problem == nullptr ? Answer{200, "yes\n"} : failed(problem); }

Answer metrics(motet_system_t *system) {
    std::string text;
    int64_t size = motet_system_metrics(system, nullptr, 0);
    while (size >= static_cast<int64_t>(text.size())) {  // it can have grown meanwhile
        text.resize(static_cast<size_t>(size) + 1024);
        size = motet_system_metrics(system, text.data(), text.size());
    }
    if (size < 0) {
        return {kUnavailable, std::string(motet_code_text(static_cast<int32_t>(size))) + "\n"};
    }
    text.resize(static_cast<size_t>(size));
    return {200, std::move(text), "text/plain; version=0.0.4; charset=utf-8"};
}

Answer members(motet_system_t *system) {
    motet_cluster_state_t *state = nullptr;
    if (motet_error_t *error = motet_cluster_state(system, &state)) {
        return failed(error);
    }
    Answer answer{200, std::string(motet_cluster_state_json(state)) + "\n", "application/json"};
    motet_cluster_state_free(state);
    return answer;
}

}  // namespace

Answer answer(motet_system_t *system, std::string_view path) {
    return path == "/alive"             ? health(motet_system_check_alive(system))
           : path == "/ready"           ? health(motet_system_check_ready(system))
           : path == "/metrics"         ? metrics(system)
           : path == "/cluster/members" ? members(system)
           : path == "/"                ? Answer{200, kPaths}
                                        : Answer{kNotFound, std::string("not found; there is\n") + kPaths};
}

}  // namespace motet::http
