#include "core/remote/peer/remoting_sink.h"

#include "core/remote/peer/peer.h"
#include "core/remote/peer/remoting_node.h"

namespace motet {

void RemotingSink::received(Bytes frame, InboundId inbound, ConnectionId connection) {
    if (scheduler_.has_flushed()) {
        return;  // a peer that connects now would send messages that this node neither acknowledges nor counts
    }
    node_.counters.frames_in.fetch_add(1, std::memory_order_relaxed);
    if (scheduler_.is_flushing()) {
        node_.transport->wake();  // the close may wait for this frame
    }
    wire::FrameHeader header;
    Bytes body;
    if (const wire::Problem problem = wire::read_frame(frame, header, body)) {
        const std::optional<OperatorFrame> of_operator = inbound != 0 ? OperatorFrame::read(frame) : std::nullopt;
        if (!of_operator) {
            node_.report_malformed("", problem);
        } else if (operators_) {
            operators_->received(inbound, *of_operator);
        }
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
        return;  // the reply is for a connection that is already closed
    }
    if (header.kind == wire::FrameKind::welcome) {
        on_welcome(header, body, *peer);
    } else if (header.kind == wire::FrameKind::reject) {
        on_reject(header, body, *peer);
    } else if (header.from == peer->association.uid() && header.to == node_.system.uid()) {
        peer->on_ack(node_.system.clock().now(), lane, header.sequence);
    }  // otherwise it is for another node that shares the link
}

// Only the connection on which the peer has sent a HELLO may send its frames, because a uid is not secret.
void RemotingSink::on_records(const wire::FrameHeader &header, Bytes records, InboundId inbound) {
    Peer *const peer = node_.peers.with_uid(header.from);
    const bool is_accepted = peer != nullptr && peer->receiver.connections().reads(header.lane, inbound);
    if (header.to != node_.system.uid()) {
        node_.request_hello(header, inbound, "the node there was restarted");
    } else if (!is_accepted) {
        node_.request_hello(
            header, inbound,
            "no HELLO has arrived from this instance of the node on the connection, or its session has ended");
    } else {
        peer->receiver.on_records(node_.system.clock().now(), header, records);
    }
}

void RemotingSink::on_hello(const wire::FrameHeader &header, Bytes body, InboundId inbound) {
    constexpr uint64_t kNewCallers = 64;  // between two scans, which forget the callers that have departed
    const Result<wire::Hello> read = wire::read_hello(header, body);
    if (!read.ok()) {
        node_.report_malformed("", read.status().message());
        return;
    }
    if (inbound == 0) {
        node_.report_malformed("", "hello: on a connection that allows no reply");
        return;
    }
    const wire::Hello &hello = read.value();
    const std::string identity = node_.transport->identity();
    const std::optional<Rights> rights = rights_of(identity, hello.from.address);
    const Peer *const instance = node_.peers.with_uid(hello.from.uid);
    const Handshake::Caller caller{identity, rights.has_value(), instance != nullptr ? &instance->address : nullptr,
                                   node_.peers.caller(inbound)};
    if (std::optional<wire::Reject> reject = node_.handshake.check(hello, caller)) {
        if (reject->code == wire::RejectCode::wrong_identity && node_.transport->was_removed(identity)) {
            reject->code = wire::RejectCode::quarantined;
            reject->reason = "its row was removed from the table of members";
        }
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
        node_.io_tasks.scan_by(0);
    }
    peer.on_hello(node_.system.clock().now(), header.lane, hello, {inbound, identity, *rights});
}

// Logs a HELLO that is rejected. If there are many, they are only counted.
void RemotingSink::refuse(const wire::Hello &hello, const wire::Reject &reject) {
    node_.counters.refused_hellos.fetch_add(1, std::memory_order_relaxed);
    if (const std::optional<std::string> addition = node_.log.admit("refused nodes")) {
        const std::string from = hello.from.address.text();
        node_.log.publish(LogLevel::warning, types::association_error,
                          "refused " + from + ": " + reject.reason + *addition,
                          {{}, from, hello.from.uid, true, reject.reason});
    }
}

std::optional<Rights> RemotingSink::rights_of(const std::string &identity, const Address &peer) const {
    return node_.transport->rights(identity, peer, node_.trust.of_unauthenticated());
}

void RemotingSink::on_welcome(const wire::FrameHeader &header, Bytes body, Peer &peer) {
    const Result<wire::Welcome> welcome = wire::read_welcome(header, body);
    if (!welcome.ok()) {
        node_.report_malformed(peer.text, welcome.status().message());
    } else if (welcome.value().called == peer.address) {  // otherwise it is for another peer that shares the link
        peer.on_welcome(node_.system.clock().now(), welcome.value());
    }
}

void RemotingSink::on_reject(const wire::FrameHeader &header, Bytes body, Peer &peer) {
    const Result<wire::Reject> read = wire::read_reject(header, body);
    if (!read.ok()) {
        node_.report_malformed(peer.text, read.status().message());
        return;
    }
    const wire::Reject &reject = read.value();
    if (reject.called && !(*reject.called == peer.address)) {
        return;  // it is for another peer that shares the link
    }
    if (reject.code == wire::RejectCode::wrong_identity && peer.association.state() == Association::State::active) {
        node_.log.warn("refusals of this node", peer.text + " refuses this node: " + reject.reason);
    }
    const std::optional<Code> refusal = peer.on_reject(node_.system.clock().now(), reject);
    if (refusal && has_refused_.load()) {
        refused_(peer.address, *refusal, reject.reason, Reason::none);
    }
}

void RemotingSink::link_lost(ConnectionId connection, const std::string &reason) {
    on_link_lost(connection, reason, false);
}

void RemotingSink::link_mistrusted(ConnectionId connection, const std::string &reason) {
    on_link_lost(connection, reason, true);
}

void RemotingSink::on_link_lost(ConnectionId connection, const std::string &reason, bool is_mistrusted) {
    const auto [peer, lane] = node_.peers.connection(connection);
    if (peer != nullptr) {
        peer->on_link_lost(node_.system.clock().now(), lane, reason, is_mistrusted);
        if (scheduler_.is_flushing()) {
            node_.transport->wake();
        }
        if (has_refused_.load()) {
            refused_(peer->address, Code::UNREACHABLE, reason, Reason::none);
        }
    }
}

void RemotingSink::process_ended(const Address &peer, uint64_t uid) {
    if (Peer *const known = node_.peers.with_uid(uid); known != nullptr && known->address == peer) {
        if (known->association.is_over()) {
            return;
        }
        known->on_process_ended(node_.system.clock().now());
        node_.transport->wake();  // a close may wait for this peer
    }
    if (has_ended_.load()) {
        ended_({peer, uid});
    }
}

void RemotingSink::link_outdated(ConnectionId connection) {
    if (Peer *const peer = node_.peers.connection(connection).peer) {
        const Now now = node_.system.clock().now();
        peer->apply(now, peer->association.link_outdated(now));
    }
}

void RemotingSink::link_refused(ConnectionId connection, const std::string &reason, Reason detail) {
    node_.log.warn("refusals of this node", reason);
    const Peer *const peer = node_.peers.connection(connection).peer;
    if (peer != nullptr && has_refused_.load()) {
        refused_(peer->address, Code::PEER_REFUSED, reason, detail);
    }
}

void RemotingSink::inbound_refused(const std::string &description) {
    node_.counters.refused_connections.fetch_add(1, std::memory_order_relaxed);
    node_.log.warn("refused connections", "refused " + description);
}

bool RemotingSink::has_hello(InboundId inbound) const {
    return is_of_peer(inbound) || (operators_ && operators_->serves(inbound));
}

bool RemotingSink::is_of_peer(InboundId inbound) const {
    const Address *const caller = node_.peers.caller(inbound);
    const Ptr<Peer> peer = caller != nullptr ? node_.peers.find(*caller) : Ptr<Peer>();
    return peer && node_.peers.with_uid(peer->association.uid()) == peer.get() &&
           peer->receiver.connections().includes(inbound);
}

bool RemotingSink::is_of_member(InboundId inbound) const {
    return is_of_peer(inbound) && node_.watcher.is_member(*node_.peers.caller(inbound));
}

void RemotingSink::connections_refused(const std::string &reason) {
    node_.io_tasks.scan_by(0);  // it closes the connections to clients that have left
    if (const auto more = node_.system.log().admit("connections", node_.system.clock().mono(), 1)) {
        node_.system.log().warning("connections of other nodes are closed at once: " + reason +
                                   "; raise the limit of the process (ulimit -n)" + *more);
    }
}

// A bad file does no harm until the next start, so its problem stays until the files are read again.
static void note_key_problem(System &system, const std::string &text) {
    constexpr Nanos kYear = 365 * 86400 * kSecond;
    system.monitor().note_problem("keys", "", {ProblemKind::keys, text}, text.empty() ? 0 : kYear);
}

void RemotingSink::identities_read(const Status &status) {
    note_key_problem(node_.system, status.ok() ? "" : "the node cannot use its key files: " + status.message());
    if (!status.ok()) {
        const std::string cause = "reading the keys again: " + status.message();
        node_.log.publish(LogLevel::error, types::remoting_error, cause, {.cause = cause});
    } else {
        node_.system.log().info("the keys were read again");
    }
    identities_changed();
}

void RemotingSink::own_identity_changed(const std::string &identity) {
    node_.system.log().info("this node uses the key " + identity + " from now on");
}

void RemotingSink::identities_changed() {
    for (const Ptr<Peer> &peer : node_.peers.all()) {
        peer->set_rights(node_.system.clock().now(), rights_of(peer->receiver.connections().identity(), peer->address));
    }
}

void RemotingSink::identities_expire(const std::string &warning) {
    node_.system.log().warning(warning);
    note_key_problem(node_.system, warning);
}

}  // namespace motet
