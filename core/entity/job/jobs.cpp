#include "core/entity/job/jobs.h"

#include <string>

#include "core/base/assertion.h"

namespace motet::durable {

Status Jobs::post(Job job) {
    constexpr size_t kMaxPosted = 256;
    const std::lock_guard lock(mutex_);
    if (is_closed_) {
        return {Code::CLOSED, "the system is closed"};
    }
    if (posted_.size() >= kMaxPosted) {
        return {Code::QUEUE_FULL, std::to_string(kMaxPosted) + " listings and commands already wait for the store"};
    }
    posted_.push_back(std::move(job));
    return {};
}

void Jobs::add_posted() {
    const std::lock_guard lock(mutex_);
    line_.insert(line_.end(), std::move_iterator(posted_.begin()), std::move_iterator(posted_.end()));
    posted_.clear();
}

// Returns nothing if that job is no longer wanted.
std::optional<Job> Jobs::take_first() {
    MOTET_ASSERT(!line_.empty());
    Job job = std::move(line_.front());
    line_.pop_front();
    return !job.is_wanted || job.is_wanted() ? std::optional(std::move(job)) : std::nullopt;
}

Status Jobs::run_first(store::Store &store) {
    const std::optional<Job> job = take_first();
    if (!job) {
        return {};
    }
    job->ask(store);
    return job->take({});
}

void Jobs::fail_first(Status why) {
    if (const std::optional<Job> job = take_first()) {
        (void)job->take(std::move(why));
    }
}

Status Jobs::run_all(store::Store &store) {
    while (!line_.empty()) {
        if (Status status = run_first(store); !status.ok()) {
            clear();
            return status;
        }
    }
    return {};
}

void Jobs::close() {
    std::vector<Job> posted;  // they are destroyed after the lock is released
    const std::lock_guard lock(mutex_);
    is_closed_ = true;
    posted.swap(posted_);
}

}  // namespace motet::durable
