// A proxy is the actor that a node has for one partition or singleton. It has the same path on every node, except
// on one that only sends to entities. These functions let it reach the proxies on other nodes.
#pragma once

#include "core/cluster/state/convergence.h"
#include "core/local/actor/context.h"
#include "core/sharding/handover/mark.h"

namespace motet {

// The child of a proxy, on the node where the partition or singleton runs.
inline constexpr const char *kInstanceName = "instance";

// Returns the local path that a proxy, or its parent, has on the nodes that can run it.
std::string shared_path(std::string local_path);

// Returns the proxy on another node, or its child. context: of the proxy on this node. incarnation: 0 for any.
Result<Ref> find_proxy(Context &context, const Address &node, const char *child = nullptr, uint64_t incarnation = 0);

void tell_proxy(Context &context, const Address &node, TypeId type, const HandoverMark &mark);

// Returns whether a member is neither down nor has left. An unreachable one can still return. member: may be nullptr.
inline bool can_answer(const View &view, const Member *member) {
    return member && !member->gone() && !view.departed.contains(member->uid());
}

}  // namespace motet
