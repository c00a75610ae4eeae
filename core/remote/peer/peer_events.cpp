#include "core/remote/peer/peer_events.h"

#include "core/remote/peer/peer.h"

namespace motet {

bool is_needed(const Peer &peer) {
    return peer.node.watcher.is_member(peer.address) || peer.messenger.unacknowledged().waiting() > 0 ||
           !peer.connection.is_flushed(wire::Lane::ordinary) || !peer.connection.is_flushed(wire::Lane::large);
}

void publish_event(const Peer &peer, const Association::Effect &effect, bool was_needed) {
    const RemotingEvent event{{}, peer.text, peer.association.uid(), effect.inbound, effect.reason};
    RemotingLog &log = peer.node.log;
    switch (effect.kind) {
    case Association::Effect::Kind::associated:
        return log.publish(LogLevel::info, types::associated,
                           "associated with " + peer.text + (effect.inbound ? ", which began" : ""), event);
    case Association::Effect::Kind::disassociated:
        return log.publish(LogLevel::info, types::disassociated,
                           "no longer associated with " + peer.text + ": " + effect.reason, event);
    case Association::Effect::Kind::association_error:
        return log.publish(was_needed || peer.association.is_refused() ? LogLevel::warning : LogLevel::debug,
                           types::association_error, "cannot associate with " + peer.text + ": " + effect.reason,
                           event);
    case Association::Effect::Kind::quarantined:
        return log.publish(LogLevel::warning, types::quarantined, "quarantined " + peer.text + ": " + effect.reason,
                           event);
    default:
        return log.publish(LogLevel::warning, types::this_system_quarantined,
                           "quarantined by " + peer.text + ": " + effect.reason, event);
    }
}

}  // namespace motet
