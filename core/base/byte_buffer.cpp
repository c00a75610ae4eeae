#include "core/base/byte_buffer.h"
#include "core/base/lock_check.h"

#include <array>
#include <mutex>

#include "core/base/spin_lock.h"

namespace motet {

namespace {

#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
constexpr size_t kMaxKept = 0;  // so that sanitizers detect each use after the end of a buffer
#else
constexpr size_t kMaxKept = 32;
#endif
constexpr size_t kSmallestKept = 32 * 1024;
constexpr size_t kLargestKept = 256 * 1024;

struct Kept {
    SpinLock lock;
    std::array<ByteBuffer, kMaxKept> buffers MOTET_GUARDED_BY(lock);  // the first count
    size_t count = 0;
};

// Never destroyed, because threads of libraries can release buffers while the process ends.
Kept &kept() {
    static Kept &kept = *new Kept;
    return kept;
}

}  // namespace

ByteBuffer ByteBuffer::recycled() {
    Kept &kept = motet::kept();
    const std::lock_guard lock(kept.lock);
    return kept.count == 0 ? ByteBuffer() : std::move(kept.buffers[--kept.count]);
}

void ByteBuffer::recycle(ByteBuffer buffer) {
    if (buffer.capacity_ >= kSmallestKept && buffer.capacity_ <= kLargestKept) {
        buffer.clear();
        Kept &kept = motet::kept();
        const std::lock_guard lock(kept.lock);
        if (kept.count < kMaxKept) {
            kept.buffers[kept.count++] = std::move(buffer);
        }
    }
}

}  // namespace motet
