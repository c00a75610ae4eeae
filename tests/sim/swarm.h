// The swarm makes plans from seeds. Each plan has its own choice of kinds of faults and their weights. So some
// histories have only one kind, and others have many.
#pragma once

#include "tests/sim/plan.h"

namespace motet {

struct SwarmSettings {
    uint32_t least_nodes = 3;
    uint32_t most_nodes = 9;
    Nanos chaos = 60 * kSecond;
    uint32_t most_faults = 10;
    uint32_t most_late = UINT32_MAX;  // the maximum number of nodes that start later; each is a change for all nodes
    uint32_t most_hit = UINT32_MAX;   // the maximum number of nodes that one fault affects
    // Instead: splits in a row. The winner grows after each, and one of its members then returns to the loser.
    bool series = false;
};

Plan make_plan(uint64_t seed, const SwarmSettings &settings = {});

}  // namespace motet
