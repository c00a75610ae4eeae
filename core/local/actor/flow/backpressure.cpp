#include "core/local/actor/flow/backpressure.h"

#include <bit>
#include <ranges>

#include "core/base/hash.h"
#include "core/local/actor/system.h"

namespace motet {

namespace {

// No queue reports that the memory of the process has become free.
constexpr Nanos kSweepInterval = 250 * kMillisecond;

// For the senders that were woken to use their room. Whatever they leave goes to the next ones.
constexpr Nanos kTimeToSend = kMillisecond;

}  // namespace

Backpressure::Waiter::Waiter(ActorRef &target, const Room &asked)
    : target_(&target), size_(asked.size), type_(asked.needs_payload ? asked.type : 0),
      payload_(std::from_range, type_ != 0 ? asked.payload : Bytes()), entity_(asked.entity) {}

Code Backpressure::Waiter::check(Room &room) const {
    room.size = size_;
    room.type = type_;
    room.payload = payload_;
    room.entity = entity_;
    return target_->check_room(room);
}

void Backpressure::note_full(ActorRef &receiver, const Room &room) {
    const uint64_t of_receiver = receiver.incarnation() != 0 ? receiver.incarnation() : stable_hash(receiver.path());
    const uint64_t number = of_receiver + (room.entity.empty() ? 0 : stable_hash(room.entity));
    const std::lock_guard lock(mutex_);
    if (!is_closed_ && !full_.contains(number)) {
        full_.emplace(number, make_counted<Waiter>(receiver, room));
        is_strained_.store(true, std::memory_order_relaxed);
        run_by(system_.clock().mono() + kSweepInterval);
    }
}

void Backpressure::strain_until(Nanos time) {
    const std::lock_guard lock(mutex_);
    strained_until_ = std::max(strained_until_, time);
    is_strained_.store(true, std::memory_order_relaxed);
    run_by(system_.clock().mono() + kSweepInterval);
}

void Backpressure::wait(const Ptr<Waiter> &waiter, std::function<void(Code)> done) {
    Room room{.waits = true};
    Code code = waiter->check(room);
    {
        const std::lock_guard lock(mutex_);
        if (waiter->is_canceled_) {
            return;
        }
        code = is_closed_ ? Code::CLOSED : code;
        if (is_lack_of_room(code)) {
            waiter->done_ = std::move(done);
            return line_up(waiter, {std::move(room.causes), std::bit_width(room.size)});
        }
    }
    done(code);
}

// A new line is served once more, because its queues may have changed before it could learn of that.
void Backpressure::line_up(const Ptr<Waiter> &waiter, const Cause &cause) {
    const auto [line, is_new] = lines_.try_emplace(cause);
    waiter->place_ = line->second.insert(line->second.end(), waiter);
    waiter->line_ = &line->second;
    if (is_new) {
        for (const uint64_t queue : cause.first) {
            by_queue_.emplace(queue, cause);
        }
    }
    if (line->second.size() == 1) {
        due_.insert(cause);
        run_by(system_.clock().mono());
    }
}

// REQUIRES: the lock is held, and so is another reference to the waiter.
std::function<void(Code)> Backpressure::take_out(Waiter &waiter) {
    if (Line *line = std::exchange(waiter.line_, nullptr)) {
        line->erase(waiter.place_);
    }
    return std::exchange(waiter.done_, nullptr);
}

void Backpressure::cancel(Waiter &waiter) {
    std::function<void(Code)> unused;  // freed after the lock is released
    const std::lock_guard lock(mutex_);
    waiter.is_canceled_ = true;
    unused = take_out(waiter);
}

void Backpressure::changed(uint64_t queue) {
    const std::lock_guard lock(mutex_);
    for (auto each = by_queue_.lower_bound({queue, {}}); each != by_queue_.end() && each->first == queue; ++each) {
        due_.insert(each->second);
        run_by(system_.clock().mono());
    }
}

// A timer that cannot be canceled is about to run, which is early enough.
void Backpressure::run_by(Nanos time) {
    if (!is_closed_ && (!run_at_ || (time < *run_at_ && system_.timers().cancel(timer_)))) {
        const auto due = [](RefCounted &system, int64_t, uint64_t) {
            static_cast<System &>(system).backpressure().run();
        };
        run_at_ = time;
        system_.timers().schedule_at(timer_, time, {due, Ptr<RefCounted>(&system_)});
    }
}

void Backpressure::run() {
    const Nanos now = system_.clock().mono();
    std::set<Cause> due;
    bool sweeps = false;
    {
        const std::lock_guard lock(mutex_);
        run_at_.reset();
        due.swap(due_);
        sweeps = now >= sweep_at_;
        if (sweeps) {
            sweep_at_ = now + kSweepInterval;
            due.insert_range(std::views::keys(lines_));
        }
    }
    for (const Cause &cause : due) {
        serve(cause);
    }
    if (sweeps) {
        sweep(now);
    }
    const std::lock_guard lock(mutex_);
    if (is_strained() || !lines_.empty()) {
        run_by(sweep_at_);
    }
}

// Returns nullptr if the line is empty, which then ends.
Ptr<Backpressure::Waiter> Backpressure::first_in(const Cause &cause) {
    const std::lock_guard lock(mutex_);
    const auto line = lines_.find(cause);
    if (line != lines_.end() && line->second.empty()) {
        lines_.erase(line);
        for (const uint64_t queue : cause.first) {
            by_queue_.erase({queue, cause});
        }
        return {};
    }
    return line != lines_.end() ? line->second.front() : Ptr<Waiter>();
}

// To wake more senders than there is room for would make each message cost as much as there are senders.
void Backpressure::serve(const Cause &cause) {
    for (size_t woken = 0; const Ptr<Waiter> waiter = first_in(cause);) {
        Room room{.waits = true};
        const Code code = waiter->check(room);
        std::unique_lock lock(mutex_);
        if (is_lack_of_room(code) && room.causes == cause.first) {
            return;
        }
        if (code == Code::OK && woken++ >= std::max<size_t>(room.free, 1)) {
            due_.insert(cause);
            return run_by(system_.clock().mono() + kTimeToSend);
        }
        std::function<void(Code)> done = take_out(*waiter);
        if (done && is_lack_of_room(code)) {
            waiter->done_ = std::move(done);
            line_up(waiter, {std::move(room.causes), cause.second});
        } else if (lock.unlock(); done) {
            done(code);
        }
    }
}

void Backpressure::sweep(Nanos now) {
    std::unique_lock lock(mutex_);
    std::map<uint64_t, Ptr<Waiter>> examined = std::exchange(full_, {});
    lock.unlock();
    std::erase_if(examined, [](const auto &entry) {
        Room room;
        return !is_lack_of_room(entry.second->check(room));
    });
    lock.lock();
    full_.merge(examined);
    is_strained_.store(!full_.empty() || now < strained_until_, std::memory_order_relaxed);
    lock.unlock();
}

void Backpressure::close() {
    std::map<uint64_t, Ptr<Waiter>> full;  // this and the next are freed after the lock is released
    std::vector<std::pair<Ptr<Waiter>, std::function<void(Code)>>> ended;
    {
        const std::lock_guard lock(mutex_);
        is_closed_ = true;
        full.swap(full_);
        for (auto &[cause, line] : lines_) {
            while (!line.empty()) {
                const Ptr<Waiter> waiter = line.front();
                ended.emplace_back(waiter, take_out(*waiter));
            }
        }
    }
    for (const auto &[waiter, done] : ended) {
        done(Code::CLOSED);
    }
}

}  // namespace motet
