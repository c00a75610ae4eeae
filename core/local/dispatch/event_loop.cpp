#include "core/local/dispatch/event_loop.h"

#include <chrono>
#include <utility>

namespace motet {

namespace {

// The other work of the program's loop, such as its sockets, must get its turn while actors keep each other busy.
constexpr int64_t kSlicesOfLoop = 16;

thread_local bool is_inside_loop = false;
thread_local bool has_had_loop = false;

const std::shared_ptr<const void> &token_of_thread() {
    thread_local const std::shared_ptr<const void> token = std::make_shared<char>();
    return token;
}

}  // namespace

EventLoop::EventLoop(Slice slice, Driver *driver, uint64_t seed)
    : slice_(slice), queue_(driver, seed), thread_(token_of_thread()) {
    has_had_loop = true;
}

// The functions that still wait belong on the thread of the loop, whose descriptor is readable now.
bool EventLoop::shut_down(Nanos timeout) {
    queue_.shut_down();
    const bool is_run_by_another = !depends_on_caller();
    std::unique_lock lock(mutex_);
    ended_.wait_for(lock, std::chrono::nanoseconds(timeout), [&]() MOTET_REQUIRES(mutex_) {
        return !is_running_ && (functions_.empty() || !is_run_by_another);
    });
    if (is_running_) {
        return false;
    }
    has_ended_ = true;
    lock.unlock();
    call_the_rest();
    return true;
}

void EventLoop::call_the_rest() {
    std::unique_lock lock(mutex_);
    const std::deque<std::function<void()>> rest = std::exchange(functions_, {});
    lock.unlock();
    for (const std::function<void()> &function : rest) {
        function();
    }
}

void EventLoop::call(std::function<void()> function) {
    std::unique_lock lock(mutex_);
    if (has_ended_) {
        lock.unlock();
        return function();
    }
    functions_.push_back(std::move(function));
    if (!std::exchange(is_caller_scheduled_, true)) {
        lock.unlock();
        schedule(&caller_);
    }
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
        if (is_running_) {
            return queue_.closed() ? static_cast<int64_t>(Code::CLOSED) : 0;
        }
        thread_ = token_of_thread();
        is_running_ = has_had_loop = has_run_ = true;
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
    if (queue_.closed()) {
        call_the_rest();
        count = static_cast<int64_t>(Code::CLOSED);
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

bool EventLoop::is_of_caller() const {
    const std::lock_guard lock(mutex_);
    return thread_.lock() == token_of_thread();
}

bool EventLoop::is_inside() { return is_inside_loop; }
bool EventLoop::has_caller_had_one() { return has_had_loop; }

}  // namespace motet
