// `motet ask` with the login of the members, or with the control socket of one: a member sends the request.
#include <nlohmann/json.hpp>

#include "ask_way.h"
#include "core/base/percent.h"

namespace motet::cli {
namespace {

constexpr int64_t kForErrorNs = 2 * MOTET_SECOND;

class MemberWay : public AskWay {
  public:
    MemberWay(int timeout, Owned<motet_control_t> control) : AskWay(timeout), control_(std::move(control)) {}

    // The first one is a member that answers.
    std::vector<std::string> members() override {
        const std::string self = nlohmann::json::parse(run("", "json status", left_ns())).at("self");
        std::vector<std::string> all = members_of(control_.get());
        std::stable_partition(all.begin(), all.end(), [&self](const std::string &member) { return member == self; });
        return all;
    }

    std::string schemas_of(const std::string &node, int64_t timeout_ns) override {
        return run(node, "json types", timeout_ns);
    }

    bool has_actor(const std::string &node, const std::string &path) override {
        try {
            return run(node, "find" + command_argument("path", path), (left_ns() + 2) / 3).empty();
        } catch (const Failure &) {
            return false;
        }
    }

    // The member gets less time than this waits, because its error tells where the request has waited.
    void send(const std::string &node, const std::string &path, const Request &request,
              const OnReply &on_reply) override {
        std::string line = "ask" + command_argument("target", path) + command_argument("type", request.type) +
                           command_argument("payload", request.payload) + " timeout=" + std::to_string(left_ns()) +
                           "ns" + (request.is_stream ? " stream=on" : "");
        for (bool wants_more = true; wants_more; line = "next") {
            const std::string reply = run(node, line, left_ns() + kForErrorNs);
            const size_t space = reply.find(' ');
            wants_more = !reply.empty() &&
                         on_reply(percent_decoded(reply.substr(0, space)), percent_decoded(reply.substr(space + 1))) &&
                         request.is_stream;
        }
    }

  protected:
    std::string run(const std::string &member, const std::string &line, int64_t timeout_ns) {
        try {
            return call_member(control_.get(), member, line, timeout_ns).text;
        } catch (NoAnswer &failure) {
            failure.code = failure.code == MOTET_E_NOT_FOUND ? MOTET_E_UNREACHABLE : failure.code;
            throw;
        }
    }

    const Owned<motet_control_t> control_;
};

// A socket leads only to its own node, which may host nothing. So that node asks the others.
class SocketWay final : public MemberWay {
  public:
    using MemberWay::MemberWay;

    // The first one is empty, and stands for the node of the socket.
    std::vector<std::string> members() override {
        std::vector<std::string> all = {""};
        try {
            for (const nlohmann::json &member : nlohmann::json::parse(run("", "json members", left_ns()))) {
                if (member.at("reachable") == true) {
                    all.push_back(member.at("address"));
                }
            }
        } catch (const Refusal &) {  // the node cannot be a member
        }
        return all;
    }

    std::string schemas_of(const std::string &node, int64_t timeout_ns) override {
        const std::string remote =
            "schemas" + command_argument("node", node) + " timeout=" + std::to_string(timeout_ns) + "ns";
        return run("", node.empty() ? "json types" : remote, timeout_ns + kForErrorNs);
    }

    bool has_actor(const std::string &node, const std::string &path) override {
        const int64_t timeout_ns = (left_ns() + 2) / 3;
        const std::string line =
            "find" + command_argument("path", node + path) + " timeout=" + std::to_string(timeout_ns) + "ns";
        try {
            return run("", line, timeout_ns + kForErrorNs).empty();
        } catch (const Refusal &) {
            return false;
        }
    }

    void send(const std::string &node, const std::string &path, const Request &request,
              const OnReply &on_reply) override {
        MemberWay::send("", node + path, request, on_reply);
    }
};

// Returns nullptr if the socket is only a default, and the target has the address of a node that it does not know.
std::unique_ptr<AskWay> way_through_socket(const std::string &socket, const AskOptions &options) {
    const std::string address = options.node.socket.empty() ? address_in(options.target) : "";
    motet_control_t *opened = nullptr;
    try {
        throw_if(motet_control_open_socket(socket.c_str(), options.timeout * MOTET_SECOND, &opened));
    } catch (Failure &failure) {
        if (!address.empty()) {
            return nullptr;
        }
        failure.code = MOTET_E_UNREACHABLE;
        throw;
    }
    auto way = std::make_unique<SocketWay>(options.timeout, Owned<motet_control_t>(opened, motet_control_free));
    return address.empty() || std::ranges::count(way->members(), address) > 0 ? std::move(way) : nullptr;
}

}  // namespace

std::unique_ptr<AskWay> way_through_member(const AskOptions &options) {
    if (!address_in(options.cluster).empty()) {
        return nullptr;
    }
    const Owned<motet_config_t> config = read_config(options.node);
    const auto has = [&](const char *key) { return *motet_config_get(config.get(), key) != '\0'; };
    if (!options.node.socket.empty()) {
        return way_through_socket(options.node.socket, options);
    }
    if (options.cluster.empty() && has("control.socket")) {
        return way_through_socket(motet_config_get(config.get(), "control.socket"), options);
    }
    throw_if(options.cluster.empty() ? nullptr
                                     : motet_config_set(config.get(), "cluster.url", options.cluster.c_str()));
    if (!has("cluster.url") && (has("cluster.seed-nodes") || has("cluster.client.initial-contacts"))) {
        return nullptr;
    }
    const std::string address = address_in(options.target);
    motet_control_t *opened = nullptr;
    try {
        throw_if(motet_control_open(config.get(), options.timeout * MOTET_SECOND, &opened));
    } catch (Failure &failure) {
        if (!address.empty() || failure.code == MOTET_E_UNTRUSTED || failure.code == MOTET_E_INCOMPATIBLE) {
            return nullptr;
        }
        failure.code = MOTET_E_UNREACHABLE;
        throw;
    }
    Owned<motet_control_t> control(opened, motet_control_free);
    const std::vector<std::string> members = members_of(opened);
    if (!address.empty() && std::find(members.begin(), members.end(), address) == members.end()) {
        return nullptr;
    }
    return std::make_unique<MemberWay>(options.timeout, std::move(control));
}

}  // namespace motet::cli
