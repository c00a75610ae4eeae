// The two ends of a family that spans nodes, as the local actors see them. core/remote/peer connects them.
//
// A child on another node has a StandIn in the family of its parent. That cell has no life of its own: it never fails,
// pauses or restarts, because it passes all that concerns the lifecycle on to the real actor. The real actor is a child
// of a guardian on its node, and its RemoteParent says whose child it is for the program.
//
// Knows: cells, system messages. Must never know: how anything reaches the other node.
#pragma once

#include <atomic>
#include <string_view>

#include "core/local/actor/cell.h"

namespace motet {

// The guardian of all actors that other nodes create on a node. It is a child of /user.
constexpr std::string_view kRemoteGuardian = "$remote";

// The behavior of its cell also gets Kill and the marks of CatchUp, which the engine handles for other actors.
class StandIn : public RefCounted {
  public:
    // Offers a system message, in a turn of the cell. Returns false if the cell must process it itself.
    virtual bool relay(Cell &cell, const SystemMessage &message) = 0;

    // Returns whether the cell ends only because contact with the real actor was lost. REQUIRES: a turn of the cell.
    virtual bool has_lost_contact() const = 0;

    // Returns whether it has passed on a message since the last call. Any thread can call it.
    virtual bool take_traffic() = 0;
};

struct RemoteParent final : RefCounted {
    Ref actor;
    Ref stand_in;                         // of the child, on the node of the parent
    std::atomic<bool> awaits_end{false};  // it stops or restarts, and handles no message until the child has ended
};

// These return nullptr for most actors. Any thread can call them, also after the actor has stopped.
inline StandIn *stand_in_of(const Cell &cell) {
    return cell.inbox().is_diverted() ? cell.state().cold_if_any()->remote_family.stand_in.get() : nullptr;
}
inline RemoteParent *remote_parent_of(const Cell &cell) {
    const bool is_hosted = cell.parent() && cell.parent()->tree().name() == ActorName::of(kRemoteGuardian);
    const ColdState *cold = is_hosted ? cell.state().cold_if_any() : nullptr;  // such an actor has it from the start
    return cold ? cold->remote_family.parent.get() : nullptr;
}

// Returns the parent that the program knows; nullptr for the root.
inline ActorRef *parent_for_program(const Cell &cell) {
    const RemoteParent *remote = remote_parent_of(cell);
    return remote ? remote->actor.get() : cell.parent();
}

// Returns whether an actor handles no message until its children have ended. Proxies and routers pass their messages on
// meanwhile. Any thread can call it.
inline bool awaits_its_children(const Cell &cell) {
    return cell.children().is_closed() && !cell.is_proxy() && !cell.routing() && !entities_below(cell);
}

}  // namespace motet
