// SimulatedTransport carries frames between simulated nodes. Each connection is a part of a SimulatedNetwork, and the
// thread is that of the simulation.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <utility>

#include "core/node/simulate/network.h"
#include "core/remote/transport/transport.h"

namespace motet {

class SimulatedTransport;

// The addresses at which simulated nodes listen.
class SimulatedInternet {
  public:
    SimulatedInternet(Scheduler &its_scheduler, SimulatedNetwork &its_network)
        : scheduler(its_scheduler), network(its_network) {}

    // Returns the instance that listens at an address now; nullptr if there is none.
    SimulatedTransport *at(const std::string &host, uint16_t port) const;

    // Breaks all connections between two nodes. Everything in flight is lost, and the nodes that opened the connections
    // are notified.
    void reset(SimulatedNetwork::Node one, SimulatedNetwork::Node other);

    // Reports to a node that the process of a peer has ended, as the kernel of their common machine does.
    void report_end(const UniqueAddress &peer, SimulatedNetwork::Node to);

    Scheduler &scheduler;
    SimulatedNetwork &network;

  private:
    friend class SimulatedTransport;
    std::map<std::pair<std::string, uint16_t>, SimulatedTransport *> listening_;
    std::map<uint64_t, SimulatedTransport *> instances_;
    uint64_t last_instance_ = 0;
    ConnectionId last_connection_ = 0;
    InboundId last_inbound_ = 0;
    uint16_t last_port_ = 20'000;
};

class SimulatedTransport final : public Transport {
  public:
    // node: its number in the network. clock_offset: how far its clocks are ahead of those of the simulation.
    SimulatedTransport(SimulatedInternet &internet, SimulatedNetwork::Node node, Nanos clock_offset = 0);
    ~SimulatedTransport() override { stop(); }

    Result<uint16_t> listen(const std::string &host, uint16_t port) override;
    Status start(TransportSink &sink) override;
    void stop() override;
    void wake() override;
    ConnectionId connect(const Address &peer, wire::Lane lane, const std::string &identity) override;
    void disconnect(ConnectionId connection) override;
    Sent send(ConnectionId connection, const Ptr<SharedBytes> &frame) override;
    bool is_open(InboundId inbound) const override;
    void reply(InboundId inbound, ByteBuffer frame) override;

    // Has the effect of a killed process: other nodes receive nothing more.
    void cut_off();

  private:
    friend class SimulatedInternet;
    // The other end of a connection that was opened to this node.
    struct Opener {
        uint64_t instance;
        ConnectionId connection;
    };

    void work_at(Nanos time);
    void arrived(const Opener &opener, InboundId inbound, Bytes frame);
    void answered(ConnectionId connection, Bytes frame);
    void lost_soon(ConnectionId connection, const std::string &reason, Nanos after = kMillisecond);
    void lose_connections(SimulatedNetwork::Node to);
    template <typename What>
    void later(uint64_t instance, SimulatedNetwork::Node to, ConnectionId connection, What what);

    SimulatedInternet &internet_;
    const SimulatedNetwork::Node node_;
    const Nanos clock_offset_;
    const uint64_t instance_;
    TransportSink *sink_ = nullptr;
    bool silent_ = false;
    std::pair<std::string, uint16_t> place_;
    std::map<ConnectionId, std::pair<std::string, uint16_t>> connections_;
    std::map<InboundId, Opener> openers_;
    std::map<ConnectionId, InboundId> established_;  // the numbers that own connections have at the other end
    Nanos next_work_ = INT64_MAX;
};

}  // namespace motet
