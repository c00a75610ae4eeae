// Counts the engine's requests for memory and threads, and refuses them if a test says so.
//
// The linker redirects calls of the engine's block pool to functions of this file (--wrap in CMakeLists.txt). The
// program replaces operator new and pthread_create().
//
// Knows: operator new, core/base/block_pool.h, pthread_create(). Must never know: the purpose of a request.
#pragma once

#include <cstddef>
#include <cstdint>

namespace motet::stress {

// Returns the number of used blocks of the engine's pool. Cells, behaviors, envelopes and internal messages use them.
int64_t blocks_in_use();

// Returns the number of objects from operator new that have not been deleted.
int64_t objects_in_use();

// While it exists, some requests are refused. first: number of the first refused request, from 1. count: how many.
class Refusals {
  public:
    static constexpr std::size_t kSmallestPayload = 8192;

    enum class Of { payloads, threads };
    Refusals(Of what, int64_t first, int64_t count = 1);
    ~Refusals();
    Refusals(const Refusals &) = delete;
    Refusals &operator=(const Refusals &) = delete;

    int64_t refused() const;  // so far
};

}  // namespace motet::stress
