// ZmqListener accepts the connections that peers open, receives their frames, and sends replies on them. It closes the
// connections that its ConnectionWatch names. A peer can continue its connection on the UnixListener.
//
// Without a free file, ZeroMQ retries accept() without a pause; on a local socket, it ends the process. So if few files
// are left, the listener closes the connections that have waited the longest for a HELLO.
// Thread of the transport.
#pragma once

#include <optional>
#include <string>
#include <unordered_map>

#include "core/base/descriptor.h"
#include "core/remote/transport/activity_signal.h"
#include "core/remote/transport/connection_watch.h"
#include "core/remote/transport/transport.h"
#include "core/remote/transport/unix_listener.h"
#include "core/remote/transport/user_gate.h"
#include "core/remote/transport/zap_handler.h"
#include "core/remote/transport/zmq_curve.h"
#include "core/remote/transport/zmq_router.h"

namespace motet {

class ZmqListener {
  public:
    ZmqListener(const ZmqTransportSettings &settings, IoLoop &loop, UnixListener &unix_listener);

    // Accepts connections on a socket that listens at an endpoint. Returns the endpoint with the port that was bound.
    // curve: nullptr if nothing is encrypted. Throws zmq::error_t.
    std::string bind(zmq::context_t &context, const ZmqCurve *curve, const std::string &endpoint, Descriptor port);

    // Listens with the present key of the curve, and closes all connections. The port stays open meanwhile.
    // Errors: TRANSPORT; the call can then be repeated.
    Status change_own_key();

    // Gives the last replies a moment to leave.
    void close();

    // Passes frames to the sink, and checks the connections.
    void receive(Now now, TransportSink &sink);

    // Returns when to call receive(), if no descriptor becomes readable before.
    Nanos watch();

    // See Transport.
    void reply(InboundId inbound, ByteBuffer frame);
    std::string identity() const { return router_ && !gate_ ? router_->identity() : std::string(); }
    bool is_open(InboundId inbound) const { return files_.contains(inbound); }

  private:
    void answer_callers(TransportSink &sink);
    bool admits_frame();
    void read_events(Now now);
    void on_accepted(Now now, int file);
    void on_closed(int file);
    void on_frame(Now now, InboundId inbound);
    void on_notice(const UnixNotice &notice, InboundId inbound, const TransportSink &sink);
    void forget(InboundId inbound);
    void check_connections(Now now, TransportSink &sink);
    void free_files(TransportSink &sink);
    void disconnect(int file) const;
    ConnectionWatch::Queries queries(const TransportSink &sink) const;

    const ZmqTransportSettings &settings_;
    IoLoop &loop_;
    UnixListener &unix_;
    std::optional<ZmqRouter> router_;
    const ZmqCurve *curve_ = nullptr;
    std::optional<ZapHandler> handler_;  // these three exist if only the own user may connect
    std::optional<SocketOwners> owners_;
    std::optional<UserGate> gate_;
    Now turn_ = {};              // when receive() was last called
    int port_file_ = -1;         // ZeroMQ owns it
    bool was_mistaken_ = false;  // a caller has expected another key, which is not reported yet
    std::string place_;          // see local_place()
    ConnectionWatch watch_;
    std::optional<ActivitySignal> activity_;
    bool few_files_ = false;                      // are left in the process, at the last count
    std::unordered_map<InboundId, int> files_;    // of the connections on which frames have arrived
    std::unordered_map<int, InboundId> inbound_;  // the inverse
};

}  // namespace motet
