#include "core/node/cluster_hooks.h"

namespace motet {

ClusterHooks make_cluster_hooks(const Ptr<Remoting> &remoting, const Ptr<CoordinatedShutdown> &shutdown,
                                bool when_downed) {
    ClusterHooks hooks;
    hooks.member = [remoting](const UniqueAddress &node, bool member) { remoting->set_member(node, member); };
    // A node that has left in order can still send messages, and sends a shutdown notice itself.
    hooks.node_lost = [remoting](const UniqueAddress &node, bool left) {
        if (!left) {
            remoting->node_lost(node.address, node.uid, "it was removed from the cluster");
        }
    };
    hooks.dead = [remoting](const UniqueAddress &node) { remoting->process_ended(node); };
    hooks.last_received = [remoting](const UniqueAddress &node, std::function<void(Nanos)> answer) {
        remoting->last_received(node, std::move(answer));
    };
    hooks.exiting = [shutdown] { (void)shutdown->run(ShutdownReason::cluster_leaving); };
    hooks.gave_up = [shutdown](bool incompatible) {
        (void)shutdown->run(incompatible ? ShutdownReason::incompatible_configuration_detected
                                         : ShutdownReason::cluster_join_unsuccessful);
    };
    hooks.ended = [shutdown, when_downed](bool downed) {
        if (when_downed || !downed) {
            (void)shutdown->run(downed ? ShutdownReason::cluster_downing : ShutdownReason::cluster_leaving);
        }
    };
    return hooks;
}

}  // namespace motet
