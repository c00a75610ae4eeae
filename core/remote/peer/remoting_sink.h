// RemotingSink receives the frames and events of the transport. It checks the header of each frame, and passes the
// frame to its peer.
//
// Thread of the transport.
#pragma once

#include <atomic>
#include <functional>
#include <optional>
#include <string>

#include "core/local/message/handshake.h"
#include "core/remote/peer/operator_sink.h"
#include "core/remote/peer/peer_scheduler.h"
#include "core/remote/transport/transport.h"

namespace motet {

class Peer;
struct RemotingNode;

class RemotingSink final : public TransportSink {
  public:
    RemotingSink(RemotingNode &node, PeerScheduler &scheduler) : node_(node), scheduler_(scheduler) {}

    // See Remoting::on_refused().
    using Refused = std::function<void(const Address &peer, Code code, const std::string &reason, Reason detail)>;
    void on_refused(Refused refused) {
        refused_ = std::move(refused);
        has_refused_.store(true);
    }

    // See Remoting::on_process_ended().
    using Ended = std::function<void(const UniqueAddress &peer)>;
    void on_process_ended(Ended ended) {
        ended_ = std::move(ended);
        has_ended_.store(true);
    }

    void set_operators(Ptr<OperatorSink> operators) { operators_ = std::move(operators); }

    void received(Bytes frame, InboundId inbound, ConnectionId connection) override;
    void link_lost(ConnectionId connection, const std::string &reason) override;
    void link_mistrusted(ConnectionId connection, const std::string &reason) override;
    void link_outdated(ConnectionId connection) override;
    void link_refused(ConnectionId connection, const std::string &reason, Reason detail) override;
    void process_ended(const Address &peer, uint64_t uid) override;
    void inbound_refused(const std::string &description) override;
    bool has_hello(InboundId inbound) const override;
    bool is_of_member(InboundId inbound) const override;
    void connections_refused(const std::string &reason) override;
    void identities_read(const Status &status) override;
    void own_identity_changed(const std::string &identity) override;
    void identities_changed() override;
    void identities_expire(const std::string &warning) override;
    Nanos work(Now now) override { return scheduler_.work(now); }

  private:
    bool is_of_peer(InboundId inbound) const;
    void on_link_lost(ConnectionId connection, const std::string &reason, bool is_mistrusted);
    void on_records(const wire::FrameHeader &header, Bytes records, InboundId inbound);
    void on_hello(const wire::FrameHeader &header, Bytes body, InboundId inbound);
    void on_welcome(const wire::FrameHeader &header, Bytes body, Peer &peer);
    void on_reject(const wire::FrameHeader &header, Bytes body, Peer &peer);
    void refuse(const wire::Hello &hello, const wire::Reject &reject);
    std::optional<Rights> rights_of(const std::string &identity, const Address &peer) const;

    RemotingNode &node_;
    PeerScheduler &scheduler_;
    Refused refused_;
    Ended ended_;
    Ptr<OperatorSink> operators_;
    // The functions are set once, while the thread of the transport already runs.
    std::atomic<bool> has_refused_{false};
    std::atomic<bool> has_ended_{false};
    uint64_t new_callers_ = 0;  // instances that have sent a HELLO
};

}  // namespace motet
