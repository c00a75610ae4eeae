#include "core/remote/peer/remoting_node.h"

#include <algorithm>

#include "core/base/config/keys.h"
#include "core/base/host.h"
#include "core/local/actor/entity_ref.h"
#include "core/remote/peer/peer.h"

namespace motet {

namespace {

RemoteWatcherSettings watcher_settings(const Config &config) {
    RemoteWatcherSettings settings;
    settings.heartbeat_interval = config.duration("remote.watch.heartbeat-interval");
    settings.first_response = settings.heartbeat_interval;
    settings.detector.threshold = config.real("remote.watch.threshold");
    settings.detector.max_samples = static_cast<int>(config.integer("remote.watch.max-samples"));
    settings.detector.min_deviation = config.duration("remote.watch.min-standard-deviation");
    settings.detector.acceptable_pause = config.duration("remote.watch.acceptable-pause");
    settings.detector.first_estimate = settings.heartbeat_interval;
    return settings;
}

// Refuses a node without keys that other machines can reach, unless it was asked for. By default, a node listens only
// at the loopback interface. No frame is read before this check.
Status check_if_open(const RemotingNode &node, const ListenPlan &where) {
    const Config &config = node.system.config();
    const std::vector<std::string> hosts = node.transport->hosts();
    const bool reached = !std::all_of(hosts.begin(), hosts.end(), is_loopback_host);
    if (!reached && !hosts.empty() && !is_numeric_host(where.bind_host) &&
        !plain_host(where.bind_host).contains("localhost")) {
        node.system.log().warning("no other machine can reach this node, because " + where.bind_host + " leads to " +
                                  hosts.front() + " here, on the loopback interface; set remote.bind-host to the " +
                                  "address at which it shall listen (docs/security.md)");
    }
    if (!reached || where.local || uses_keys(config)) {
        return {};
    }
    if (!has_chosen_keys(config)) {
        return {Code::BAD_VALUE,
                "this node has no keys, but other machines could reach it at " + where.bind_host +
                    " (remote.host, remote.bind-host); set cluster.url or remote.curve.key-file, or accept every "
                    "program on this network with remote.curve.enabled = off (docs/security.md)"};
    }
    if (node.trust.of_unauthenticated() != Rights::member) {
        return {};
    }
    const std::string programs = config.text("remote.cookie").empty()
                                     ? "every program that can reach " + node.text
                                     : "every program that reads the cookie on its way to " + node.text;
    node.system.log().warning("this node is open: " + programs +
                              " can join its cluster, end its members and create actors, because remote.curve.enabled "
                              "is off (docs/security.md)");
    return {};
}

}  // namespace

RemotingNode::RemotingNode(System &its_system, std::unique_ptr<Transport> its_transport)
    : system(its_system), transport(std::move(its_transport)),
      trust(
          system.config(), system.types(),
          [this](const Address &node) { return system.is_own(node) || watcher.is_member(node) || peers.find(node); },
          [this] { return system.extensions().entities(); }),
      log(system, text), calls(static_cast<size_t>(system.config().integer("remote.clients.max-streams"))),
      post_quota(static_cast<uint64_t>(system.config().size("remote.clients.post-bytes-per-hour"))),
      io_tasks(system, *transport), peers(*this), watcher(watcher_settings(system.config())), deployment(*this),
      hosted(*this) {}

Status RemotingNode::listen() {
    const Result<ListenPlan> plan = ListenPlan::of(system.config(), system.uid());
    if (!plan.ok()) {
        return plan.status();
    }
    const ListenPlan &where = plan.value();
    const Result<uint16_t> bound =
        where.local ? transport->listen_locally(where.host) : transport->listen(where.bind_host, where.bind_port);
    if (!bound.ok()) {
        return bound.status();
    }
    const uint16_t port = where.port != 0 ? where.port : bound.value();
    Result<Address> own = Address::parse(where.local ? Address::ipc(system.name(), where.host).text()
                                                     : Address::tcp(system.name(), where.host, port).text());
    if (!own.ok()) {
        return Status(own.status().code(), "remote.host: " + own.status().message());
    }
    address = std::move(own.value());
    text = address.text();
    handshake = Handshake(id(), OwnAddresses(address, where, bound.value(), transport->hosts()),
                          system.config().text("remote.cookie"));
    return check_if_open(*this, where);
}

// A later subscriber also receives this event, before all others.
void RemotingNode::publish_listening() {
    const RemotingEvent event{.local = text};
    log.publish(LogLevel::info, types::listening, "listening at " + text, event);
    EventStream &events = system.events();
    events.set_subscribe_hook(types::listening, [&events, event](const Ref &subscriber, TypeRange wanted) {
        subscriber->tell(types::listening, encode_remoting_event(event), nullptr, {});
        events.admit(wanted, *subscriber);
    });
}

std::string RemotingNode::own_path(const ActorRef &actor) const {
    std::string path = actor.full_path();
    return path.rfind(text + "/", 0) == 0 ? path.substr(text.size()) : std::string();
}

void RemotingNode::report_malformed(const std::string &peer, const std::string &problem) {
    counters.malformed_frames.fetch_add(1, std::memory_order_relaxed);
    if (const std::optional<std::string> addition = log.admit("malformed frames")) {
        const std::string sender = peer.empty() ? "an unknown sender" : peer;
        log.publish(LogLevel::warning, types::remoting_error,
                    "dropped what " + sender + " has sent: " + problem + *addition,
                    {.remote = peer, .inbound = true, .cause = sender + " has sent: " + problem});
    }
}

void RemotingNode::request_hello(const wire::FrameHeader &header, InboundId connection, const std::string &reason) {
    const wire::Reject reject{id(), std::nullopt, wire::RejectCode::no_handshake, reason};
    transport->reply(connection, wire::write_reject(reject, header.lane, header.from));
}

}  // namespace motet
