// Allocations: counts what the process takes from the C library's allocator, operator new included.
// Knows: malloc, and the hooks of the sanitizers. Must never know: what allocates.
#pragma once

#include <cstdint>

namespace allocations {

// The timers and the internal actors of a node do periodic work. How much of it falls into a measurement depends only
// on how busy the machine is.
enum class Threads { all, without_periodic_work };

// Starts to count.
void start(Threads threads);

// Ends that; how many there were.
int64_t stop();

#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
inline constexpr bool pooled = false;  // under a sanitizer the engine takes each block from the C library
#else
inline constexpr bool pooled = true;
#endif

}  // namespace allocations
