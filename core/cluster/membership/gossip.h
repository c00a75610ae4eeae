// Gossip exchange: what to send to a member, and how to merge what it sends. Recent changes come first. If they do not
// explain why two nodes differ, hashes of buckets locate the difference. The cost grows with the difference, not with
// the cluster.
// Knows: one state. Must never know: the receivers, and the time.
#pragma once

#include <string>
#include <vector>

#include "core/cluster/state/codec.h"
#include "core/cluster/state/state.h"

namespace motet {

// Returns a packet with as many recent changes as fit, newest first.
Gossip compose_gossip(const State &state, const Id128 &cluster);

// The packet that admits a node. It contains this member and the new one. Then follow as many as fit: members that were
// removed but may still act, and the others. The new member asks for the rest.
Gossip compose_welcome(const State &state, const Id128 &cluster, uint64_t joiner,
                       const std::vector<uint64_t> &may_still_act = {});

// Returns a packet that notifies a node that one member was declared down, or removed.
Gossip compose_tombstone(const State &state, const Id128 &cluster, uint64_t gone);

// Returns the version of a member in a packet; nothing if the packet does not contain that member.
std::optional<Member> member_in(const Gossip &gossip, uint64_t uid);

// Returns whether a packet would end a vote, give it to a successor, or add a voter that became Up later than this
// node. REQUIRES: this node has been Up.
bool changes_votes(const State &state, const Gossip &gossip);

// What a node may do, or has done, about a difference that recent changes do not explain: request it, or send it.
struct Repair {
    bool ask = false;
    bool tell = false;
};

struct GossipOutcome {
    bool changed = false;
    std::string malformed;    // what was wrong with a member that was not merged; empty: nothing
    std::string implausible;  // a received statement that cannot be true
    Repair repair;
    std::vector<Gossip> answers;
};

// Merges what a member has sent into the state. No other node can have a later version of this node's own entry.
GossipOutcome receive_gossip(State &state, const Gossip &gossip, uint64_t from, Nanos now,
                             Repair repair = {true, true});

}  // namespace motet
