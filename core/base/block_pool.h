// Block pool: memory for small objects that one thread creates and another one often frees.
//
// Each thread takes blocks from its own lists, without a lock. If another thread frees a block, the block returns to
// its first thread through a lock-free list. That thread collects the list when its own list is empty. Memory is kept
// for reuse until the process ends. With a sanitizer, every block comes from the C library, so that errors are found.
// Source of the idea: D. Leijen, B. Zorn, L. de Moura, "Mimalloc: Free List Sharding in Action", 2019.
#pragma once

#include <cstddef>
#include <utility>

namespace motet {

// Returns a block of at least size bytes, aligned to 16; nullptr if there is no memory.
void *allocate_block(std::size_t size) noexcept;

// Frees a block. size: as in allocate_block().
void free_block(void *block, std::size_t size) noexcept;

// Returns the bytes of all blocks of more than 1 KiB that are not freed.
std::size_t large_blocks_in_use() noexcept;

// Counts such a block that does not come from the pool. A negative number takes it back.
void count_large_block(std::ptrdiff_t bytes) noexcept;

// While it exists, one block of this size is left out of counted_bytes(), because another limit applies to it.
class ReservedBlock {
  public:
    explicit ReservedBlock(std::size_t size) noexcept;
    ReservedBlock(ReservedBlock &&other) noexcept : size_(std::exchange(other.size_, 0)) {}
    ~ReservedBlock();

  private:
    std::size_t size_;
};

// A thread adds its small counted blocks to counted_bytes() when they make this difference, and when it ends.
constexpr std::ptrdiff_t kCountBlock = 16 * 1024;

// Do the same as allocate_block() and free_block(), but count small blocks too.
void *allocate_counted_block(std::size_t size) noexcept;
void free_counted_block(void *block, std::size_t size) noexcept;

// Counts memory that does not come from the pool. A negative number takes it back.
void count_bytes(std::ptrdiff_t bytes) noexcept;

// Returns the bytes of large blocks that are not reserved, of counted blocks, and of count_bytes(). The error is less
// than kCountBlock for each thread.
std::size_t counted_bytes() noexcept;

// Base of classes whose objects come from the pool.
struct Pooled {
    static void *operator new(std::size_t size);
    static void operator delete(void *object, std::size_t size) { free_block(object, size); }
};

}  // namespace motet
