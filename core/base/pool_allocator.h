// PoolAllocator takes the entries of a hash table from the block pool. This pays if one thread adds them and another
// one removes them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <unordered_map>
#include <utility>

#include "core/base/block_pool.h"

namespace motet {

template <typename T> struct PoolAllocator {
    using value_type = T;

    PoolAllocator() = default;
    template <typename Other> PoolAllocator(const PoolAllocator<Other> &) {}

    // An array of buckets can be large, and the pool counts large blocks as messages.
    T *allocate(size_t count) {
        return count == 1 ? static_cast<T *>(Pooled::operator new(sizeof(T))) : std::allocator<T>().allocate(count);
    }
    void deallocate(T *block, size_t count) {
        count == 1 ? free_block(block, sizeof(T)) : std::allocator<T>().deallocate(block, count);
    }
    bool operator==(const PoolAllocator &) const = default;
};

// Wraps a lambda, so that a std::function takes its memory from the pool. One that holds a Ptr is never stored inline.
template <typename Function> struct PooledFunction : Function, Pooled {
    explicit PooledFunction(Function function) : Function(std::move(function)) {}
};

// A hash table by number.
template <typename Value>
using PooledMap = std::unordered_map<uint64_t, Value, std::hash<uint64_t>, std::equal_to<uint64_t>,
                                     PoolAllocator<std::pair<const uint64_t, Value>>>;

}  // namespace motet
