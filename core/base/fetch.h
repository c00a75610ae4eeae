// Prefetches memory that a thread will write soon, and that may still be in the cache of another core.
#pragma once

#include <cstddef>

namespace motet {

// Returns at once. Accepts any address, also one without memory.
inline void fetch_to_write(const void *start, std::size_t size) {
    constexpr std::size_t kCacheLine = 64;
    for (std::size_t at = 0; at < size; at += kCacheLine) {
        __builtin_prefetch(static_cast<const char *>(start) + at, 1);
    }
}

}  // namespace motet
