#include "core/local/dispatch/dispatcher.h"

#include <chrono>

namespace motet {

bool Slice::run_timed(Runnable &runnable) const {
    const auto end = std::chrono::steady_clock::now() + std::chrono::nanoseconds(deadline);
    bool more = true;
    for (int n = 0; more && n < throughput && (n == 0 || std::chrono::steady_clock::now() < end); ++n) {
        more = runnable.run(1);
    }
    return more;
}

}  // namespace motet
