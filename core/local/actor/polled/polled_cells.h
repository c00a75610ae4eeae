// PolledCells holds the actors and routers of a polled dispatcher by their numbers. A system can have millions, so an
// entry is only a pointer to its cell, in a block of the pool.
// Knows: where a cell has its number. Must never know: turns, locks.
#pragma once

#include <unordered_set>

#include "core/base/pool_allocator.h"
#include "core/local/actor/cell.h"

namespace motet {

// A router has the number of its props.
inline uint64_t polled_number_of(const Cell &cell) {
    return cell.polled() ? cell.polled()->number() : cell.props().polled_number;
}

// The hash and the equality of entries, which can also be given as a number.
struct ByPolledNumber {
    using is_transparent = void;

    static uint64_t of(uint64_t number) { return number; }
    static uint64_t of(const Ptr<Cell> &cell) { return polled_number_of(*cell); }

    size_t operator()(const auto &entry) const noexcept { return of(entry); }
    bool operator()(const auto &left, const auto &right) const noexcept { return of(left) == of(right); }
};

using PolledCells = std::unordered_set<Ptr<Cell>, ByPolledNumber, ByPolledNumber, PoolAllocator<Ptr<Cell>>>;

}  // namespace motet
