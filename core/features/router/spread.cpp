#include "core/features/router/spread.h"

#include <algorithm>
#include <functional>

#include "core/base/assertion.h"

namespace motet {

std::vector<int64_t> spread_routees(std::vector<int64_t> counts, int64_t size, bool may_move) {
    MOTET_ASSERT(!counts.empty() || size == 0);
    const auto fewest = [&]() -> int64_t & { return *std::ranges::min_element(counts); };
    const auto most = [&]() -> int64_t & { return *std::ranges::max_element(counts.rbegin(), counts.rend()); };
    int64_t all = std::ranges::fold_left(counts, int64_t{0}, std::plus());
    for (; all < size; ++all) {
        ++fewest();
    }
    for (; all > size; --all) {
        --most();
    }
    while (may_move && size > 0 && most() - fewest() > 1) {
        --most();
        ++fewest();
    }
    return counts;
}

}  // namespace motet
