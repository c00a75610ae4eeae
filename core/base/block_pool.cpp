#include "core/base/block_pool.h"

#include <algorithm>
#include <array>
#include <atomic>
#include <cstdint>
#include <cstdlib>
#include <mutex>
#include <new>
#include <utility>

#include "core/base/fetch.h"
#include "core/base/fork.h"

namespace motet {

static constexpr std::size_t kLargestBlock = 1024;  // larger blocks come from the C library, and are counted
static std::atomic<std::size_t> large_blocks{0};    // their bytes

std::size_t large_blocks_in_use() noexcept { return large_blocks.load(std::memory_order_relaxed); }

void count_large_block(std::ptrdiff_t bytes) noexcept {
    large_blocks.fetch_add(static_cast<std::size_t>(bytes), std::memory_order_relaxed);
}

static std::atomic<std::size_t> reserved_blocks{0};  // their bytes

ReservedBlock::ReservedBlock(std::size_t size) noexcept : size_(size > kLargestBlock ? size : 0) {
    reserved_blocks.fetch_add(size_, std::memory_order_relaxed);
}

ReservedBlock::~ReservedBlock() { reserved_blocks.fetch_sub(size_, std::memory_order_relaxed); }

alignas(64) static std::atomic<std::ptrdiff_t> other_bytes{0};  // can be negative, as threads report in steps

void count_bytes(std::ptrdiff_t bytes) noexcept { other_bytes.fetch_add(bytes, std::memory_order_relaxed); }

std::size_t counted_bytes() noexcept {
    const std::size_t all = large_blocks_in_use();
    const std::size_t reserved = reserved_blocks.load(std::memory_order_relaxed);  // a block can end before its mark
    const std::ptrdiff_t other = std::max<std::ptrdiff_t>(other_bytes.load(std::memory_order_relaxed), 0);
    return all - std::min(all, reserved) + static_cast<std::size_t>(other);
}

namespace {

// The bytes of small blocks that this thread has not reported.
struct Tally {
    std::ptrdiff_t bytes = 0;
    std::ptrdiff_t step = 0;  // 0 while nothing would report them at the end of the thread
};
thread_local __attribute__((tls_model("initial-exec"))) Tally thread_tally;

struct TallyOwner {
    TallyOwner() { thread_tally.step = kCountBlock; }
    ~TallyOwner() { count_bytes(std::exchange(thread_tally, {}).bytes); }
};

[[gnu::noinline]] void report_tally() {
    thread_local const TallyOwner owner;
    count_bytes(std::exchange(thread_tally.bytes, 0));
}

}  // namespace

static void *count_large(void *block, std::size_t size) {
    large_blocks.fetch_add(block ? size : 0, std::memory_order_relaxed);
    return block;
}

static void free_large(void *block, std::size_t size) {
    large_blocks.fetch_sub(size, std::memory_order_relaxed);
    std::free(block);
}

#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)

void *allocate_block(std::size_t size) noexcept {
    return size > kLargestBlock ? count_large(std::malloc(size), size) : std::malloc(size);
}

void free_block(void *block, std::size_t size) noexcept {
    if (size > kLargestBlock) {
        free_large(block, size);
    } else {
        std::free(block);
    }
}

#else

namespace {

constexpr std::size_t kChunkSize = 64 * 1024;  // also the alignment, so the address of a block gives its chunk
constexpr std::size_t kRegionSize = 16 * kChunkSize;
constexpr std::size_t kClassStep = 8;
constexpr std::size_t kClasses = kLargestBlock / kClassStep + 1;  // the first is for nothing at all

struct FreeBlock {
    FreeBlock *next;
};

struct Bin;

// Memory that is divided into blocks of one size.
struct Chunk {
    Bin *bin;
    Chunk *next;
};
constexpr std::size_t kChunkHeader = 64;

// The blocks of one size of one thread.
struct Bin {
    FreeBlock *own = nullptr;
    Chunk *chunks = nullptr;
    char *fresh = nullptr;  // the part of the newest chunk that was never used
    char *fresh_end = nullptr;
    alignas(64) std::atomic<FreeBlock *> returned{nullptr};  // freed by other threads
};

struct Cache {
    std::array<Bin, kClasses> bins;
    Cache *next_abandoned = nullptr;
};

// Caches of ended threads wait here for new threads. Their blocks stay usable meanwhile.
std::mutex abandoned_mutex;
Cache *abandoned = nullptr;

std::mutex region_mutex;

[[maybe_unused]] const bool held_at_fork = (hold_at_fork(abandoned_mutex), hold_at_fork(region_mutex), true);

Cache *adopt_cache() {
    {
        std::lock_guard lock(abandoned_mutex);
        if (abandoned) {
            return std::exchange(abandoned, abandoned->next_abandoned);
        }
    }
    return new (std::nothrow) Cache;
}

struct CacheOwner {
    Cache *cache = nullptr;
    ~CacheOwner();
};

thread_local __attribute__((tls_model("initial-exec"))) Cache *thread_cache = nullptr;
thread_local CacheOwner thread_cache_owner;

CacheOwner::~CacheOwner() {
    thread_cache = nullptr;
    if (cache) {
        std::lock_guard lock(abandoned_mutex);
        cache->next_abandoned = std::exchange(abandoned, cache);
    }
}

Cache *current_cache() {
    if (!thread_cache) [[unlikely]] {
        thread_cache = thread_cache_owner.cache = adopt_cache();
    }
    return thread_cache;
}

// Returns a chunk of the last region from the operating system. Pages cost memory only when they are used.
void *take_chunk() {
    static char *region = nullptr;
    static char *region_end = nullptr;
    std::lock_guard lock(region_mutex);
    if (region == region_end) {
        region = static_cast<char *>(std::aligned_alloc(kChunkSize, kRegionSize));
        region_end = region ? region + kRegionSize : nullptr;
    }
    return region ? std::exchange(region, region + kChunkSize) : nullptr;
}

void *take_fresh(Bin &bin, std::size_t block_size) {
    if (!bin.fresh || bin.fresh + block_size > bin.fresh_end) {
        void *memory = take_chunk();
        if (!memory) {
            return nullptr;
        }
        bin.chunks = new (memory) Chunk{&bin, bin.chunks};
        bin.fresh = static_cast<char *>(memory) + kChunkHeader;
        bin.fresh_end = static_cast<char *>(memory) + kChunkSize;
    }
    return std::exchange(bin.fresh, bin.fresh + block_size);
}

// Takes the first block of a list. The blocks behind it may be in the cache of the core that freed them. The next one
// was prefetched with the previous call, so prefetch the one after it.
FreeBlock *take_first(FreeBlock *&list, std::size_t size) {
    FreeBlock *first = std::exchange(list, list->next);
    if (list && list->next) {
        fetch_to_write(list->next, size);
    }
    return first;
}

constexpr std::size_t class_of(std::size_t size) { return (size + kClassStep - 1) / kClassStep; }

// Called if the thread has no free block.
[[gnu::noinline]] void *refill(std::size_t size) noexcept {
    if (size > kLargestBlock) {
        return count_large(std::malloc(size), size);
    }
    Cache *cache = current_cache();
    if (!cache) {
        return nullptr;
    }
    Bin &bin = cache->bins[class_of(size)];
    if (!bin.own && bin.returned.load(std::memory_order_relaxed)) {
        bin.own = bin.returned.exchange(nullptr, std::memory_order_acquire);
    }
    return bin.own ? take_first(bin.own, size) : take_fresh(bin, std::max<std::size_t>(class_of(size), 1) * kClassStep);
}

}  // namespace

void *allocate_block(std::size_t size) noexcept {
    if (Cache *cache = thread_cache; cache && size <= kLargestBlock) [[likely]] {
        Bin &bin = cache->bins[class_of(size)];
        if (bin.own) [[likely]] {
            return take_first(bin.own, size);
        }
    }
    return refill(size);
}

void free_block(void *block, std::size_t size) noexcept {
    if (size > kLargestBlock) [[unlikely]] {
        free_large(block, size);
        return;
    }
    auto address = reinterpret_cast<std::uintptr_t>(block);
    Bin &bin = *reinterpret_cast<Chunk *>(address & ~(kChunkSize - 1))->bin;
    auto *freed = static_cast<FreeBlock *>(block);
    // Returns whether the bin belongs to this thread. A thread without bins has the address 0.
    if (reinterpret_cast<std::uintptr_t>(&bin) - reinterpret_cast<std::uintptr_t>(thread_cache) < sizeof(Cache))
        [[likely]] {
        freed->next = std::exchange(bin.own, freed);
        return;
    }
    FreeBlock *head = bin.returned.load(std::memory_order_relaxed);
    do {
        freed->next = head;
    } while (!bin.returned.compare_exchange_weak(head, freed, std::memory_order_release, std::memory_order_relaxed));
}

#endif

void *allocate_counted_block(std::size_t size) noexcept {
    void *block = allocate_block(size);
    if (block && size <= kLargestBlock) [[likely]] {
        thread_tally.bytes += static_cast<std::ptrdiff_t>(size);
        if (thread_tally.bytes >= thread_tally.step) [[unlikely]] {
            report_tally();
        }
    }
    return block;
}

void free_counted_block(void *block, std::size_t size) noexcept {
    free_block(block, size);
    if (size <= kLargestBlock) [[likely]] {
        thread_tally.bytes -= static_cast<std::ptrdiff_t>(size);
        if (-thread_tally.bytes >= thread_tally.step) [[unlikely]] {
            report_tally();
        }
    }
}

void *Pooled::operator new(std::size_t size) {
    void *block = allocate_block(size);
    return block ? block : throw std::bad_alloc();
}

}  // namespace motet
