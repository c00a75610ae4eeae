// An exhaustive search of TableRule, with time. It runs the real rule and the real apply_round() in every order, until
// no new state appears, and checks that no two nodes can act at once and that each new owner has a higher epoch.
//
// Time passes in ticks of a second. The lease is 2 ticks and the margin 1, and every second clock runs 4 % slow. Each
// of two nodes can join, run a round, leave, or stand still for any time.
#pragma once

#include <cstddef>
#include <string>

namespace motet {

// The search removes one part of the rule from outside, by changing what a node reads or writes.
enum class RulePart {
    none,
    lease_from_the_beginning,  // of a renewal, not from its answer
    wait_for_slow_clocks,
    wait_for_the_margin,
    removal_needs_the_beat,
    removal_needs_the_era,
    wait_in_a_new_era,
    stop_for_a_row_that_is_back,
    version_from_the_time_of_day,
    shortest_lease,
};

struct TableSearch {
    int restarts = 0;         // each ends one of the two nodes, and starts a new one
    int slow_rounds = 0;      // each can take effect and be answered at any later time, or fail and still take effect
    bool fails_over = false;  // once, to a copy of the table from any earlier moment
    // Each is like a restart, but a round can be under way, and the new node has the clock and lease of the old one.
    int rejoins = 0;
    int longer_lease = 0;  // the node, 1 or 2, whose lease is twice as long, as in a rolling restart; 0: none
    RulePart without = RulePart::none;

    struct Outcome {
        size_t states = 0;
        size_t takeovers = 0;
        std::string violation;  // with the steps that lead to it; empty: there is none
    };
    Outcome run() const;
};

}  // namespace motet
