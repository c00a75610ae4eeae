#include "core/remote/remoting.h"

#include <algorithm>
#include <condition_variable>

#include "core/actor/cell.h"
#include "core/config/keys.h"
#include "core/remote/remote_ref.h"
#include "core/remote/zmq_transport.h"

namespace motet {

Remoting::Remoting(System &system, std::unique_ptr<Transport> transport)
    : node_(system, std::move(transport)), expiry_(node_) {}

Remoting::~Remoting() { node_.transport->stop(); }

std::unique_ptr<Transport> Remoting::zmq_transport(const System &system) {
    ZmqTransportSettings settings;
    settings.max_frame = static_cast<size_t>(system.config().size("remote.max-frame-size")) + wire::kHeaderSize;
    settings.hello_timeout = system.config().duration("remote.handshake-timeout");
    settings.ipc_directory = system.config().text("remote.ipc.directory");
    settings.curve.enabled = uses_keys(system.config());
    settings.curve.key_file = system.config().text("remote.curve.key-file");
    settings.curve.authorized_keys_file = system.config().text("remote.curve.authorized-keys-file");
    return std::make_unique<ZmqTransport>(settings, system.clock());
}

Result<Ptr<Remoting>> Remoting::start(System &system, std::unique_ptr<Transport> transport) {
    auto remoting = Ptr<Remoting>::adopt(new Remoting(system, std::move(transport)));
    if (Status bound = remoting->node_.listen(); !bound.ok()) {
        return bound;
    }
    system.plug_in(remoting);
    if (Status started = remoting->node_.transport->start(*remoting); !started.ok()) {
        return started;
    }
    remoting->node_.publish_listening();
    return remoting;
}

void Remoting::stop(Nanos most) {
    node_.system.events().greet(types::listening, {});
    if (most > 0) {
        flush(most);
    }
    node_.transport->stop();
    const std::optional<std::vector<Ptr<Peer>>> peers = node_.peers.close();
    if (!peers) {
        return;
    }
    node_.work.close();
    node_.deployment.close();
    node_.holds.clear();
    for (const Ptr<Peer> &peer : *peers) {
        peer->close(most > 0);
    }
    node_.log.publish(LogLevel::info, types::remoting_shut_down, "remoting has ended", {.cause = "the system closes"});
}

// Waits until the peers have acknowledged everything, for at most that long.
void Remoting::flush(Nanos most) {
    struct Shared {
        std::mutex mutex;
        std::condition_variable changed;
        bool done = false;
    };
    const auto shared = std::make_shared<Shared>();
    const bool posted = node_.work.post([this, shared](Now) {
        flushed_ = [shared] {
            const std::lock_guard lock(shared->mutex);
            shared->done = true;
            shared->changed.notify_all();
        };
    });
    std::unique_lock lock(shared->mutex);
    (void)(posted && node_.system.await(lock, shared->changed, most, [&] { return shared->done; }));
}

void Remoting::continue_flush(Now now) {
    bool all = true;
    for (const Ptr<Peer> &peer : node_.peers.all()) {
        all = peer->flush(now) && all;
    }
    if (all) {
        is_deaf_ = true;  // else a peer that connects only now would send what nothing here acknowledges or counts
        std::exchange(flushed_, nullptr)();
    }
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
    node_.work.post([this, node, member](Now now) {
        node_.watcher.set_member(now, node, member);
        node_.work.scan_by(0);
        if (member) {
            expect(node);
        }
    });
}

void Remoting::expect(std::vector<UniqueAddress> nodes, std::function<void()> then) {
    node_.work.post([this, nodes = std::move(nodes), then = std::move(then)](Now) {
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
    node_.work.post([this, node, uid, reason](Now now) {
        if (const Result<Ptr<Peer>> found = node_.peers.at(node); found.ok()) {
            found.value()->lose(now, uid, reason);
        }
    });
}

void Remoting::last_heard(const UniqueAddress &node, std::function<void(Nanos)> answer) {
    node_.work.post([this, uid = node.uid, answer = std::move(answer)](Now) {
        if (const Peer *peer = node_.peers.with_uid(uid); peer != nullptr && peer->activity.last_heard() > 0) {
            answer(peer->activity.last_heard());
        }
    });
}

Result<std::vector<PeerReport>> Remoting::peers() {
    const auto reports = std::make_shared<std::vector<PeerReport>>();
    Status done = node_.work.run([this, reports](Now now) {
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
    Status done = node_.work.run([this, reloaded](Now) { *reloaded = node_.transport->reload_identities(); });
    return done.ok() ? std::move(*reloaded) : std::move(done);
}

Remoting::Counters Remoting::counters() const {
    const RemotingCounters &counters = node_.counters;
    return {counters.frames_in,    counters.frames_out, counters.envelopes_in,   counters.malformed_frames,
            counters.stale_frames, counters.gaps,       counters.refused_hellos, counters.refused_strangers,
            counters.untrusted,    node_.peers.size()};
}

// The thread of the transport.

Nanos Remoting::work(Now now) {
    constexpr Nanos kFullRetry = kMillisecond;        // when a connection takes no more
    constexpr Nanos kGreetRetry = 10 * kMillisecond;  // when it does not take a HELLO yet
    const WorkQueue::Waiting waiting = node_.work.take();
    for (const WorkQueue::Job &job : waiting.jobs) {
        job(now);
    }
    for (const Ptr<Peer> &peer : waiting.peers) {
        peer->ready.store(false);
        peer->pump(now);
    }
    for (Peer *peer : node_.work.take_retried()) {
        peer->pump(now);
    }
    if (now.mono >= node_.work.next_scan()) {
        scan(now);
    }
    if (now.mono >= node_.holds.deadline()) {
        node_.holds.renew(now);
    }
    if (flushed_) {
        continue_flush(now);
    }
    if (now.mono >= node_.work.acknowledge_at()) {
        node_.work.acknowledged();
        for (const auto &[uid, peer] : node_.peers.by_uid()) {
            peer->receiver.acknowledge_all();
        }
    }
    Nanos next = std::min({node_.work.next_scan(), node_.work.acknowledge_at(), node_.holds.deadline()});
    for (const Peer *peer : node_.work.retried()) {
        const bool active = peer->association.state() == Association::State::active;
        next = std::min(next, now.mono + (active ? kFullRetry : kGreetRetry));
    }
    return next;
}

// Looks after everything that has its time.
void Remoting::scan(Now now) {
    constexpr Nanos kAtLeast = 10 * kSecond;
    node_.work.begin_scan(now.mono + kAtLeast);
    const RemoteWatcher::Outcome outcome = node_.watcher.tick(now);
    for (const Address &address : outcome.heartbeat) {
        if (const Result<Ptr<Peer>> found = node_.peers.at(address); found.ok()) {
            ByteBuffer record;
            wire::write_number(record, wire::RecordKind::heartbeat, static_cast<uint64_t>(now.mono));
            found.value()->connection.send_control(record.view());
        }
    }
    for (const Address &address : outcome.lost) {
        if (const Result<Ptr<Peer>> found = node_.peers.at(address); found.ok()) {
            found.value()->lose(now, 0, "it does not answer heartbeats");
        }
    }
    const std::vector<Ptr<Peer>> peers = node_.peers.all();
    expiry_.begin(now, peers);
    for (const Ptr<Peer> &peer : peers) {
        peer->scan(now);
        expiry_.check(now, *peer);
        node_.work.scan_by(peer->deadline(now));
    }
    node_.work.scan_by(node_.watcher.deadline());
}

void Remoting::received(Bytes frame, InboundId inbound, ConnectionId connection) {
    if (is_deaf_) {
        return;
    }
    node_.counters.frames_in.fetch_add(1, std::memory_order_relaxed);
    if (flushed_) {
        node_.transport->wake();  // the close may wait for this frame
    }
    wire::FrameHeader header;
    Bytes body;
    if (const wire::Problem problem = wire::read_frame(frame, header, body)) {
        node_.report_malformed("", problem);
        return;
    }
    if (header.kind == wire::FrameKind::records) {
        on_records(header, body, inbound);
        return;
    }
    if (header.kind == wire::FrameKind::hello) {
        on_hello(header, body, inbound);
        return;
    }
    const auto [peer, lane] = node_.peers.connection(connection);
    if (peer == nullptr) {
        return;  // it replies on a connection that is closed already
    }
    if (header.kind == wire::FrameKind::welcome) {
        on_welcome(header, body, *peer);
    } else if (header.kind == wire::FrameKind::reject) {
        on_reject(header, body, *peer);
    } else if (header.from == peer->association.uid() && header.to == node_.system.uid()) {
        peer->on_ack(node_.system.clock().now(), lane, header.sequence);
    }  // else it is for another node that shares the link
}

// Only the connection on which the peer has sent a HELLO may send its frames, because a uid is not secret.
void Remoting::on_records(const wire::FrameHeader &header, Bytes records, InboundId inbound) {
    Peer *const peer = node_.peers.with_uid(header.from);
    const bool greeted = peer != nullptr && inbound != 0 && peer->receiver.connections().of(header.lane) == inbound;
    if (header.to != node_.system.uid()) {
        node_.request_hello(header, inbound, "the node there was restarted");
    } else if (!greeted) {
        node_.request_hello(header, inbound, "no hello has come from this instance of the node on the connection");
    } else {
        peer->receiver.on_records(node_.system.clock().now(), header, records);
    }
}

void Remoting::on_hello(const wire::FrameHeader &header, Bytes body, InboundId inbound) {
    constexpr uint64_t kNewCallers = 256;  // before a scan forgets those that have departed
    const Result<wire::Hello> read = wire::read_hello(header, body);
    if (!read.ok()) {
        node_.report_malformed("", read.status().message());
        return;
    }
    if (inbound == 0) {
        node_.report_malformed("", "hello: on a connection that nothing can be answered on");
        return;
    }
    const wire::Hello &hello = read.value();
    const std::string identity = node_.transport->identity();
    const std::optional<Rights> rights = rights_of(identity, hello.from.address);
    const Peer *const instance = node_.peers.with_uid(hello.from.uid);
    const Handshake::Caller caller{identity, rights.has_value(), instance != nullptr ? &instance->address : nullptr,
                                   node_.peers.caller(inbound)};
    if (const std::optional<wire::Reject> reject = node_.handshake.check(hello, caller)) {
        refuse(hello, *reject);
        node_.transport->reply(inbound, wire::write_reject(*reject, header.lane, header.from));
        return;
    }
    const Result<Ptr<Peer>> found = node_.peers.at(hello.from.address);
    if (!found.ok()) {
        const wire::Reject reject{node_.id(), hello.to, wire::RejectCode::no_new_peers, found.status().message()};
        node_.transport->reply(inbound, wire::write_reject(reject, header.lane, header.from));
        return;
    }
    Peer &peer = *found.value();
    node_.peers.set_caller(inbound, peer.address);
    if (peer.association.uid() != hello.from.uid && ++new_callers_ % kNewCallers == 0) {
        node_.work.scan_by(0);
    }
    peer.on_hello(node_.system.clock().now(), header.lane, hello, {inbound, identity, *rights});
}

// Logs a HELLO that is rejected. If there are many, they are only counted.
void Remoting::refuse(const wire::Hello &hello, const wire::Reject &reject) {
    node_.counters.refused_hellos.fetch_add(1, std::memory_order_relaxed);
    if (const std::optional<std::string> addition = node_.log.admit("refused nodes")) {
        const std::string from = hello.from.address.text();
        node_.log.publish(LogLevel::warning, types::association_error,
                          "refused " + from + ": " + reject.reason + *addition,
                          {{}, from, hello.from.uid, true, reject.reason});
    }
}

std::optional<Rights> Remoting::rights_of(const std::string &identity, const Address &peer) const {
    return node_.transport->rights(identity, peer, node_.trust.of_strangers());
}

void Remoting::on_welcome(const wire::FrameHeader &header, Bytes body, Peer &peer) {
    const Result<wire::Welcome> welcome = wire::read_welcome(header, body);
    if (!welcome.ok()) {
        node_.report_malformed(peer.text, welcome.status().message());
    } else if (welcome.value().called == peer.address) {  // else it is for another peer that shares the link
        peer.on_welcome(node_.system.clock().now(), welcome.value());
    }
}

void Remoting::on_reject(const wire::FrameHeader &header, Bytes body, Peer &peer) {
    const Result<wire::Reject> read = wire::read_reject(header, body);
    if (!read.ok()) {
        node_.report_malformed(peer.text, read.status().message());
        return;
    }
    const wire::Reject &reject = read.value();
    if (reject.called && !(*reject.called == peer.address)) {
        return;  // it is for another peer that shares the link
    }
    const std::optional<Code> refusal = peer.on_reject(node_.system.clock().now(), reject);
    if (refusal && refused_) {
        refused_(peer.address, *refusal, reject.reason);
    }
}

void Remoting::link_lost(ConnectionId connection, const std::string &reason) {
    const auto [peer, lane] = node_.peers.connection(connection);
    if (peer != nullptr) {
        peer->on_link_lost(node_.system.clock().now(), lane, reason);
        if (flushed_) {
            node_.transport->wake();
        }
    }
}

void Remoting::link_refused(ConnectionId connection, const std::string &reason) {
    const Peer *const peer = node_.peers.connection(connection).peer;
    if (peer != nullptr && refused_) {
        refused_(peer->address, Code::REFUSED, reason);
    }
}

void Remoting::inbound_refused(const std::string &who) {
    node_.counters.refused_strangers.fetch_add(1, std::memory_order_relaxed);
    node_.log.warn("refused strangers", "refused " + who);
}

bool Remoting::has_hello(InboundId inbound) const {
    const auto &peers = node_.peers.by_uid();
    return std::any_of(peers.begin(), peers.end(),
                       [inbound](const auto &entry) { return entry.second->receiver.connections().includes(inbound); });
}

void Remoting::connections_refused(const std::string &reason) {
    if (const auto more = node_.system.log().admit("connections", node_.system.clock().mono(), 1)) {
        node_.system.log().warning("connections of other nodes are closed at once: " + reason +
                                   "; raise the limit of the process (ulimit -n)" + *more);
    }
}

void Remoting::identities_read(const Status &status) {
    if (!status.ok()) {
        const std::string cause = "reading the keys again: " + status.message();
        node_.log.publish(LogLevel::error, types::remoting_error, cause, {.cause = cause});
    } else {
        node_.system.log().info("the keys were read again");
    }
    for (const Ptr<Peer> &peer : node_.peers.all()) {
        peer->set_rights(node_.system.clock().now(), rights_of(peer->receiver.connections().identity(), peer->address));
    }
}

}  // namespace motet
