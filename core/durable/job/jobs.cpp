#include "core/durable/job/jobs.h"

#include <string>

#include "core/base/assertion.h"

namespace motet::durable {

static bool is_wanted(const Job &job) { return !job.is_wanted || job.is_wanted(); }

void Jobs::use(Pool &pool, const Clock &clock, bool is_parallel, std::function<void()> on_answer) {
    pool_ = &pool;
    clock_ = &clock;
    is_parallel_ = is_parallel;
    on_answer_ = std::move(on_answer);
}

Status Jobs::post(Job job) {
    constexpr size_t kMaxPosted = 256;
    const std::lock_guard lock(mutex_);
    if (is_closed_) {
        return {Code::CLOSED, "the system is closed"};
    }
    if (of_others_.count() >= kMaxPosted) {
        return {Code::QUEUE_FULL, std::to_string(kMaxPosted) + " listings and commands already wait for the store"};
    }
    job.token = of_others_.token();
    posted_.push_back(std::move(job));
    return {};
}

void Jobs::add_posted() {
    const std::lock_guard lock(mutex_);
    line_.insert(line_.end(), std::move_iterator(posted_.begin()), std::move_iterator(posted_.end()));
    added_posted_ += posted_.size();
    posted_.clear();
}

bool Jobs::has_ended_posted() {
    if (added_posted_ == 0) {
        return false;
    }
    const std::lock_guard lock(mutex_);
    const size_t left = of_others_.count() - posted_.size();
    return std::exchange(added_posted_, left) > left;
}

Status Jobs::run_first(store::Store &store) {
    MOTET_ASSERT(!line_.empty());
    Job job = std::move(line_.front());
    line_.pop_front();
    if (pool_ && job.lane != Lane::in_turn && (is_parallel_ || job.lane == Lane::watch)) {
        send(std::move(job));
        return {};
    }
    if (job.lane == Lane::watch || !is_wanted(job)) {
        return {};
    }
    job.ask(store);
    return job.take({});
}

void Jobs::fail_first(Status why) {
    MOTET_ASSERT(!line_.empty());
    const Job job = std::move(line_.front());
    line_.pop_front();
    if (is_wanted(job)) {
        (void)job.take(std::move(why));
    }
}

Status Jobs::run_all(store::Store &store) {
    Status status;
    while (!line_.empty()) {
        status.ok() ? void(status = run_first(store)) : fail_first(status);
    }
    return status;
}

// The job is an element of a list from the start, so that its way back needs no memory.
void Jobs::send(Job job) {
    const Lane lane = job.lane;
    const auto sent = std::make_shared<std::list<Sent>>();
    sent->push_back({std::move(job)});
    const auto run = [sent](store::Store *store) {
        auto &[own, fate] = sent->front();
        try {
            fate = !store ? Sent::Fate::has_no_connection : is_wanted(own) ? fate : Sent::Fate::is_unwanted;
            return fate != Sent::Fate::has_run || own.ask(*store);
        } catch (const std::bad_alloc &) {  // states can be large
            fate = Sent::Fate::lacks_memory;
            return false;
        }
    };
    const auto then = [this, sent] {
        {
            const std::lock_guard lock(mutex_);
            answers_.splice(answers_.end(), *sent);
            has_answers_ = true;
        }
        answered_.notify_one();
        on_answer_();
    };
    const Nanos now = clock_->mono();
    pool_->add({lane, run, then});
    if (lane == Lane::routine) {
        routine_since_.push_back(now);
    }
}

Status Jobs::take_answers(bool is_between_batches) {
    if (!has_answers_) {
        return {};
    }
    std::list<Sent> answers;
    {
        const std::lock_guard lock(mutex_);
        for (auto next = answers_.begin(); next != answers_.end();) {
            if (const auto each = next++; is_between_batches || each->job.lane >= Lane::operators) {
                answers.splice(answers.end(), answers_, each);
            }
        }
        has_answers_ = !answers_.empty();
    }
    for (const Sent &each : answers) {
        if (each.job.lane == Lane::routine) {
            routine_time_ = clock_->mono() - routine_since_.front();
            routine_since_.pop_front();
        }
    }
    Status last;
    for (; !answers.empty(); answers.pop_front()) {
        auto &[job, fate] = answers.front();
        if (fate == Sent::Fate::has_no_connection && job.lane == Lane::builds) {  // commits must not wait for it
            (void)job.take({Code::IO, "no further connection to the store can be opened"});
        } else if (fate == Sent::Fate::has_no_connection && job.lane != Lane::watch) {
            job.lane = Lane::in_turn;
            add(std::move(job));
        } else if (fate != Sent::Fate::is_unwanted) {
            if (Status status = job.take(Status(Code::NO_MEMORY)); !status.ok()) {
                last = std::move(status);
            }
        }
    }
    return last;
}

std::optional<Nanos> Jobs::routine_since() const {
    return routine_since_.empty() ? std::nullopt : std::optional(routine_since_.front());
}

void Jobs::leave_pool() {
    pool_ = nullptr;
    while (!routine_since_.empty()) {
        std::unique_lock lock(mutex_);
        answered_.wait(lock, [this]() MOTET_REQUIRES(mutex_) {
            return std::ranges::any_of(answers_, [](const Sent &each) { return each.job.lane == Lane::routine; });
        });
        lock.unlock();
        (void)take_answers(false);
    }
}

void Jobs::close() {
    std::vector<Job> posted;  // they are destroyed after the lock is released
    const std::lock_guard lock(mutex_);
    is_closed_ = true;
    posted.swap(posted_);
}

void Jobs::drop_answers() {
    std::list<Sent> answers;  // they are destroyed after the lock is released
    line_.clear();
    const std::lock_guard lock(mutex_);
    answers.swap(answers_);
}

}  // namespace motet::durable
