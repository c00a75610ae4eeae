// ZmqTransport is the transport of a real node: frames over ZeroMQ, on TCP or local sockets. It consists of parts:
//
//   IoLoop         the thread, which waits for descriptors; it does not depend on ZeroMQ
//   ZmqListener    one bound socket for all connections that peers open
//   ZmqConnector   the connections that this node opens: one socket for each lane (ZmqLinks), for any number of peers
//   UnixListener   the Unix socket to which peers on this machine move their frames; UnixLink is the other end
//   ProcessWatch   the processes of those peers
//   ZmqCurve       encryption, and which peers may connect
//   ZmqContexts    the threads of ZeroMQ
//
// So a peer costs no socket of ZeroMQ, and each lane to a peer is a separate TCP connection.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/remote/transport/io_loop.h"
#include "core/remote/transport/ipc_place.h"
#include "core/remote/transport/socket_info.h"
#include "core/remote/transport/transport.h"
#include "core/remote/transport/zmq_connector.h"
#include "core/remote/transport/zmq_listener.h"

namespace motet {

class ZmqTransport final : public Transport {
  public:
    ZmqTransport(const ZmqTransportSettings &settings, const Clock &clock);
    ~ZmqTransport() override;

    Result<uint16_t> listen(const std::string &host, uint16_t port) override;
    Result<uint16_t> listen_locally(const std::string &name) override;
    std::vector<std::string> hosts() const override { return hosts_; }
    Status start(TransportSink &sink) override;
    void stop() override;
    void wake() override { loop_->wake(); }
    void set_alarm(Nanos time) override { loop_->set_alarm(time); }
    bool take_alarm() override { return loop_->take_alarm(); }
    SharedIo *shared_io() override { return loop_.get(); }
    bool try_enter() override { return loop_->try_enter(); }
    void leave() override;

    ConnectionId connect(const Address &peer, wire::Lane lane, const std::string &identity) override {
        return connector_.connect(peer, lane, identity);
    }
    void disconnect(ConnectionId connection) override { connector_.disconnect(connection); }
    Sent send(ConnectionId connection, const Ptr<SharedBytes> &frame) override {
        return connector_.send(connection, frame);
    }

    bool is_open(InboundId inbound) const override { return listener_.is_open(inbound); }
    bool is_local(ConnectionId connection) const override { return connector_.is_local(connection); }
    bool is_lossless(ConnectionId connection) const override { return connector_.is_lossless(connection); }
    void expect_small_frames(ConnectionId connection) override { connector_.expect_small_frames(connection); }
    int process_of(InboundId inbound) const override { return unix_.process_of(inbound); }
    size_t max_connections() const override { return open_files_high_watermark(); }
    void reply(InboundId inbound, ByteBuffer frame) override { listener_.reply(inbound, std::move(frame)); }

    std::string identity() const override { return unix_.identity() ? *unix_.identity() : listener_.identity(); }
    std::string expected(const Address &peer, const std::string &identity) const override;
    std::optional<Rights> rights(const std::string &identity, const Address &peer, Rights unproved) const override;
    bool was_removed(const std::string &identity) const override;
    std::optional<std::string> login_of(const std::string &identity) const override;
    Status reload_identities() override;

  private:
    Result<std::string> bind(const std::string &endpoint, const std::function<Descriptor()> &open_port);
    Nanos turn();
    void switch_own_key();
    Status use_own_key();
    void report_ended_processes(Now now);

    const ZmqTransportSettings settings_;
    const Clock &clock_;
    TransportSink *sink_ = nullptr;
    const Ptr<IoLoop> loop_;  // threads that wait for input may hold it longer
    ProcessWatch processes_;
    UnixListener unix_;
    ZmqContexts contexts_;
    std::unique_ptr<ZmqCurve> curve_;  // nullptr: nothing is encrypted
    ZmqListener listener_;
    ZmqConnector connector_;
    std::vector<std::string> hosts_;  // at which it listens with TCP
    std::optional<IpcPlace> place_;   // at which it listens otherwise
};

}  // namespace motet
