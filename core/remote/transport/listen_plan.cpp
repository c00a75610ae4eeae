#include "core/remote/transport/listen_plan.h"

#include "core/base/host.h"

namespace motet {

Result<ListenPlan> ListenPlan::of(const Config &config, uint64_t uid) {
    ListenPlan plan;
    plan.local = !config.boolean("remote.tcp");
    if (plan.local) {
        const std::string name = config.text("remote.ipc.name");
        plan.host = name.empty() ? "node-" + std::to_string(uid) : name;
        return plan;
    }
    plan.host = config.text("remote.host");
    plan.port = static_cast<uint16_t>(config.integer("remote.port"));
    const std::string bind_host = config.text("remote.bind-host");
    const int64_t bind_port = config.integer("remote.bind-port");
    plan.bind_host = bind_host.empty() ? plan.host : bind_host;
    plan.bind_port = static_cast<uint16_t>(bind_port < 0 ? plan.port : bind_port);
    if (is_wildcard_host(plan.host)) {
        return Status(Code::BAD_VALUE, "remote.host: \"" + plan.host +
                                           "\" is not an address at which other nodes can reach this one; set it to a "
                                           "name or address of this machine, and remote.bind-host to \"" +
                                           plan.host + "\"");
    }
    if (bind_port > 0 && plan.port == 0) {
        return Status(Code::BAD_VALUE, "remote.port: 0 is not a port at which other nodes can reach this one, when "
                                       "remote.bind-port is " +
                                           std::to_string(bind_port) +
                                           "; set it to the port that leads there, or remote.bind-port to -1");
    }
    if (bind_port == 0 && plan.port != 0) {
        return Status(Code::BAD_VALUE, "remote.bind-port: 0 lets the operating system choose, and then nothing leads "
                                       "from port " +
                                           std::to_string(plan.port) +
                                           " of remote.port to it; set it to the port to which that one leads, or to "
                                           "-1");
    }
    return plan;
}

}  // namespace motet
