// RemoteDeployment creates actors on other nodes for parents here, and actors here for parents on other nodes. The
// nodes exchange three system messages: create, order (what the parent decides) and report (what happened to the
// actor).
//
// Any thread may spawn and order. The rest belongs to the thread of the transport.
// Knows: actors, their parents, peers as receivers. Must never know: connections, frames.
#pragma once

#include <string>
#include <unordered_map>
#include <vector>

#include "core/actor/name.h"
#include "core/base/clock.h"
#include "core/base/ref_counted.h"
#include "core/base/status.h"
#include "core/message/wire.h"

namespace motet {

class Cell;
class Peer;
struct RemotingNode;
struct Props;
struct RemoteChild;
struct SystemMessage;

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

    // For the proxy of a child.
    void create(const Ptr<RemoteChild> &child, Cell &proxy);
    void order(const Ptr<RemoteChild> &child, ChildOrder order, const Status &reason);

    // Thread of the transport.

    // Handles a create, order or report.
    void receive(Peer &peer, Now now, const wire::System &message);

    bool has_children_at(const Peer &peer) const;  // of parents here
    bool has_created_for(const Peer &peer) const;  // actors here
    bool forget_stopped(const Peer &peer);         // of the actors here; returns whether there were any
    void stop_created_for(const Peer &peer);       // their parents are gone
    void forget_children_at(const Peer &peer);     // the node is lost; death watch notifies the proxies

    // The peer is another instance than before, which has received no message of this node. Sends the creations in
    // unreceived again: these are the system messages that the previous instance has not acknowledged.
    void restart(Peer &peer, Now now, const std::vector<wire::System> &unreceived);

    // Forgets everything.
    void close();

  private:
    struct Actors {
        std::unordered_map<std::string, Ptr<RemoteChild>> children;  // there, by path
        std::unordered_map<std::string, Ptr<Cell>> created;          // here, by path
    };

    void forget_if_empty(const Peer &peer);
    Status may_create(const Peer &peer, const std::string &type) const;
    Status create_here(Peer &peer, const wire::System &message);
    void on_failure(const Ptr<Peer> &peer, const std::string &path, const std::string &proxy, Cell &child,
                    const SystemMessage &failure);
    void report(Peer &peer, Now now, const std::string &path, const std::string &proxy, std::string_view event,
                const Status &reason);
    void on_report(const Peer &peer, const wire::System &message);
    void on_order(const Peer &peer, const wire::System &message);
    Ptr<Cell> guardian();

    RemotingNode &node_;

    // Thread of the transport.
    std::unordered_map<const Peer *, Actors> actors_;  // of peers that have any
    Ptr<Cell> guardian_;                               // the parent here of all actors that other nodes create
};

}  // namespace motet
