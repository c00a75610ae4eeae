#include "core/local/shutdown/coordinated_shutdown.h"

#include <algorithm>

namespace motet {

Result<TaskNumber> CoordinatedShutdown::add(std::string_view phase, std::string name, Begin begin, bool is_required) {
    std::lock_guard lock(mutex_);
    Result<TaskNumber> task = sequence_.add(phase, std::move(name), is_required);
    if (task.ok()) {
        tasks_.emplace(task.value(), Task{std::move(begin)});
    }
    return task;
}

bool CoordinatedShutdown::cancel(TaskNumber task) {
    Tasks::node_type cancelled;  // destroyed after the lock is released, because it can own any object
    std::lock_guard lock(mutex_);
    if (!sequence_.cancel(task)) {
        return false;
    }
    cancelled = tasks_.extract(task);
    return true;
}

Status CoordinatedShutdown::run(ShutdownReason reason, std::string_view from, Nanos within) {
    std::unique_lock lock(mutex_);
    Status begun = sequence_.run(now(), reason, from, within);
    go_on(lock);
    return begun;
}

std::optional<ShutdownReason> CoordinatedShutdown::reason() const {
    std::lock_guard lock(mutex_);
    return sequence_.reason();
}

Status CoordinatedShutdown::unfinished() const {
    std::lock_guard lock(mutex_);
    return sequence_.unfinished();
}

bool CoordinatedShutdown::complete(TaskNumber task, const Status &outcome) {
    Tasks::node_type ended;
    std::unique_lock lock(mutex_);
    const auto known = tasks_.find(task);
    if (known == tasks_.end() || known->second.stage != Stage::begun) {
        return false;
    }
    ended = tasks_.extract(known);
    sequence_.completed(now(), task, outcome);
    go_on(lock);
    lock.unlock();
    return true;
}

void CoordinatedShutdown::prolong() {
    std::unique_lock lock(mutex_);
    sequence_.prolong(now());
    go_on(lock);
}

void CoordinatedShutdown::set_timer() {
    const Nanos deadline = sequence_.next_deadline();
    if (deadline == timer_deadline_) {
        return;
    }
    timers_.cancel(timer_);
    timer_deadline_ = deadline;
    ++timer_number_;
    if (deadline != INT64_MAX) {
        auto work = [](RefCounted &shutdown, int64_t, uint64_t number) {
            static_cast<CoordinatedShutdown &>(shutdown).on_timer(number);
        };
        timers_.schedule_at(timer_, deadline, {work, Ptr<RefCounted>(this), 0, timer_number_});
    }
}

void CoordinatedShutdown::on_timer(uint64_t number) {
    std::unique_lock lock(mutex_);
    if (number == timer_number_) {  // and it was not set again meanwhile
        timer_deadline_ = INT64_MAX;
    }
    sequence_.on_timer(now());
    go_on(lock);
}

// Executes the effects of the sequence. Releases the lock meanwhile.
void CoordinatedShutdown::go_on(std::unique_lock<std::mutex> &lock) {
    set_timer();
    if (working_) {
        return;
    }
    working_ = true;
    for (auto work = sequence_.take_effects(); !work.empty(); work = sequence_.take_effects()) {
        lock.unlock();
        for (ShutdownSequence::Effect &effect : work) {
            carry_out(effect);
        }
        lock.lock();
    }
    working_ = false;
}

void CoordinatedShutdown::carry_out(ShutdownSequence::Effect &effect) {
    if (const auto *line = std::get_if<ShutdownSequence::WriteLine>(&effect)) {
        log_.log(line->level, line->text);
    } else if (const auto *task = std::get_if<ShutdownSequence::BeginTask>(&effect)) {
        begin(task->task);
    } else {
        const auto &finish = std::get<ShutdownSequence::Finish>(effect);
        drop_waiting();
        finished_(finish.outcome(), finish.deadline);
    }
}

void CoordinatedShutdown::begin(TaskNumber task) {
    Begin begin;
    {
        std::lock_guard lock(mutex_);
        Task &known = tasks_.at(task);
        known.stage = Stage::begun;
        begin = known.begin;
    }
    begin(task);
}

// Drops tasks that will never begin.
void CoordinatedShutdown::drop_waiting() {
    for (bool more = true; more;) {
        Tasks::node_type dropped;  // destroyed after the lock is released
        std::lock_guard lock(mutex_);
        const auto waiting = std::find_if(tasks_.begin(), tasks_.end(),
                                          [](const auto &task) { return task.second.stage == Stage::waiting; });
        more = waiting != tasks_.end();
        if (more) {
            dropped = tasks_.extract(waiting);
        }
    }
}

}  // namespace motet
