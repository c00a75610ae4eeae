#include "core/remote/peer/peer_expiry.h"

#include <algorithm>

#include "core/remote/peer/peer.h"
#include "core/remote/peer/remoting_node.h"

namespace motet {

using State = Association::State;
using wire::Lane;

namespace {

constexpr ptrdiff_t kMaxDeparted = 1'024;

// Whether anything is connected, waits to be sent, or was created by one node for the other.
bool is_in_use(const Peer &peer) {
    return peer.messenger.unacknowledged().waiting() > 0 || peer.node.deployment.has_children_at(peer) ||
           peer.node.hosted.has_any(peer) || peer.connection.is_connected() || peer.queue.has_frames();
}

}  // namespace

// Departed peers are forgotten after a minute, in which they may connect again and send what was lost. If there are
// many, the oldest are forgotten earlier.
void PeerExpiry::begin(Now now, const std::vector<Ptr<Peer>> &peers) {
    constexpr Nanos kRemembered = 60 * kSecond;
    evict_absent_clients(now, peers);
    std::vector<Nanos> times;
    for (const Ptr<Peer> &peer : peers) {
        if (has_departed(*peer)) {
            times.push_back(peer->activity.last_activity());
        }
    }
    departed_until_ = now.mono - kRemembered;
    if (std::ssize(times) > kMaxDeparted) {
        const auto oldest_kept = times.end() - kMaxDeparted;
        std::nth_element(times.begin(), oldest_kept, times.end());
        departed_until_ = std::max(departed_until_, *oldest_kept - 1);
    }
}

// A client that has closed its connections can still hold those that this node has opened to it. A few such clients may
// be about to connect again.
void PeerExpiry::evict_absent_clients(Now now, const std::vector<Ptr<Peer>> &peers) const {
    const size_t most = std::min<size_t>(node_.transport->max_connections() / 16, kMaxDeparted);
    std::vector<Peer *> absent;
    for (const Ptr<Peer> &peer : peers) {
        if (peer->is_client() && peer->connection.is_connected() && !has_open_connection(*peer)) {
            absent.push_back(peer.get());
        }
    }
    std::ranges::sort(absent, std::greater(), [](const Peer *peer) { return peer->activity.last_activity(); });
    for (size_t i = most; i < absent.size(); ++i) {
        absent[i]->apply(now,
                         absent[i]->association.evict(now, "it has closed its connections, like many other clients"));
    }
}

bool PeerExpiry::has_open_connection(const Peer &peer) const {
    return peer.receiver.connections().any([this](InboundId inbound) { return node_.transport->is_open(inbound); });
}

void PeerExpiry::check(Now now, Peer &peer) {
    close_if_unused(now, peer);
    if (!is_in_use(peer) && is_past(now, peer)) {
        node_.peers.remove_unreferenced(peer);
    }
}

void PeerExpiry::close_if_unused(Now now, Peer &peer) const {
    const Nanos idle_timeout = node_.peers.settings().idle_timeout;
    if (idle_timeout == 0 || peer.association.state() != State::active) {
        return;
    }
    const bool is_needed = peer.messenger.unacknowledged().waiting() > 0 || peer.connection.unacknowledged() > 0;
    const Nanos since = peer.activity.unused_since(now.mono, peer.connection.frames(), is_needed);
    if (now.mono - since >= idle_timeout) {
        peer.apply(now, peer.association.unused("nothing was sent or received for " +
                                                std::to_string(idle_timeout / kMillisecond) + " ms"));
    } else {
        node_.io_tasks.scan_by(since + idle_timeout);
    }
}

// Returns whether a peer has closed all its connections, and is a client or has never answered a HELLO. A program can
// call from any number of addresses, so the peer may never return.
bool PeerExpiry::has_departed(const Peer &peer) const {
    return (peer.is_client() || !peer.association.has_answered()) && !peer.association.has_quarantined() &&
           !is_in_use(peer) && !node_.watcher.is_member(peer.address) && !has_open_connection(peer);
}

// Returns whether the address is no longer needed: it has no known instance, or only one that is gone. Forgets an
// instance that has ended, or was silent for long.
bool PeerExpiry::is_past(Now now, Peer &peer) const {
    constexpr Nanos kMaxSilence = 3600 * kSecond;
    const Association &association = peer.association;
    const bool has_left = has_departed(peer);
    if (has_left) {
        peer.receiver.reader().forget_types();
    }
    const bool departed = has_left && peer.activity.last_activity() <= departed_until_;
    if (departed) {
        peer.apply(now, peer.association.unused("it has closed its connections"));
    }
    const bool is_idle = association.state() == State::idle;
    const bool is_silent =
        departed || (now.mono - peer.activity.last_activity() >= kMaxSilence &&
                     !node_.watcher.is_member(peer.address));  // the cluster knows whether its members run
    const bool is_over = association.is_over() && !association.has_quarantined();
    if (is_idle && association.uid() != 0 && !peer.messenger.is_watching() && (is_silent || is_over)) {
        forget_instance(now, peer);
    }
    return is_idle ? association.uid() == 0 : association.state() == State::quarantined && is_silent;
}

// The instance may only be quiet. A REJECT on its open connections notifies it that it was forgotten. Otherwise, the
// next handshake does. An instance that has shut down gets none, or it could connect again just before its end.
void PeerExpiry::forget_instance(Now now, Peer &peer) const {
    wire::Reject reject;
    reject.from = node_.id();
    reject.code = wire::RejectCode::no_handshake;
    reject.reason = "nothing was received from this node for a long time, so it was forgotten";
    if (!peer.association.is_over()) {
        (void)peer.receiver.connections().any([&](InboundId connection) {
            node_.transport->reply(connection, wire::write_reject(reject, Lane::control, peer.association.uid()));
            return false;
        });
    }
    peer.receiver.connections().drop_all();
    peer.end_session(now, false);  // which also releases refs to it that came from it
    peer.association.forget();
    peer.session_generation = node_.peers.next_session_generation();
}

}  // namespace motet
