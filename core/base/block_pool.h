// Block pool: memory for small objects that one thread creates and another one often frees.
//
// Each thread takes blocks from its own lists, without a lock. If another thread frees a block, the block returns to
// its first thread through a lock-free list. That thread collects the list when its own list is empty. Memory is kept
// for reuse until the process ends. With a sanitizer, every block comes from the C library, so that errors are found.
//
// Knows: sizes. Must never know: the content of the blocks.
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

// While it exists, one block of this size is left out of large_blocks_unreserved(), because another limit applies to
// it.
class ReservedBlock {
  public:
    explicit ReservedBlock(std::size_t size) noexcept;
    ReservedBlock(ReservedBlock &&other) noexcept : size_(std::exchange(other.size_, 0)) {}
    ~ReservedBlock();

  private:
    std::size_t size_;
};

// Returns large_blocks_in_use() without the reserved blocks.
std::size_t large_blocks_unreserved() noexcept;

// Base of classes whose objects come from the pool.
struct Pooled {
    static void *operator new(std::size_t size);
    static void operator delete(void *object, std::size_t size) { free_block(object, size); }
};

}  // namespace motet
