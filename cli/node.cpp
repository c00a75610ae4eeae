// `motet node`: a member without actors of its own.
#include <motet/motet.h>

#include <csignal>
#include <cstdio>
#include <ctime>
#include <nlohmann/json.hpp>

#include "commands.h"

namespace motet::cli {
namespace {

Owned<motet_system_t> start_node(const NodeOptions &options) {
    const Owned<motet_config_t> config(motet_config_new(), motet_config_free);
    throw_if(motet_config_set(config.get(), "shutdown.on-sigterm", "on"));
    throw_if(options.config.empty() ? nullptr : motet_config_load_file(config.get(), options.config.c_str()));
    throw_if(motet_config_load_environment(config.get()));
    set_all(options.settings, config.get());
    throw_if(options.socket.empty() ? nullptr
                                    : motet_config_set(config.get(), "control.socket", options.socket.c_str()));
    motet_system_t *system = nullptr;
    throw_if(motet_system_start(config.get(), &system));
    return {system, motet_system_free};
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

void print_events(const NodeOptions &options, motet_system_t *system) {
    const Owned<motet_props_t> props(motet_props_new(print_event, const_cast<NodeOptions *>(&options)),
                                     motet_props_free);
    motet_ref_t *spawned = nullptr;
    throw_if(motet_system_spawn(system, props.get(), "events", nullptr, 0, &spawned));
    const Owned<motet_ref_t> printer(spawned, motet_ref_free);
    throw_if(motet_system_subscribe(system, spawned, "cluster"));
}

ExitCode exit_code_of(int32_t error) {
    return error == MOTET_E_UNREACHABLE                                     ? kDowned
           : error == MOTET_E_JOIN_REFUSED || error == MOTET_E_INCOMPATIBLE ? kNotAccepted
                                                                            : kRefused;
}

}  // namespace

void set_all(const std::vector<std::string> &settings, motet_config_t *config) {
    for (const std::string &setting : settings) {
        const size_t equals = setting.find('=');
        if (equals == 0 || equals == std::string::npos) {
            throw UsageError("--set: expected KEY=VALUE and not " + quote_argument(setting));
        }
        throw_if(motet_config_set(config, setting.substr(0, equals).c_str(), setting.c_str() + equals + 1));
    }
}

ExitCode run_node(const NodeOptions &options) {
    bool has_started = false;
    try {
        const Owned<motet_system_t> system = start_node(options);
        has_started = true;
        std::signal(SIGINT, [](int) { std::raise(SIGTERM); });  // Ctrl-C has the same effect as SIGTERM
        print_start(options, system.get());
        if (options.events) {
            print_events(options, system.get());
        }
        throw_if(motet_system_wait(system.get(), -1));
        return kDone;
    } catch (const Failure &failure) {
        return report(failure, options.json, has_started ? exit_code_of(failure.code) : kRefused);
    }
}

}  // namespace motet::cli
