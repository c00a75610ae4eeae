// SharedBuffer limits the total size of the queues of all peers. A queue may grow as long as it is shorter than the
// free rest. So a few long queues leave space for the next one. Switches share their packet buffers in the same way
// ("dynamic queue length thresholds").
//
// Any thread. Knows: bytes. Must never know: what the queues hold.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>

namespace motet {

class SharedBuffer {
  public:
    explicit SharedBuffer(size_t capacity) : capacity_(capacity) {}

    size_t free() const {
        const size_t used = used_.load(std::memory_order_relaxed);
        return capacity_ - (used < capacity_ ? used : capacity_);
    }

    // The size of one queue. It is counted in steps, so that short queues cost nothing. Without a buffer, there is no
    // limit.
    class Part {
      public:
        explicit Part(std::shared_ptr<SharedBuffer> buffer = nullptr) : buffer_(std::move(buffer)) {}
        Part(Part &&other) noexcept : buffer_(std::move(other.buffer_)), size_(std::exchange(other.size_, size_t{0})) {}
        Part &operator=(Part &&other) noexcept {
            std::swap(buffer_, other.buffer_);
            std::swap(size_, other.size_);
            return *this;
        }
        ~Part() { resize(0); }

        size_t size() const { return size_; }  // in bytes

        // Returns whether the queue may have this size.
        bool admits(size_t size) const { return size <= kOwn || !buffer_ || size <= buffer_->free(); }

        // Sets the size of the queue.
        void resize(size_t size) {
            const size_t more = size / kStep - std::exchange(size_, size) / kStep;  // modulo 2^64, like the sum
            if (more != 0 && buffer_) [[unlikely]] {
                buffer_->used_.fetch_add(more * kStep, std::memory_order_relaxed);
            }
        }

        const std::shared_ptr<SharedBuffer> &buffer() const { return buffer_; }

      private:
        static constexpr size_t kStep = 4096;
        static constexpr size_t kOwn = size_t{64} * 1024;  // that each queue may have, however full the buffer is

        std::shared_ptr<SharedBuffer> buffer_;
        size_t size_ = 0;
    };

  private:
    const size_t capacity_;
    std::atomic<size_t> used_{0};
};

}  // namespace motet
