// The seeds of the simulated tests. In the environment, MOTET_SIM_SEED=17 selects that seed alone, and
// MOTET_SIM_SEEDS=100 sets how many follow each other.
#pragma once

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <numeric>
#include <vector>

namespace motet {

// Returns the seeds of one test. factor: how many it takes, relative to other tests.
inline std::vector<uint64_t> sim_seeds(double factor = 1) {
    const char *first = std::getenv("MOTET_SIM_SEED");
    const char *count = std::getenv("MOTET_SIM_SEEDS");
    const double usual = count ? std::strtod(count, nullptr) : first ? 0 : 1;
    std::vector<uint64_t> seeds(static_cast<size_t>(std::max(1.0, usual * factor)));
    std::iota(seeds.begin(), seeds.end(), first ? std::strtoull(first, nullptr, 10) : 1);
    return seeds;
}

}  // namespace motet
