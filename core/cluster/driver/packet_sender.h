// PacketSender sends packets to the cluster actors of other nodes.
#pragma once

#include <map>

#include "core/cluster/state/codec.h"
#include "core/local/actor/system.h"

namespace motet {

// One thread at a time may use it.
class PacketSender {
  public:
    explicit PacketSender(Ptr<System> system) : system_(std::move(system)) {}

    // sender: the cluster actor of this node.
    void send(const Address &to, const PacketBytes &bytes, ActorRef *sender);

    // Drops the reference to the cluster actor of a removed node.
    void forget(const Address &node) { receivers_.erase(node); }
    void clear() { receivers_.clear(); }

  private:
    Ref receiver_at(const Address &address);

    const Ptr<System> system_;
    std::map<Address, Ref> receivers_;
};

}  // namespace motet
