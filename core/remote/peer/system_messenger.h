// SystemMessenger exchanges the system messages between this node and one peer: those of death watch, and those about
// actors that one node has created for the other. Each arrives once, in order.
//
// Thread of the transport.
// Knows: actors of both nodes. Must never know: connections.
#pragma once

#include <optional>

#include "core/remote/peer/peer_settings.h"
#include "core/remote/peer/reliable_delivery.h"
#include "core/remote/peer/remote_death_watch.h"

namespace motet {

class Peer;
class RemoteRef;
struct RemotingNode;

class SystemMessenger {
  public:
    SystemMessenger(Peer &peer, const PeerSettings &settings);

    // Sends a message until the peer has acknowledged it. Gives it its number.
    void send(Now now, wire::System message);
    ReliableSender &unacknowledged() { return sender_; }
    const ReliableSender &unacknowledged() const { return sender_; }

    // Sends a message of the engine to an actor of the peer.
    void send(Now now, RemoteRef &receiver, const SystemMessage &message);

    // Handles a message of the peer.
    wire::Problem receive(Now now, Bytes body);

    // Returns what to acknowledge, if a message has arrived since the last call.
    std::optional<uint64_t> take_acknowledgement();

    // Sends or delivers the notice of a terminated actor, once the earlier messages of that actor have left or arrived.
    void send_notices(Now now);
    void deliver_notices(Now now);

    // The session with the peer has ended, and with it the watches and the actors that one node has created for the
    // other. repeats: the watches and creations that the peer has not acknowledged go to the next session instead.
    void end_session(Now now, bool repeats);

    // Forgets what the peer has sent.
    void forget_received(Now now);

    bool is_watching() const { return death_watch_.is_watching(); }
    bool has_acknowledged_watches() const { return death_watch_.has_watches(sender_.last_acknowledged()); }
    bool is_flushed() const { return sender_.waiting() == 0 && !death_watch_.has_unsent(); }
    void close() { death_watch_.clear(); }

    // Heartbeats go to the peer as long as an actor there is watched, or is the parent of one here.
    void update_heartbeats(Now now);

  private:
    void watch(Now now, Ref watchee, Ref watcher, const TraceContext &trace);
    void hold_notice(Now now, RemoteRef &watcher, const SystemMessage &message);
    void receive_deployment(Now now, const wire::System &message);
    void carry_out(Now now, RemoteDeathWatch::Effects effects);
    void carry_out(Now now, RemoteDeathWatch::Deliver &deliver);
    void carry_out(Now now, const RemoteDeathWatch::Send &send);
    void carry_out(Now now, const RemoteDeathWatch::Refuse &refuse);

    Peer &peer_;
    RemotingNode &node_;
    ReliableSender sender_;
    ReliableReceiver receiver_;
    bool has_received_ = false;  // since the last acknowledgement
    RemoteDeathWatch death_watch_;
};

}  // namespace motet
