#include "core/remote/peer/peer_receiver.h"

#include "core/base/ref_bank.h"
#include "core/local/actor/cell.h"
#include "core/local/dispatch/ready_batch.h"
#include "core/remote/peer/peer.h"
#include "core/remote/peer/remote_ref.h"
#include "core/remote/peer/remoting_node.h"

namespace motet {

using wire::Lane;
using wire::RecordKind;

PeerReceiver::PeerReceiver(Peer &peer, const PeerSettings &settings)
    : peer_(peer), node_(peer.node), reader_(node_, peer.address, peer.text, settings, *this) {}

void PeerReceiver::restart() {
    reader_.restart();
    connections_.forget_unacknowledged();
}

void PeerReceiver::on_records(Now now, const wire::FrameHeader &header, Bytes records) {
    if (peer_.queue.refusal() == Code::CLOSED) {
        read_shutdown_notice(header.lane, records);
        return;
    }
    peer_.activity.on_frame(now.mono);
    peer_.connection.probe().on_frame_received();
    peer_.connection.on_records(now.mono, header.lane, records);
    const InboundLane::Arrival arrival = reader_.arrive(header);
    if (arrival == InboundLane::Arrival::early) {
        // The connection broke, and ZeroMQ reconnected before the peer noticed.
        node_.request_hello(header, connections_.drop(header.lane), "earlier frames have not arrived");
        return;
    }
    if (header.lane != Lane::control) {  // frames of the control lane are not sent again
        if (connections_.count(header.lane, wire::kHeaderSize + records.size())) {
            acknowledge(header.lane);
        } else {
            node_.io_tasks.acknowledge_soon(now.mono);
        }
    }
    if (arrival == InboundLane::Arrival::stale) {
        node_.counters.stale_frames.fetch_add(1, std::memory_order_relaxed);
        return;
    }
    if (arrival == InboundLane::Arrival::gap) {
        node_.counters.gaps.fetch_add(1, std::memory_order_relaxed);
    }
    read(now, header.lane, records);
}

void PeerReceiver::read(Now now, Lane lane, Bytes records) {
    const RefBank bank;
    const ReadyBatch batch;
    const wire::Problem problem = reader_.read(now, lane, records);
    peer_.messenger.deliver_notices(now);
    if (problem != nullptr) {
        node_.report_malformed(peer_.text, problem);
    }
    if (const std::optional<uint64_t> received = peer_.messenger.take_acknowledgement()) {
        ByteBuffer record;
        wire::write_number(record, RecordKind::ack, *received);
        peer_.connection.send_control(record.view());
    }
}

// This node has sent its shutdown notice, and reads no further messages. It reads only a shutdown notice of the peer.
void PeerReceiver::read_shutdown_notice(Lane lane, Bytes records) {
    wire::Record record;
    for (wire::RecordReader reader(records); reader.next(record);) {
        if (record.kind == static_cast<uint8_t>(RecordKind::shutdown_notice)) {
            (void)on_shutdown_notice(lane, record.body);
        }
    }
}

void PeerReceiver::acknowledge_all() {
    for (const Lane lane : {Lane::ordinary, Lane::large}) {
        if (!connections_.is_acknowledged(lane)) {
            acknowledge(lane);
        }
    }
}

void PeerReceiver::acknowledge(Lane lane) {
    wire::FrameHeader header;
    header.kind = wire::FrameKind::ack;
    header.lane = lane;
    header.from = node_.system.uid();
    header.to = peer_.association.uid();
    header.sequence = reader_.last_sequence(lane);
    ByteBuffer frame;
    wire::begin_frame(frame);
    wire::finish_frame(frame, header);
    node_.transport->reply(connections_.of(lane), std::move(frame));
    connections_.acknowledged(lane);
}

wire::Problem PeerReceiver::on_record(Now now, Lane lane, const wire::Record &record) {
    uint64_t number = 0;
    wire::ResetTables request;
    wire::CallUpdate update;
    wire::Problem problem = nullptr;
    switch (static_cast<RecordKind>(record.kind)) {
    case RecordKind::system:
        return lane == Lane::control ? peer_.messenger.receive(now, record.body)
                                     : "system message: not on the control lane";
    case RecordKind::ack:
        if ((problem = wire::read_number(record.body, number)) == nullptr) {
            peer_.messenger.unacknowledged().acknowledged(now, number);
            if (peer_.messenger.unacknowledged().waiting() > 0) {
                node_.io_tasks.send_soon(peer_);  // the next ones fit into the window now
            }
        }
        return problem;
    case RecordKind::heartbeat:
        if ((problem = wire::read_number(record.body, number)) == nullptr) {
            ByteBuffer answer;
            wire::write_number(answer, RecordKind::heartbeat_ack, number);
            peer_.connection.send_control(answer.view());
        }
        return problem;
    case RecordKind::heartbeat_ack:
        if ((problem = wire::read_number(record.body, number)) == nullptr) {
            node_.watcher.answered(now, peer_.address);
        }
        return problem;
    case RecordKind::reset_tables:
        if ((problem = wire::read_reset_tables(record.body, request)) == nullptr &&
            request.epoch == peer_.queue.lane(request.lane).epoch()) {
            peer_.queue.lane(request.lane).reset_tables();
        }
        return problem;
    case RecordKind::call:
        if ((problem = wire::read_call(record.body, update)) == nullptr) {
            node_.calls.on_update(peer_, update);
        }
        return problem;
    case RecordKind::place:
        return node_.calls.on_place(peer_, record.body);
    case RecordKind::trail:
        return node_.calls.on_trail(peer_, record.body);
    case RecordKind::hold:
    case RecordKind::full:
        return on_hold(now, record);
    case RecordKind::offer:
        return lane == Lane::large ? on_offer(now, record.body) : "offer: not on the large lane";
    case RecordKind::offer_reply:
        return on_offer_reply(record.body);
    case RecordKind::shutdown_notice:
        return on_shutdown_notice(lane, record.body);
    case RecordKind::envelope:
    case RecordKind::resend:
    case RecordKind::define_type:
    case RecordKind::define_target:
    case RecordKind::define_sender:
    case RecordKind::large:
    case RecordKind::piece:
        break;  // FrameReader handles them
    }
    return nullptr;
}

// Only the kernel names the process of the peer, so a peer cannot offer the memory of others.
wire::Problem PeerReceiver::on_offer(Now now, Bytes body) {
    wire::Offer offer;
    if (const wire::Problem problem = wire::read_offer(body, offer)) {
        return problem;
    }
    int process = 0;
    const bool is_local =
        connections_.any([&](InboundId connection) { return (process = node_.transport->process_of(connection)) > 0; });
    ByteBuffer reply;
    wire::write_offer_reply(reply, {offer.number, is_local && reader_.take_offer(now, process, offer)});
    peer_.connection.send_control(reply.view());
    return nullptr;
}

wire::Problem PeerReceiver::on_offer_reply(Bytes body) {
    wire::OfferReply reply;
    if (const wire::Problem problem = wire::read_offer_reply(body, reply)) {
        return problem;
    }
    peer_.connection.on_offer_reply(reply);
    return nullptr;
}

// The mailbox of an actor of the peer is filling up, or is full.
wire::Problem PeerReceiver::on_hold(Now now, const wire::Record &record) {
    wire::Define hold;
    if (const wire::Problem problem = wire::read_define(record.body, wire::kMaxPath, hold)) {
        return problem;
    }
    const Nanos until = hold.number == 0 ? 0 : now.mono + hold.number * kMillisecond;
    if (record.kind == static_cast<uint8_t>(RecordKind::hold)) {
        peer_.queue.large().hold(hold.text, until);
        node_.io_tasks.scan_by(until);
    } else {
        peer_.queue.set_full(hold.text, until);
        node_.io_tasks.scan_by(until == 0 ? INT64_MAX : until);
    }
    return nullptr;
}

// The peer shuts down. What it has not read by now is lost, and its actors have stopped.
wire::Problem PeerReceiver::on_shutdown_notice(Lane lane, Bytes body) {
    wire::ShutdownNotice notice;
    if (const wire::Problem problem = wire::read_shutdown_notice(body, notice)) {
        return problem;
    }
    acknowledge(lane);  // the peer waits for it
    // This is deferred, because the rest of the frame needs the tables of its lane.
    node_.io_tasks.post([peer = Ptr<Peer>(&peer_), uid = peer_.association.uid(), ordinary = notice.ordinary,
                         large = notice.large, reason = std::string(notice.reason)](Now then) {
        if (peer->association.uid() == uid) {
            peer->on_shutdown(then, {ordinary, large, reason});
        }
    });
    return nullptr;
}

void PeerReceiver::request_tables(const wire::ResetTables &request) {
    ByteBuffer record;
    wire::write_reset_tables(record, request);
    peer_.connection.send_control(record.view());
}

// Without this REJECT, the client would wait for an answer, usually to its request to join.
void PeerReceiver::refuse_client() {
    wire::Reject reject{node_.id(), node_.address, wire::RejectCode::client, ""};
    reject.reason = connections_.identity().empty()
                        ? "remote.untrusted-mode is on there, so every node without keys is a client and cannot join; "
                          "give all nodes keys (docs/security.md)"
                        : "its key is that of a client, which cannot join; with key files, remove the word \"client\" "
                          "from its line in "
                          "remote.curve.authorized-keys-file on all nodes";
    (void)connections_.any([&](InboundId connection) {
        node_.transport->reply(connection, wire::write_reject(reject, Lane::control, peer_.association.uid()));
        return true;
    });
}

void PeerReceiver::hold_back(Cell &receiver, std::string_view path) {
    node_.holds.add(peer_, receiver, path, node_.system.clock().mono());
}

void PeerReceiver::report_if_full(ActorRef &target, std::string_view path, const Envelope &message) {
    node_.full_reports.check(peer_, target, path, message);
}

Ref PeerReceiver::actor(const ActorPath &path) { return make_counted<RemoteRef>(Ptr<Peer>(&peer_), path); }

Ref PeerReceiver::ask(uint64_t incarnation, const wire::CallTerms &terms) {
    return terms.time_left > 0 ? node_.calls.open(peer_, peer_, incarnation, terms)
                               : Ref(make_counted<RemoteRef>(Ptr<Peer>(&peer_), incarnation));
}

Ref PeerReceiver::forwarded_ask(const ActorPath &path, const wire::CallTerms &terms) {
    if (node_.handshake.is_own(*path.address)) {
        if (const Ref own = node_.system.asks().find(path.ask())) {
            Ask::from(own.get())->came_back();
        }
        return {};
    }
    if (!path.address->has_host()) {
        return {};
    }
    const Result<Ptr<Peer>> origin = node_.peers.at(*path.address);
    return origin.ok() ? node_.calls.open(*origin.value(), peer_, path.ask(), terms) : Ref();
}

void PeerReceiver::pass_to_stream(Ask &stream, Envelope *envelope) {
    peer_.filler.expect_less();
    stream.receive(envelope, peer_, peer_.times_lost, node_.transport->shared_io());
}

}  // namespace motet
