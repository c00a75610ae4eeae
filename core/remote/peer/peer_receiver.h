// PeerReceiver handles the frames that one peer sends: it acknowledges them, passes them to a FrameReader, and handles
// the records that are not messages.
//
// Thread of the transport.
// Knows: the parts of the peer that records are for. Must never know: sockets, handshakes.
#pragma once

#include "core/remote/peer/frame_reader.h"
#include "core/remote/peer/inbound_connections.h"

namespace motet {

class Peer;

class PeerReceiver final : private FrameReader::Sink {
  public:
    PeerReceiver(Peer &peer, const PeerSettings &settings);

    void on_records(Now now, const wire::FrameHeader &header, Bytes records);

    // Acknowledges what has arrived since the last time.
    void acknowledge_all();
    void acknowledge(wire::Lane lane);

    // Forgets what the peer has sent.
    void restart();

    FrameReader &reader() { return reader_; }
    const FrameReader &reader() const { return reader_; }
    InboundConnections &connections() { return connections_; }
    const InboundConnections &connections() const { return connections_; }

  private:
    void read(Now now, wire::Lane lane, Bytes records);
    void read_shutdown_notice(wire::Lane lane, Bytes records);
    wire::Problem on_record(Now now, wire::Lane lane, const wire::Record &record) override;
    wire::Problem on_offer(Now now, Bytes body);
    wire::Problem on_offer_reply(Bytes body);
    wire::Problem on_hold(Now now, const wire::Record &record);
    wire::Problem on_shutdown_notice(wire::Lane lane, Bytes body);
    void request_tables(const wire::ResetTables &request) override;
    void refuse_client() override;
    void hold_back(Cell &receiver, std::string_view path) override;
    void report_if_full(ActorRef &target, std::string_view path, const Envelope &message) override;
    Ref actor(const ActorPath &path) override;
    Ref ask(uint64_t incarnation, const wire::CallTerms &terms) override;
    Ref forwarded_ask(const ActorPath &path, const wire::CallTerms &terms) override;
    void pass_to_stream(Ask &stream, Envelope *envelope) override;

    Peer &peer_;
    RemotingNode &node_;
    FrameReader reader_;
    InboundConnections connections_;
};

}  // namespace motet
