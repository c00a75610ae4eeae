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
#include "core/remote/peer/deployment_messages.h"

namespace motet {

class Aliases;
class Cell;
class Peer;
class RemoteRef;
struct RemotingNode;
struct Props;

class RemoteDeployment {
  public:
    explicit RemoteDeployment(RemotingNode &node);
    ~RemoteDeployment();

    // Any thread.

    // Creates an actor on another node, and returns its proxy, a child of parent. A refusal of that node is a failure
    // of the child. Errors: INVALID, BAD_VALUE, TOO_LARGE, BAD_ADDRESS, and those of Spawner::create().
    Result<Ptr<Cell>> spawn(const Address &node, Cell &parent, const Props &props, ActorName name);

    // For the turns of the proxy of an actor. The creation belongs to the CurrentTrace. forget() is the last call.
    void create(const Ptr<RemoteRef> &actor, Cell &proxy, const std::string &type, Bytes arguments);
    void order(const Ptr<RemoteRef> &actor, const deployment_message::Notice &order, const TraceContext &trace);
    void forget(const Ptr<RemoteRef> &actor);

    // Gives the proxy a kSilentReport if nothing has arrived from the node of its actor since a time.
    void check_contact(const Ptr<RemoteRef> &actor, Cell &proxy, Nanos since);

    Aliases &aliases() const { return aliases_; }

    // Thread of the transport.

    void on_report(const Peer &peer, const wire::System &message);

    bool has_children_at(const Peer &peer) const { return children_.contains(&peer); }

    // The session with the peer has ended, and death watch notifies the proxies. The creations in unreceived go to the
    // next session instead, with the orders that follow them.
    void restart(Peer &peer, Now now, const std::vector<wire::System> &unreceived);

    // Forgets everything.
    void close();

  private:
    void forget_if_empty(const Peer &peer);
    Cell *find_proxy(const Peer &peer, const std::string &path) const;

    RemotingNode &node_;
    Aliases &aliases_;

    // Thread of the transport. The proxies by the paths of their actors; no inner map is empty.
    std::unordered_map<const Peer *, std::unordered_map<std::string, Ptr<Cell>>> children_;
};

}  // namespace motet
