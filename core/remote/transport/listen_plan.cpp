#include "core/remote/transport/listen_plan.h"

#include "core/base/host.h"
#include "core/remote/transport/name_lookup.h"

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

// The name of a server that has not started yet may not resolve. The default route then stands in for the route to it,
// through the addresses that RFC 5737 and RFC 3849 reserve for documentation.
Result<std::string> host_facing(const std::vector<std::string> &servers) {
    std::vector<std::string> targets;
    std::string unresolved;
    std::string own_name;
    for (const std::string &server : servers) {
        if (const Result<std::vector<std::string>> found = look_up_host(server); found.ok()) {
            targets.insert(targets.end(), found.value().begin(), found.value().end());
            own_name = hides_machine(server, found.value().front()) ? server : own_name;
        } else {
            unresolved = server;
        }
    }
    std::erase_if(targets, is_loopback_host);
    if (!unresolved.empty()) {
        targets.insert(targets.end(), {"203.0.113.1", "2001:db8::1"});
    }
    for (const std::string &target : targets) {
        if (std::optional<std::string> source = source_host_for(target)) {
            return std::move(*source);
        }
    }
    if (targets.empty()) {
        return own_name;  // other machines reach the server under this name, if there is one
    }
    const std::string cause = unresolved.empty() ? "this machine has no route to " + targets.front()
                                                 : "the name " + unresolved + " does not resolve";
    return Status(Code::BAD_ADDRESS, "cluster.url: " + cause +
                                         ", so this node cannot find its own address; to start it "
                                         "before its database is known, set remote.host");
}

}  // namespace motet
