// ReadyBatch collects the runnables that its thread makes ready, and schedules them together when it ends. This takes
// one lock and one wakeup for many. It is for a thread that delivers many messages in a row, such as those of a
// received frame.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

#include "core/local/dispatch/dispatcher.h"

namespace motet {

class ThreadPool;

class ReadyBatch {
  public:
    ReadyBatch() : outer_(current_) { current_ = this; }
    ~ReadyBatch() {
        flush();
        current_ = outer_;
    }
    ReadyBatch(const ReadyBatch &) = delete;
    ReadyBatch &operator=(const ReadyBatch &) = delete;

    // Returns the innermost batch of this thread; nullptr if there is none.
    static ReadyBatch *current() { return current_; }

    // Returns false if the batch is full. The caller then schedules the runnable itself.
    bool add(ThreadPool &pool, Runnable *runnable);

    void flush();

  private:
    static constexpr size_t kPools = 4;
    static constexpr uint32_t kMax = 64;  // so that the first one does not wait for long

    struct Ready {
        ThreadPool *pool = nullptr;
        ReadyList list;
        uint32_t count = 0;
    };

    static constinit thread_local ReadyBatch *current_ __attribute__((tls_model("initial-exec")));

    ReadyBatch *const outer_;
    std::array<Ready, kPools> ready_;
    uint32_t gathered_ = 0;
};

}  // namespace motet
