#include "core/remote/transport/io_loop.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/timerfd.h>
#include <unistd.h>
#include <utility>

#include "core/base/thread.h"

namespace motet {

IoLoop::IoLoop(const Clock &clock, bool is_shared) : clock_(clock), is_shared_(is_shared) { owner_.lock(); }

IoLoop::~IoLoop() { stop(); }

Status IoLoop::open() {
    shared_files_ = files_ = std::make_shared<const Files>(Files{
        .wakeups = Descriptor(eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC)),
        .interrupts = Descriptor(eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC)),
        .alarm = Descriptor(timerfd_create(CLOCK_MONOTONIC, TFD_NONBLOCK | TFD_CLOEXEC)),
        .inputs = Descriptor(epoll_create1(EPOLL_CLOEXEC)),
        .outer_set = Descriptor(epoll_create1(EPOLL_CLOEXEC)),
    });
    const auto &[wakeups, interrupts, alarm, inputs, outer_set] = *files_;
    epoll_event readable{};
    readable.events = EPOLLIN;
    const auto ring = [this] {
        if (uint64_t count; ::read(files_->alarm.get(), &count, sizeof count) > 0) {  // it may have been moved since
            has_rung_.store(true);
        }
    };
    if (std::min({wakeups.get(), interrupts.get(), alarm.get(), inputs.get(), outer_set.get()}) < 0 ||
        !add(alarm.get(), EPOLLIN, ring) || epoll_ctl(outer_set.get(), EPOLL_CTL_ADD, inputs.get(), &readable) != 0) {
        return Status(Code::TRANSPORT, std::string("no descriptor for wake-ups: ") + std::strerror(errno));
    }
    return {};
}

Status IoLoop::start(const std::string &thread_name, Turn turn) {
    turn_ = std::move(turn);
    Result<std::thread> thread = start_thread(thread_name, [this] { run(); });
    if (!thread.ok()) {
        return std::move(thread.status());
    }
    thread_ = std::move(thread.value());
    return {};
}

// The thread ends as the owner, so no other thread can take its place.
void IoLoop::stop() {
    stopping_ = true;
    if (thread_.joinable()) {
        signaled_ = false;
        wake();
        thread_.join();
        interrupt();
    }
    files_.reset();
}

bool IoLoop::add(int descriptor, uint32_t events, Handler handler) {
    epoll_event event{};
    event.events = events;
    event.data.fd = descriptor;
    const int change = handlers_.contains(descriptor) ? EPOLL_CTL_MOD : EPOLL_CTL_ADD;
    if (!files_ || epoll_ctl(files_->inputs.get(), change, descriptor, &event) != 0) {
        return false;
    }
    handlers_[descriptor] = std::move(handler);
    return true;
}

void IoLoop::remove(int descriptor) {
    if (handlers_.erase(descriptor) > 0 && files_) {
        epoll_ctl(files_->inputs.get(), EPOLL_CTL_DEL, descriptor, nullptr);
    }
}

// The thread.

void IoLoop::run() {
    while (!stopping_.load(std::memory_order_acquire)) {
        wait();
        wait_ends_ = run_turn();
    }
}

void IoLoop::wait() {
    constexpr Nanos kLongest = 3600 * kSecond;
    awaited_ = watched_;
    polled_.clear();
    for (const Watch &each : awaited_) {
        polled_.push_back({each.descriptor, POLLIN, 0});
    }
    polled_.push_back({files_->outer_set.get(), POLLIN, 0});
    polled_.push_back({files_->wakeups.get(), POLLIN, 0});
    const Nanos left = std::clamp<Nanos>(wait_ends_ - clock_.mono(), 0, kLongest);
    owner_.unlock();
    ::poll(polled_.data(), polled_.size(), static_cast<int>((left + kMillisecond - 1) / kMillisecond));
    owner_.lock();
    for (size_t i = 0; i < awaited_.size(); ++i) {
        *awaited_[i].ready = *awaited_[i].ready || polled_[i].revents != 0;
    }
    if (polled_.back().revents != 0) {
        eventfd_t count;
        eventfd_read(files_->wakeups.get(), &count);
        signaled_.exchange(false, std::memory_order_acq_rel);
    }
}

// Returns the deadline for the next turn. REQUIRES: the caller is the owner.
Nanos IoLoop::run_turn() {
    SharedIo *const outer = std::exchange(current_, is_shared_ ? this : nullptr);
    std::array<epoll_event, 64> events;
    const int count = epoll_wait(files_->inputs.get(), events.data(), static_cast<int>(events.size()), 0);
    for (int i = 0; i < count; ++i) {
        const int descriptor = events[static_cast<size_t>(i)].data.fd;
        if (const auto found = handlers_.find(descriptor); found != handlers_.end()) {
            const Handler handler = found->second;  // a copy, because it may remove itself
            handler();
        }
    }
    watched_.clear();
    const Nanos deadline = turn_();
    current_ = outer;
    return std::any_of(watched_.begin(), watched_.end(), [](const Watch &each) { return *each.ready; }) ? 0 : deadline;
}

// Other threads.

void IoLoop::wake() {
    if (const auto files = signaled_.exchange(true, std::memory_order_acq_rel) ? nullptr : shared_files_.lock()) {
        eventfd_write(files->wakeups.get(), 1);  // fails only if the counter is full, and then it is readable
    }
}

// A timer of the kernel does this without a wake-up of the thread, which would cost as much as the frame that it saves.
void IoLoop::set_alarm(Nanos time) {
    const Nanos left = time == INT64_MAX ? 0 : std::max<Nanos>(time - clock_.mono(), 1);  // 0 stops the timer
    const itimerspec setting = {{0, 0}, {left / kSecond, left % kSecond}};
    has_alarm_.store(left != 0);
    if (const auto files = shared_files_.lock()) {
        timerfd_settime(files->alarm.get(), 0, &setting, nullptr);
    }
}

void IoLoop::flush(bool may_work) {
    if (has_alarm_.exchange(false)) {
        has_rung_.store(true);
        if (!may_work || !try_turn()) {
            wake();
        }
    }
}

// A reader may wait for the reply to an ask that is still held, so it flushes first. That turn can also end its wait.
bool IoLoop::read(Nanos timeout) {
    const auto files = shared_files_.lock();
    if (!files || has_alarm_.load()) {
        flush(true);
        acquired_.store(false);
        return true;
    }
    files->wake_on_inputs(false);
    std::array<pollfd, 2> polled = {{{files->inputs.get(), POLLIN, 0}, {files->interrupts.get(), POLLIN, 0}}};
    const timespec most = {timeout / kSecond, timeout % kSecond};
    ppoll(polled.data(), polled.size(), timeout < 0 ? nullptr : &most, nullptr);
    const bool handled = polled[0].revents == 0 || try_turn();
    if (polled[1].revents != 0) {
        eventfd_t count;
        eventfd_read(files->interrupts.get(), &count);
    }
    files->wake_on_inputs(true);
    acquired_.store(false);
    return handled;
}

void IoLoop::interrupt() {
    if (const auto files = shared_files_.lock()) {
        eventfd_write(files->interrupts.get(), 1);
    }
}

void IoLoop::Files::wake_on_inputs(bool wakes) const {
    epoll_event event{};
    event.events = wakes ? uint32_t{EPOLLIN} : 0;
    epoll_ctl(outer_set.get(), EPOLL_CTL_MOD, inputs.get(), &event);
}

// Runs a turn in place of the thread, and wakes the thread if it must wait for other things than before.
bool IoLoop::try_turn() noexcept {
    if (!owner_.try_lock()) {
        return false;
    }
    const AsEngineThread engine;
    const bool has_changed = run_turn() < wait_ends_ || watched_ != awaited_;
    owner_.unlock();
    if (has_changed) {
        wake();
    }
    return true;
}

}  // namespace motet
