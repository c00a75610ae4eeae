// Senders are the parts on other nodes that were told that the actor of a partition or singleton runs here. They send
// their messages straight to it, so it must not stop for a move before the last of these have arrived.
// Knows: their addresses. Must never know: how they are asked.
#pragma once

#include <map>

#include "core/cluster/state/convergence.h"

namespace motet {

// Returns whether a member is neither down nor has left. An unreachable one can still return. member: may be nullptr.
inline bool can_answer(const View &view, const Member *member) {
    return member && !member->gone() && !view.departed.contains(member->uid());
}

class Senders {
  public:
    struct Sender {
        uint64_t incarnation = 0;  // of the part
        uint64_t secret = 0;       // of this permission, so that the late end of an earlier one does not remove it
    };

    // Returns false if the node is not a member yet, or no longer.
    bool add(const View &view, const Address &node, Sender sender) {
        if (!runs(view, node)) {
            return false;
        }
        by_node_[node] = sender;
        return true;
    }

    // The last message of the sender with this secret has arrived.
    void remove(uint64_t secret) {
        std::erase_if(by_node_, [secret](const auto &entry) { return entry.second.secret == secret; });
    }

    void forget_ended(const View &view) {
        std::erase_if(by_node_, [&view](const auto &entry) { return !runs(view, entry.first); });
    }

    bool empty() const { return by_node_.empty(); }
    const std::map<Address, Sender> &all() const { return by_node_; }

  private:
    static bool runs(const View &view, const Address &node) { return can_answer(view, view.state.living_at(node)); }

    std::map<Address, Sender> by_node_;
};

}  // namespace motet
