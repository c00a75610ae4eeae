#include "core/cluster/driver/packet_sender.h"

#include "core/cluster/state/state.h"
#include "core/local/actor/path.h"

namespace motet {

void PacketSender::send(const Address &to, const PacketBytes &bytes, ActorRef *sender) {
    if (const Ref receiver = receiver_at(to)) {
        (void)receiver->tell(types::cluster_packet, bytes, sender, {});
    }
}

Ref PacketSender::receiver_at(const Address &address) {
    constexpr size_t kMaxReceivers = 2 * kMaxMembers;
    const auto known = receivers_.find(address);
    if (known != receivers_.end()) {
        return known->second;
    }
    Result<Ref> ref = system_->resolve(ActorPath{address, {"system", "cluster"}});
    if (!ref.ok()) {
        system_->log().warning("cluster: " + ref.status().message());
        return {};
    }
    if (receivers_.size() >= kMaxReceivers) {
        receivers_.clear();
    }
    return receivers_[address] = std::move(ref.value());
}

}  // namespace motet
