// RemoteDeployment creates actors on other nodes for parents on this node. It sends them the orders of their parents,
// and passes their reports to their proxies. HostedActors is the other end.
//
// Any thread may spawn and order. The rest belongs to the thread of the transport.
// Knows: actors, their parents, peers as receivers. Must never know: connections, frames.
#pragma once

#include <string>
#include <unordered_map>
#include <vector>

#include "core/base/clock.h"
#include "core/base/ref_counted.h"
#include "core/base/status.h"
#include "core/local/actor/name.h"
#include "core/local/message/address.h"
#include "core/local/message/wire.h"

namespace motet {

class Cell;
class Peer;
struct RemotingNode;
struct Props;
struct RemoteChild;

// What a parent decides about a child on another node.
enum class ChildOrder { restart, resume, stop };

class RemoteDeployment {
  public:
    explicit RemoteDeployment(RemotingNode &node);
    ~RemoteDeployment();

    // Any thread.

    // Creates an actor on another node, and returns its proxy, a child of parent. A refusal of that node is a failure
    // of the child. Errors: INVALID, BAD_VALUE, TOO_LARGE, BAD_ADDRESS, and those of Spawner::create().
    Result<Ptr<Cell>> spawn(const Address &node, Cell &parent, const Props &props, ActorName name);

    // For the handlers of the proxy of a child. The messages belong to their CurrentTrace.
    void create(const Ptr<RemoteChild> &child, Cell &proxy);
    void order(const Ptr<RemoteChild> &child, ChildOrder order, const Status &reason);

    // Thread of the transport.

    void on_report(const Peer &peer, const wire::System &message);

    bool has_children_at(const Peer &peer) const { return children_.contains(&peer); }
    void forget_children_at(const Peer &peer);  // the node is lost; death watch notifies the proxies

    // The peer is another instance than before, which has received no message of this node. Sends the creations in
    // unreceived again: these are the system messages that the previous instance has not acknowledged.
    void restart(Peer &peer, Now now, const std::vector<wire::System> &unreceived);

    // Forgets everything.
    void close();

  private:
    void forget_if_empty(const Peer &peer);

    RemotingNode &node_;

    // Thread of the transport. By path; no inner map is empty.
    std::unordered_map<const Peer *, std::unordered_map<std::string, Ptr<RemoteChild>>> children_;
};

}  // namespace motet
