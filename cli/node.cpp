// `motet node`: a member without actors of its own.
#include <motet/motet.h>

#include <csignal>
#include <cstdio>
#include <ctime>
#include <nlohmann/json.hpp>

#include "commands.h"

namespace motet::cli {
namespace {

motet_error_t *read_settings(const NodeOptions &options, motet_config_t *config) {
    motet_error_t *error = motet_config_set(config, "shutdown.on-sigterm", "on");
    if (error == nullptr && !options.config.empty()) {
        error = motet_config_load_file(config, options.config.c_str());
    }
    if (error == nullptr) {
        error = motet_config_load_environment(config);
    }
    if (error == nullptr) {
        error = set_all(options.settings, config);
    }
    if (error == nullptr && !options.socket.empty()) {
        error = motet_config_set(config, "control.socket", options.socket.c_str());
    }
    return error;
}

void print_start(const NodeOptions &options, motet_system_t *system) {
    char address[512];
    motet_system_address(system, address, sizeof address);
    const std::string uid = std::to_string(motet_system_uid(system));
    std::puts(options.json ? json_text({{"address", std::string(address)}, {"uid", uid}}).c_str() : address);
    std::fflush(stdout);
}

// Prints an event of the cluster: its time, its name, and its body in JSON.
int32_t print_event(motet_context_t *context, const motet_message_t *message, void *options) {
    const char *name = motet_system_type_name(motet_context_system(context), motet_message_type(message));
    motet_bytes_t *body = nullptr;
    if (motet_error_t *error =
            motet_json_from_msgpack(motet_message_data(message), motet_message_size(message), &body)) {
        motet_error_free(error);  // signals of the lifecycle have no body
        return MOTET_E_UNHANDLED;
    }
    timespec now{};
    clock_gettime(CLOCK_REALTIME, &now);
    std::printf(static_cast<const NodeOptions *>(options)->json ? "{\"time\":%lld.%06ld,\"event\":\"%s\",\"body\":%s}\n"
                                                                : "%lld.%06ld %s %s\n",
                static_cast<long long>(now.tv_sec), now.tv_nsec / 1000, name,
                reinterpret_cast<const char *>(motet_bytes_data(body)));
    std::fflush(stdout);
    motet_bytes_free(body);
    return MOTET_OK;
}

motet_error_t *print_events(const NodeOptions &options, motet_system_t *system) {
    motet_props_t *props = motet_props_new(print_event, const_cast<NodeOptions *>(&options));
    motet_ref_t *printer = nullptr;
    motet_error_t *error = motet_system_spawn(system, props, "events", nullptr, 0, &printer);
    motet_props_free(props);
    if (error == nullptr) {
        error = motet_system_subscribe(system, printer, "cluster");
    }
    motet_ref_free(printer);
    return error;
}

ExitCode exit_code_of(int32_t error) {
    return error == MOTET_E_UNREACHABLE                                     ? kDowned
           : error == MOTET_E_JOIN_REFUSED || error == MOTET_E_INCOMPATIBLE ? kNotAccepted
                                                                            : kRefused;
}

}  // namespace

motet_error_t *set_all(const std::vector<std::string> &settings, motet_config_t *config) {
    for (const std::string &setting : settings) {
        const size_t equals = setting.find('=');
        if (equals == 0 || equals == std::string::npos) {
            throw UsageError("--set: expected KEY=VALUE and not " + quote_argument(setting));
        }
        if (motet_error_t *error =
                motet_config_set(config, setting.substr(0, equals).c_str(), setting.c_str() + equals + 1)) {
            return error;
        }
    }
    return nullptr;
}

ExitCode run_node(const NodeOptions &options) {
    motet_config_t *config = motet_config_new();
    motet_system_t *system = nullptr;
    motet_error_t *error = read_settings(options, config);
    if (error == nullptr) {
        error = motet_system_start(config, &system);
    }
    motet_config_free(config);
    if (error != nullptr) {
        return report(error, options.json, kRefused);
    }
    std::signal(SIGINT, [](int) { std::raise(SIGTERM); });  // Ctrl-C has the same effect as SIGTERM
    print_start(options, system);
    if (options.events) {
        error = print_events(options, system);
    }
    if (error == nullptr) {
        error = motet_system_wait(system, -1);
    }
    motet_system_free(system);
    return error != nullptr ? report(error, options.json, exit_code_of(motet_error_code(error))) : kDone;
}

}  // namespace motet::cli
