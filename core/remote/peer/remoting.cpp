#include "core/remote/peer/remoting.h"

#include <algorithm>

#include "core/base/config/keys.h"
#include "core/local/actor/cell.h"
#include "core/remote/peer/remote_ref.h"
#include "core/remote/transport/zmq_transport.h"

namespace motet {

Remoting::Remoting(System &system, std::unique_ptr<Transport> transport)
    : node_(system, std::move(transport)), scheduler_(node_), sink_(node_, scheduler_) {}

Remoting::~Remoting() { node_.transport->stop(); }

std::unique_ptr<Transport> Remoting::zmq_transport(const System &system, Ptr<KeyBoard> board) {
    ZmqTransportSettings settings;
    settings.max_frame = static_cast<size_t>(system.config().size("remote.max-frame-size")) + wire::kHeaderSize;
    settings.hello_timeout = system.config().duration("remote.handshake-timeout");
    settings.ipc_directory = system.config().text("remote.ipc.directory");
    settings.unix_uid = system.config().boolean("remote.unix-socket") ? system.uid() : 0;
    settings.curve.enabled = uses_keys(system.config());
    settings.only_own_user = !settings.curve.enabled && !has_chosen_keys(system.config());
    settings.curve.key_file = system.config().text("remote.curve.key-file");
    settings.curve.authorized_keys_file = system.config().text("remote.curve.authorized-keys-file");
    settings.curve.authority_file = system.config().text("remote.curve.authority-file");
    settings.curve.system = system.config().text("system.name");
    settings.board = std::move(board);
    return std::make_unique<ZmqTransport>(settings, system.clock());
}

Result<Ptr<Remoting>> Remoting::open(System &system, std::unique_ptr<Transport> transport) {
    auto remoting = Ptr<Remoting>::adopt(new Remoting(system, std::move(transport)));
    if (Status bound = remoting->node_.listen(); !bound.ok()) {
        return bound;
    }
    system.plug_in(remoting);
    if (Status started = remoting->node_.transport->start(remoting->sink_); !started.ok()) {
        return started;
    }
    remoting->node_.publish_listening();
    return remoting;
}

void Remoting::stop(Nanos most) {
    node_.system.events().set_subscribe_hook(types::listening, {});
    if (most > 0) {
        scheduler_.flush(most);
    }
    node_.transport->stop();
    sink_.set_operators(nullptr);
    const std::optional<std::vector<Ptr<Peer>>> peers = node_.peers.close();
    if (!peers) {
        return;
    }
    node_.io_tasks.close();
    node_.deployment.close();
    node_.hosted.close();
    node_.holds.clear();
    node_.full_reports.clear();
    node_.forwarded.close();
    for (const Ptr<Peer> &peer : *peers) {
        peer->close(most > 0);
    }
    node_.log.publish(LogLevel::info, types::remoting_shut_down, "remoting has ended", {.cause = "the system closes"});
}

bool Remoting::is_own(const Address &address) const { return node_.handshake.is_own(address); }

Result<Ptr<Cell>> Remoting::spawn(const Address &node, Cell &parent, const Props &props, ActorName name) {
    return node_.deployment.spawn(node, parent, props, std::move(name));
}

Result<Ref> Remoting::ref(const ActorPath &path) {
    if (!path.address->has_host()) {
        return Status(Code::BAD_ADDRESS, "address \"" + path.address->text() +
                                             "\" is that of a node without remoting, and not of this one");
    }
    Result<Ptr<Peer>> found = node_.peers.at(*path.address);
    if (!found.ok()) {
        return std::move(found.status());
    }
    return Ref(make_counted<RemoteRef>(std::move(found.value()), path));
}

void Remoting::set_member(const UniqueAddress &node, bool member) {
    node_.io_tasks.post([this, node, member](Now now) {
        node_.io_tasks.scan_by(0);
        if (node == node_.id()) {
            return node_.watcher.set_removed(!member);
        }
        node_.watcher.set_member(now, node, member);
        if (member) {
            expect(node);
        }
    });
}

void Remoting::expect(std::vector<UniqueAddress> nodes, std::function<void()> then) {
    node_.io_tasks.post([this, nodes = std::move(nodes), then = std::move(then)](Now) {
        for (const UniqueAddress &node : nodes) {
            expect(node);
        }
        then();
    });
}

void Remoting::expect(const UniqueAddress &node) {
    if (const Result<Ptr<Peer>> found = node_.peers.at(node.address); found.ok()) {
        found.value()->expect(node.uid);
    }
}

void Remoting::node_lost(const Address &node, uint64_t uid, const std::string &reason) {
    node_.io_tasks.post([this, node, uid, reason](Now now) {
        if (const Result<Ptr<Peer>> found = node_.peers.at(node); found.ok()) {
            found.value()->quarantine(now, uid, reason);
        }
    });
}

void Remoting::give_up_if_silent(const UniqueAddress &node) {
    constexpr Nanos kSilence = 2 * kSecond;
    node_.io_tasks.post([this, uid = node.uid](Now now) {
        if (Peer *peer = node_.peers.with_uid(uid); peer && now.mono - peer->activity.last_received() >= kSilence) {
            peer->apply(now, peer->association.evict(now, "it was removed from its cluster"));
        }
    });
}

void Remoting::process_ended(const UniqueAddress &node) {
    node_.io_tasks.post([this, node](Now) { sink_.process_ended(node.address, node.uid); });
}

void Remoting::last_received(const UniqueAddress &node, std::function<void(Nanos)> answer) {
    node_.io_tasks.post([this, uid = node.uid, answer = std::move(answer)](Now) {
        if (const Peer *peer = node_.peers.with_uid(uid); peer != nullptr && peer->activity.last_received() > 0) {
            answer(peer->activity.last_received());
        }
    });
}

Result<std::vector<PeerReport>> Remoting::peers() {
    const auto reports = std::make_shared<std::vector<PeerReport>>();
    Status done = node_.io_tasks.run([this, reports](Now now) {
        for (const Ptr<Peer> &peer : node_.peers.all()) {
            reports->push_back({peer->address, peer->association.uid(), peer->association.state(),
                                node_.watcher.phi(now, peer->address), peer->queue.queued()});
        }
    });
    if (!done.ok()) {
        return done;
    }
    std::sort(reports->begin(), reports->end(),
              [](const PeerReport &left, const PeerReport &right) { return left.address < right.address; });
    return std::move(*reports);
}

Status Remoting::reload_keys() {
    const auto reloaded = std::make_shared<Status>();
    Status done = node_.io_tasks.run([this, reloaded](Now) { *reloaded = node_.transport->reload_identities(); });
    return done.ok() ? std::move(*reloaded) : std::move(done);
}

void Remoting::serve_operators(Ptr<OperatorSink> operators) {
    node_.io_tasks.post([this, operators](Now) { sink_.set_operators(operators); });
}

void Remoting::reply(InboundId inbound, std::string frame) {
    node_.io_tasks.post([this, inbound, frame = std::move(frame)](Now) {
        ByteBuffer bytes;
        bytes.append({reinterpret_cast<const uint8_t *>(frame.data()), frame.size()});
        node_.transport->reply(inbound, std::move(bytes));
    });
}

bool Remoting::is_open(InboundId inbound) {
    const auto exists = std::make_shared<bool>();
    const Status done =
        node_.io_tasks.run([this, inbound, exists](Now) { *exists = node_.transport->is_open(inbound); });
    return done.ok() ? *exists : done.code() == Code::TIMEOUT;
}

std::map<Address, size_t> Remoting::queued() const {
    std::map<Address, size_t> bytes;
    for (const Ptr<Peer> &peer : node_.peers.all()) {
        bytes[peer->address] = peer->queue.queued();
    }
    return bytes;
}

Remoting::Counters Remoting::counters() const {
    const RemotingCounters &counters = node_.counters;
    return {counters.frames_in,    counters.frames_out, counters.envelopes_in,   counters.malformed_frames,
            counters.stale_frames, counters.gaps,       counters.refused_hellos, counters.refused_connections,
            counters.untrusted,    node_.peers.size(),  counters.shared_in};
}

}  // namespace motet
