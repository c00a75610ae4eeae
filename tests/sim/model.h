// Model tries every history of a small cluster, and looks for one in which two sides continue.
//
// It has no time and no links. Any node may miss any others, and any gossip may or may not arrive, in each direction by
// itself. So it covers all splits, pauses and crashes. The decisions are those of the engine: merge(),
// decide_downing(), leader_actions(), may_change_voters() and is_quorum(). docs/internals/split-brain-resolver.md lists
// the assumptions.
#pragma once

#include <string>
#include <vector>

#include "core/cluster/downing/downing.h"

namespace motet {

// Ways to weaken the rule. The engine has had each of these faults.
enum class Weakness {
    none,
    late_successor,     // a next instance inherits the vote of a member, however late it comes
    proof_ends_vote,    // a proof of its death ends the vote of a member
    down_ends_vote,     // a member that is Down has no vote
    request_ends_vote,  // a member has no vote as soon as another one has told it to leave
    no_joint_quorum,    // a quorum of the newest voters is enough
};

// Changes a state as a node with that weakness would.
void weaken(Weakness weakness, State &state);

struct ModelBounds {
    uint32_t addresses = 3;  // at most 5
    uint32_t events = 4;     // see ModelStep; the number of other steps is not limited
    Weakness weakness = Weakness::none;
};

// Nodes are named by the number of their address.
struct ModelStep {
    enum class Kind : uint8_t {
        lead,             // the others all reach the same state, and the node acts on it as their leader
        name_successors,  // the node had a quorum recently, and names the successors of the dead
        // The events.
        gossip,        // the state of the node arrives at only one other
        notice,        // the node has ended, and its leave notice arrives at the other one
        down,          // the node misses the others, believes that it wins, and declares them down
        start,         // a new instance starts at the address of the node, and joins through the other one
        kill,          // the other one ends, and the node gets a proof
        leave,         // the node begins to leave
        ask_to_leave,  // the node tells the other one to leave
    };
    Kind kind = Kind::gossip;
    uint32_t node = 0;
    std::vector<uint32_t> others;
    std::vector<Member> members;  // what the changed node knows afterwards; port and uid: see model_uid()

    std::string text() const;
};

// Returns the uid of an instance in the model. The first one at each address has generation 0.
constexpr uint64_t model_uid(uint32_t address, uint32_t generation) { return 1 + address + 5 * generation; }

struct ModelOutcome {
    uint64_t states = 0;
    // The history with the fewest events in which two sides continue, if there is one.
    std::vector<uint32_t> founders;  // the members at its start
    std::vector<ModelStep> steps;
    std::vector<std::vector<uint32_t>> sides;  // empty: there is none

    std::string text() const;
};

ModelOutcome search_model(const ModelBounds &bounds);

}  // namespace motet
