#include "core/node/simulate/transport.h"

namespace motet {

SimulatedTransport *SimulatedInternet::at(const std::string &host, uint16_t port) const {
    const auto found = listening_.find({host, port});
    return found == listening_.end() ? nullptr : found->second;
}

void SimulatedInternet::reset(SimulatedNetwork::Node one, SimulatedNetwork::Node other) {
    network.reset({one}, {other});
    for (const auto &[number, instance] : instances_) {
        if (instance->node_ == one || instance->node_ == other) {
            instance->lose_connections(instance->node_ == one ? other : one);
        }
    }
}

void SimulatedInternet::report_end(const UniqueAddress &peer, SimulatedNetwork::Node to) {
    scheduler.after(network.settings().most_delay + kMillisecond, [this, peer, to] {
        for (const auto &[number, instance] : instances_) {
            if (instance->node_ == to && instance->sink_ && !instance->silent_) {
                return instance->sink_->process_ended(peer.address, peer.uid);
            }
        }
    });
}

SimulatedTransport::SimulatedTransport(SimulatedInternet &internet, SimulatedNetwork::Node node, Nanos clock_offset)
    : internet_(internet), node_(node), clock_offset_(clock_offset), instance_(++internet.last_instance_) {
    internet_.instances_[instance_] = this;
}

Result<uint16_t> SimulatedTransport::listen(const std::string &host, uint16_t port) {
    place_ = {host, port != 0 ? port : ++internet_.last_port_};
    if (!internet_.listening_.emplace(place_, this).second) {
        return Status(Code::ADDRESS_IN_USE, host + ":" + std::to_string(place_.second) + " is in use");
    }
    return place_.second;
}

Status SimulatedTransport::start(TransportSink &sink) {
    sink_ = &sink;
    wake();
    return {};
}

void SimulatedTransport::stop() {
    sink_ = nullptr;
    cut_off();
    internet_.instances_.erase(instance_);
}

// Each peer detects that its connection to this instance broke, after it has received everything that was sent on it.
void SimulatedTransport::cut_off() {
    silent_ = true;
    const auto listening = internet_.listening_.find(place_);
    if (listening == internet_.listening_.end() || listening->second != this) {
        return;
    }
    internet_.listening_.erase(listening);
    for (const auto &[inbound, opener] : openers_) {
        const auto instance = internet_.instances_.find(opener.instance);
        if (instance != internet_.instances_.end() && !instance->second->silent_) {
            instance->second->lost_soon(opener.connection, "the connection was reset",
                                        internet_.network.settings().most_delay + kMillisecond);
        }
    }
}

void SimulatedTransport::wake() { work_at(internet_.scheduler.now().mono); }

void SimulatedTransport::work_at(Nanos time) {
    if (time >= next_work_) {
        return;
    }
    next_work_ = time;
    internet_.scheduler.at(time, [&internet = internet_, instance = instance_, time] {
        const auto found = internet.instances_.find(instance);
        if (found == internet.instances_.end() || !found->second->sink_ || found->second->next_work_ != time) {
            return;
        }
        SimulatedTransport &self = *found->second;
        self.next_work_ = INT64_MAX;
        const Now now = internet.scheduler.now();
        const Nanos offset = self.clock_offset_;
        const Nanos next = self.sink_->work({now.mono + offset, now.wall + offset});
        self.work_at(next == INT64_MAX ? next : next - offset);
    });
}

// Calls a function for the other end if a frame arrives there and that instance still exists.
template <typename What>
void SimulatedTransport::later(uint64_t instance, SimulatedNetwork::Node to, ConnectionId connection, What what) {
    if (silent_) {
        return;
    }
    const auto arrive = [&internet = internet_, instance, what = std::move(what)] {
        const auto found = internet.instances_.find(instance);
        if (found != internet.instances_.end() && found->second->sink_ && !found->second->silent_) {
            what(*found->second);
        }
    };
    internet_.network.send(node_, to, arrive, connection);
}

ConnectionId SimulatedTransport::connect(const Address &peer, wire::Lane, const std::string &) {
    const ConnectionId connection = ++internet_.last_connection_;
    connections_[connection] = {peer.host, peer.port};
    if (!internet_.at(peer.host, peer.port)) {
        lost_soon(connection, "the connection was refused");
    }
    return connection;
}

void SimulatedTransport::lost_soon(ConnectionId connection, const std::string &reason, Nanos after) {
    internet_.scheduler.after(after, [&internet = internet_, instance = instance_, connection, reason] {
        const auto found = internet.instances_.find(instance);
        if (found != internet.instances_.end() && found->second->sink_ &&
            found->second->connections_.count(connection) != 0) {
            found->second->sink_->link_lost(connection, reason);
        }
    });
}

void SimulatedTransport::lose_connections(SimulatedNetwork::Node to) {
    for (const auto &[connection, place] : connections_) {
        SimulatedTransport *peer = internet_.at(place.first, place.second);
        if (peer && peer->node_ == to) {
            if (const auto broken = established_.extract(connection)) {  // later frames use another connection
                peer->openers_.erase(broken.mapped());
            }
            lost_soon(connection, "the connection was reset");
        }
    }
}

void SimulatedTransport::disconnect(ConnectionId connection) {
    connections_.erase(connection);
    established_.erase(connection);
}

// A connection gets its number with its first frame, however late that arrives. As in TCP, a connection that was given
// up during an outage is older than its replacement.
Transport::Sent SimulatedTransport::send(ConnectionId connection, const Ptr<SharedBytes> &frame) {
    const auto found = connections_.find(connection);
    if (found == connections_.end()) {
        return Sent::gone;
    }
    if (SimulatedTransport *peer = internet_.at(found->second.first, found->second.second)) {
        InboundId &inbound = established_[connection];
        inbound = inbound != 0 ? inbound : ++internet_.last_inbound_;
        later(peer->instance_, peer->node_, connection,
              [opener = Opener{instance_, connection}, inbound, frame](SimulatedTransport &receiver) {
                  receiver.arrived(opener, inbound, frame->view());
              });
    }
    return Sent::yes;
}

void SimulatedTransport::arrived(const Opener &opener, InboundId inbound, Bytes frame) {
    if (openers_.contains(inbound) || internet_.instances_.count(opener.instance) != 0) {  // or it has ended before
        openers_[inbound] = opener;
        sink_->received(frame, inbound, 0);
    }
}

bool SimulatedTransport::is_open(InboundId inbound) const {
    const auto found = openers_.find(inbound);
    const auto instance =
        found == openers_.end() ? internet_.instances_.end() : internet_.instances_.find(found->second.instance);
    return instance != internet_.instances_.end() && instance->second->connections_.contains(found->second.connection);
}

void SimulatedTransport::reply(InboundId inbound, ByteBuffer frame) {
    const auto found = openers_.find(inbound);
    if (found == openers_.end()) {
        return;
    }
    const auto instance = internet_.instances_.find(found->second.instance);
    if (instance == internet_.instances_.end()) {
        return;
    }
    const ConnectionId connection = found->second.connection;
    later(found->second.instance, instance->second->node_, connection,
          [connection, shared = make_counted<SharedBytes>(std::move(frame))](SimulatedTransport &receiver) {
              receiver.answered(connection, shared->view());
          });
}

void SimulatedTransport::answered(ConnectionId connection, Bytes frame) {
    if (connections_.count(connection) != 0) {
        sink_->received(frame, 0, connection);
    }
}

}  // namespace motet
