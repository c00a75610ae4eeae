// SharedBuffer limits the total size of the queues of all peers. A queue may grow as long as it is shorter than the
// free rest. So a few long queues leave space for the next one. Switches share their packet buffers in the same way
// ("dynamic queue length thresholds").
//
// The queues of clients may take only half of it. So any number of clients leaves the other half to members.
//
// Any thread.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>

namespace motet {

class SharedBuffer {
  public:
    explicit SharedBuffer(size_t capacity) : capacity_(capacity) {}

    // Returns the free bytes for a member or a client.
    size_t free(bool for_client = false) const {
        const size_t of_clients = std::min(used_[1].load(std::memory_order_relaxed), capacity_ / 2);
        const size_t rest = capacity_ - std::min(used_[0].load(std::memory_order_relaxed) + of_clients, capacity_);
        return for_client ? std::min(rest, capacity_ / 2 - of_clients) : rest;
    }

    // The size of one queue. It is counted in steps, so that short queues cost nothing. Without a buffer, there is no
    // limit.
    class Part {
      public:
        explicit Part(std::shared_ptr<SharedBuffer> buffer = nullptr) : buffer_(std::move(buffer)) {}
        Part(Part &&other) noexcept
            : buffer_(std::move(other.buffer_)), size_(std::exchange(other.size_, size_t{0})),
              of_client_(other.of_client_) {}
        Part &operator=(Part &&other) noexcept {
            std::swap(buffer_, other.buffer_);
            std::swap(size_, other.size_);
            std::swap(of_client_, other.of_client_);
            return *this;
        }
        ~Part() { resize(0); }

        size_t size() const { return size_; }  // in bytes

        // Returns whether the queue may have this size.
        bool admits(size_t size) const { return size <= kOwn || !buffer_ || size <= buffer_->free(of_client_); }

        // Sets the size of the queue.
        void resize(size_t size) {
            const size_t more = size / kStep - std::exchange(size_, size) / kStep;  // modulo 2^64, like the sum
            if (more != 0 && buffer_) [[unlikely]] {
                buffer_->used_[of_client_].fetch_add(more * kStep, std::memory_order_relaxed);
            }
        }

        // Sets whether the queue belongs to a client.
        void set_client(bool is_client) {
            const size_t size = size_;
            resize(0);
            of_client_ = is_client;
            resize(size);
        }

      private:
        static constexpr size_t kStep = 4096;
        static constexpr size_t kOwn = size_t{64} * 1024;  // that each queue may have, however full the buffer is

        std::shared_ptr<SharedBuffer> buffer_;
        size_t size_ = 0;
        bool of_client_ = false;
    };

  private:
    const size_t capacity_;
    std::atomic<size_t> used_[2] = {};  // by members, and by clients
};

}  // namespace motet
