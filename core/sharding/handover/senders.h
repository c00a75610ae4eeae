// Senders are the proxies on other nodes that were told that the actor of a partition or singleton runs here. They send
// their messages straight to it, so it must not stop for a move before the last of these have arrived. A recall asks
// for them. See docs/internals/handover.md.
#pragma once

#include <map>

#include "core/cluster/driver/cluster.h"
#include "core/remote/peer/remote_ref.h"
#include "core/sharding/handover/remote_proxy.h"

namespace motet {

class Senders {
  public:
    // Returns false if the node of the proxy is not a member yet, or no longer.
    bool add(Context &context, const Cluster &cluster, const RemoteRef &proxy);

    // type: partition_recall, or flush to find the senders that have stopped. self: the uid of this member.
    void ask(Context &context, TypeId type, uint64_t self) const;

    // Answers the recall of another proxy. REQUIRES: this node sends no further messages to its actor.
    static void answer(Context &context, const HandoverMark &recall, const RemoteRef &proxy);

    // Takes a Flushed from an actor, or from nullptr. Returns false if its mark does not belong to a sender.
    bool on_flushed(const HandoverMark &mark, const ActorRef *from);

    void forget_ended(const View &view);

    // Logs that the actor still waits for a sender. REQUIRES: !empty().
    void report(Context &context, const std::string &partition) const;

    bool empty() const { return by_node_.empty(); }

  private:
    struct Sender {
        std::string proxy;    // its full path
        uint64_t secret = 0;  // of this permission, so that the late end of an earlier one does not remove it
    };

    std::map<Address, Sender> by_node_;
};

}  // namespace motet
