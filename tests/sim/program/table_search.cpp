// The larger searches of the rule of the table of members, which are too slow for the gate.
#include "tests/sim/table_search.h"

#include <iostream>

int main() {
    const motet::TableSearch searches[] = {
        {.slow_rounds = 1, .fails_over = true},  {.restarts = 1, .fails_over = true},
        {.slow_rounds = 1, .rejoins = 1},        {.fails_over = true, .rejoins = 1},
        {.fails_over = true, .longer_lease = 1}, {.fails_over = true, .longer_lease = 2}};
    for (const motet::TableSearch &search : searches) {
        const motet::TableSearch::Outcome outcome = search.run();
        std::cout << outcome.states << " states, " << outcome.takeovers << " takeovers " << outcome.violation
                  << std::endl;
        if (!outcome.violation.empty()) {
            return 1;
        }
    }
}
