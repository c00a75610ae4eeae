// HostedActors are the actors that this node has created for parents on other nodes. It reports their failures to the
// parents, and carries out their orders. RemoteDeployment is the other end.
//
// Thread of the transport.
// Knows: actors, which types a peer may create. Must never know: connections, frames.
#pragma once

#include <string>
#include <unordered_map>

#include "core/base/clock.h"
#include "core/base/ref_counted.h"
#include "core/base/status.h"
#include "core/local/message/wire.h"

namespace motet {

class Cell;
class Envelope;
class Peer;
struct RemotingNode;
struct SystemMessage;

class HostedActors {
  public:
    explicit HostedActors(RemotingNode &node);
    ~HostedActors();

    void on_create(Peer &peer, Now now, const wire::System &message);
    void on_order(const Peer &peer, const wire::System &message);

    // Takes a Flush from the proxy of a hosted actor, and answers it when that actor and its descendants have handled
    // the messages that they have now. Unlike the actor itself, this does not wait for the pause of a restart.
    static void catch_up(Cell &actor, Envelope *flush);

    bool has_any(const Peer &peer) const { return actors_.contains(&peer); }
    bool forget_stopped(const Peer &peer);  // returns whether any had stopped
    void stop_all(const Peer &peer);        // their parents are gone

    // Forgets everything.
    void close();

  private:
    void forget_if_empty(const Peer &peer);
    Status may_create(const Peer &peer, const std::string &type) const;
    Status create(Peer &peer, const wire::System &message);
    void on_failure(const Ptr<Peer> &peer, const std::string &path, const std::string &proxy,
                    const SystemMessage &failure);
    Ptr<Cell> guardian();

    RemotingNode &node_;
    std::unordered_map<const Peer *, std::unordered_map<std::string, Ptr<Cell>>> actors_;  // by path; none is empty
    Ptr<Cell> guardian_;                                                                   // their local parent
};

}  // namespace motet
