#include "core/local/dispatch/event_loop.h"

#include <chrono>
#include <utility>

namespace motet {

namespace {

// The other work of the program's loop, such as its sockets, must get its turn while actors keep each other busy.
constexpr int64_t kSlicesOfLoop = 16;

thread_local bool is_inside_loop = false;

const std::shared_ptr<const void> &token_of_thread() {
    thread_local const std::shared_ptr<const void> token = std::make_shared<char>();
    return token;
}

}  // namespace

EventLoop::EventLoop(Slice slice, Driver *driver, uint64_t seed)
    : slice_(slice), queue_(driver, seed), thread_(token_of_thread()) {}

bool EventLoop::shut_down(Nanos timeout) {
    queue_.shut_down();
    std::deque<std::function<void()>> unused;  // freed after the lock is released
    std::unique_lock lock(mutex_);
    unused.swap(functions_);
    return ended_.wait_for(lock, std::chrono::nanoseconds(timeout),
                           [this]() MOTET_REQUIRES(mutex_) { return !is_running_; });
}

void EventLoop::call(std::function<void()> function) {
    {
        const std::lock_guard lock(mutex_);
        if (queue_.closed()) {
            return;
        }
        functions_.push_back(std::move(function));
        if (std::exchange(is_caller_scheduled_, true)) {
            return;
        }
    }
    schedule(&caller_);
}

bool EventLoop::Caller::run(int throughput) {
    for (; throughput > 0; --throughput) {
        std::function<void()> function;
        {
            const std::lock_guard lock(loop.mutex_);
            if (loop.functions_.empty()) {
                return loop.is_caller_scheduled_ = false;
            }
            function = std::move(loop.functions_.front());
            loop.functions_.pop_front();
        }
        function();
    }
    return true;
}

int64_t EventLoop::run() {
    {
        const std::lock_guard lock(mutex_);
        if (queue_.closed() || is_running_) {
            return queue_.closed() ? static_cast<int64_t>(Code::CLOSED) : 0;
        }
        thread_ = token_of_thread();
        is_running_ = true;
    }
    const bool was_inside = std::exchange(is_inside_loop, true);
    int64_t count = 0;
    for (; count < kSlicesOfLoop && !queue_.closed(); ++count) {
        Runnable *ready = queue_.take(true);
        if (!ready) {
            break;
        }
        if (slice_.deadline == 0 ? ready->run(slice_.throughput) : slice_.run_timed(*ready)) {
            schedule(ready);
        }
    }
    is_inside_loop = was_inside;
    const std::lock_guard lock(mutex_);
    is_running_ = false;
    ended_.notify_all();
    return count;
}

bool EventLoop::depends_on_caller() const {
    const std::lock_guard lock(mutex_);
    const std::shared_ptr<const void> thread = thread_.lock();
    return !thread || thread == token_of_thread();
}

bool EventLoop::is_inside() { return is_inside_loop; }

}  // namespace motet
