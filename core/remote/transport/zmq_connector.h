// ZmqConnector has the connections that this node opens. It resolves the host of each, tries its addresses in turn,
// and attaches it to a link of its lane. It reports replies and lost links to the sink.
//
// Thread of the transport.
// Knows: addresses of peers, the keys that they must have. Must never know: sockets, what a frame contains.
#pragma once

#include <array>
#include <map>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include "core/remote/transport/host_resolver.h"
#include "core/remote/transport/zmq_contexts.h"
#include "core/remote/transport/zmq_links.h"

namespace motet {

class ZmqConnector {
  public:
    ZmqConnector(const ZmqTransportSettings &settings, ZmqContexts &contexts, IoLoop &loop, ProcessWatch &processes)
        : settings_(settings), contexts_(contexts), loop_(loop), processes_(processes), resolver_(settings.resolver) {}

    // Must be called before the first connection.
    void encrypt_with(ZmqCurve &curve) { curve_ = &curve; }

    // See Transport.
    ConnectionId connect(const Address &peer, wire::Lane lane, const std::string &identity);
    void disconnect(ConnectionId id);
    Transport::Sent send(ConnectionId id, const Ptr<SharedBytes> &frame);
    bool is_local(ConnectionId id) const;
    bool is_lossless(ConnectionId id) const;
    void expect_small_frames(ConnectionId id);

    // The keys have changed. Connections to peers that must now have another key are lost, and opened with that one.
    void check_keys();

    // Passes replies and lost links to the sink.
    void receive(Now now, TransportSink &sink);

    // Returns whether a reply has arrived on a socket while it was used to send. The loop gets no signal for it.
    bool has_frames();

    // Returns when to call receive(), if no descriptor becomes readable before.
    Nanos watch(Now now);

    // Closes all connections.
    void close();

  private:
    struct Connection {
        wire::Lane lane;
        Address peer;
        std::string identity;            // that the peer has proved before
        std::vector<std::string> hosts;  // numeric; the first is being tried; empty: not resolved yet
        bool has_sent = false;           // to that host
        bool has_received = false;       // from that host
        ZmqLinks::Link *link = nullptr;  // to that host
    };

    std::optional<ZmqLinks> &links(const Connection &connection) {
        return lanes_[static_cast<size_t>(connection.lane)];
    }
    std::optional<CurveKey> expected_key(const Connection &connection) const;
    void attach(ConnectionId id, Connection &connection);
    void detach(ConnectionId id, Connection &connection);
    void fail(ConnectionId id, const std::string &reason);
    void try_next_host(ConnectionId id, Connection &connection);
    void take_answers();
    void attach_keyless(Now now);
    void report_losses(TransportSink &sink);

    const ZmqTransportSettings &settings_;
    ZmqContexts &contexts_;
    IoLoop &loop_;
    ProcessWatch &processes_;
    ZmqCurve *curve_ = nullptr;  // nullptr: nothing is encrypted
    HostResolver resolver_;
    std::array<std::optional<ZmqLinks>, wire::kLanes> lanes_;  // each is created for its first connection
    std::unordered_map<ConnectionId, Connection> connections_;
    std::map<ConnectionId, std::optional<Nanos>> keyless_;  // wait for the key of their peer, until this time
    ConnectionId last_connection_ = 0;
    std::vector<ZmqLinks::Loss> losses_;  // not reported yet, because the sink must not be called during its own call
};

}  // namespace motet
