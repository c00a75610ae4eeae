// PoolNodes lists the nodes of a pool with their routees, and knows which nodes can take new ones. They are the members
// of the cluster, the nodes of router.target-nodes, or only this node.
//
// After a routee has ended, its node gets no new one for a growing pause, because the same cause could end that too.
// The cluster says which members are available. A named node must answer an Identify instead, since a routee on an
// absent node would take messages that it can never handle.
#pragma once

#include <optional>
#include <vector>

#include "core/features/router/settings.h"
#include "core/local/actor/cell.h"

namespace motet {

struct PoolNode {
    enum class Contact {
        confirmed,
        doubted,  // a named node has lost a routee, and is asked after the pause
        asked,    // it keeps its share of the routees for one more pause
        absent,
    };

    Address address;                      // without a host for a pool that has only this node
    std::vector<Ptr<Cell>> routees = {};  // the oldest first. One on another node is represented by its proxy
    Contact contact = Contact::confirmed;
    Nanos paused_until = INT64_MIN;
    int pauses = 0;  // in a row

    bool is_available() const { return contact != Contact::absent; }
    bool takes_routees(Nanos now) const { return contact == Contact::confirmed && now >= paused_until; }
    bool is_remote(const System &system) const;
    void pause(Nanos now);
};

class PoolNodes {
  public:
    explicit PoolNodes(const RouterSettings &settings);

    std::vector<PoolNode> &all() { return nodes_; }

    // Follows the members, or asks the named nodes that are in doubt. A member that was absent at the last call is
    // forgotten, so the caller must have taken its routees.
    void update(Cell &pool, Nanos now);

    // A routee of the node has ended, and will be replaced.
    void note_loss(PoolNode &node, const System &system, Nanos now) const;

    // Takes the payload of an ActorIdentity.
    void note_answer(Bytes payload, Nanos now);

    // Returns whether routees may move: the nodes have not changed for some time, and all available ones take routees.
    bool are_stable(Nanos now) const;

    // Returns the next time at which one of these answers changes by itself.
    std::optional<Nanos> next_change(Nanos now) const;

  private:
    void follow_members(System &system, Nanos now);
    void ask_named_nodes(Cell &pool, Nanos now);

    const RouterSettings &settings_;
    std::vector<PoolNode> nodes_;
    Nanos stable_at_ = INT64_MIN;
};

}  // namespace motet
