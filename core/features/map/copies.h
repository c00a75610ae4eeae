// Copies tracks the nodes with a copy of the same replicated map, at the same path.
#pragma once

#include <map>
#include <set>

#include "core/cluster/state/available_nodes.h"
#include "core/local/actor/system.h"

namespace motet {

class Copies {
  public:
    // is_client: this node uses a cluster without being a member, and is not notified of removals.
    Copies(Cell &self, bool is_client);

    // Updates the list of nodes. Returns false if it has not changed, which is cheap to check. Sends new nodes an
    // Identify for the path, which does not become a dead letter if no actor is there. A node that creates a copy later
    // asks by itself.
    bool follow();

    // Repeats unanswered questions. Called every second.
    void ask_again();

    // Processes an answer. Returns the actor there, which can be a copy, or nothing.
    Ref handle_identity(const Envelope &identity);

    // Returns the uid of the node of a copy that has sent a message; this node has a copy from then on. 0: it cannot be
    // reached, is not a member, or only sends the last changes of a copy that has ended.
    uint64_t sender(const Envelope &envelope);

    void ended(uint64_t node) { refs_.erase(node); }       // its copy has ended
    void removed(uint64_t node) { cut_off_.erase(node); }  // it was removed from the cluster

    // Sends a message to the copy of a node, if it can be reached.
    void tell(uint64_t node, TypeId type, Bytes payload) const;

    // Returns how many copies can exist on members, including this one and unreachable ones.
    size_t count() const;

    bool is_client() const { return is_client_; }
    bool is_untrusted() const { return is_untrusted_; }            // see MemberPeers
    bool is_alone() const { return is_alone_; }                    // the settings of this node allow no cluster
    const std::map<uint64_t, Ref> &refs() const { return refs_; }  // the copies by the uids of their nodes
    bool joined() const { return joined_; }                        // this node is a member or a client of a cluster
    Standing standing() const { return standing_; }
    bool is_excluded() const { return standing_ == Standing::downed || standing_ == Standing::failed; }
    bool is_joining() const { return standing_ == Standing::joining || (is_client_ && !joined_); }
    bool all_known() const;                              // whether it is known for each node if it has a copy
    bool all_there() const { return cut_off_.empty(); }  // no unreachable member can have a copy

    // Returns the members that can have a copy and stay in the cluster, but that this node cannot reach.
    std::set<uint64_t> unreachable() const;

  private:
    void ask(const Address &address, uint64_t node);
    bool may_have_one(uint64_t node) const;

    Cell &self_;
    const AvailableNodes &available_;
    const bool is_client_;
    const bool is_alone_;
    const uint64_t secret_;  // known only to the asked nodes, so that no other node can answer for them
    uint64_t version_ = 0;   // of the last list of nodes
    bool joined_ = false;
    bool is_untrusted_ = false;
    Standing standing_ = Standing::alone;
    std::map<Address, uint64_t> nodes_;  // reachable nodes, with their uids
    std::map<uint64_t, int> asked_;      // nodes without a known copy, and how often they were asked
    std::map<uint64_t, Ref> refs_;
    std::set<uint64_t> cut_off_;      // unreachable or leaving members that can have a copy
    std::set<uint64_t> unreachable_;  // members
};

}  // namespace motet
