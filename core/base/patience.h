// patiently() repeats work that must be done until there is enough memory for it.
//
// A call of a user fails with NO_MEMORY. But some work cannot be refused once it has begun, such as to notify a watcher
// or to stop a child. A short lack of memory must not end the process either. A close still returns in time, as with a
// handler that does not end.
//
// REQUIRES: the work has no effect if it throws std::bad_alloc, and the caller holds no lock for which others spin.
#pragma once

#include <chrono>
#include <new>
#include <thread>

#include "core/base/lock_check.h"

namespace motet {

template <typename Work> MOTET_UNANALYZED auto patiently(Work &&work) -> decltype(work()) {
    for (;;) {
        try {
            return work();
        } catch (const std::bad_alloc &) {
            std::this_thread::sleep_for(std::chrono::milliseconds(1));
        }
    }
}

// Does work that can be left out if there is no memory for it. Returns false in this case.
template <typename Work> MOTET_UNANALYZED bool if_memory_allows(Work &&work) {
    try {
        work();
        return true;
    } catch (const std::bad_alloc &) {
        return false;
    }
}

}  // namespace motet
