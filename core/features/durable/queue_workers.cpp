#include "core/features/durable/queue_workers.h"

#include <algorithm>
#include <tuple>

#include "core/local/actor/system.h"
#include "core/local/message/fields.h"

namespace motet::durable {

void QueueWorkers::update(System &system, Bytes listing) {
    std::map<std::string, std::shared_ptr<Worker>> next;
    (void)all_refs(listing, [&](std::string_view path) {
        if (Result<Ref> ref = system.resolve(path); ref.ok()) {
            (next[std::string(path)] = std::make_shared<Worker>())->ref = std::move(ref.value());
        }
        return true;
    });
    const std::lock_guard lock(mutex_);
    for (auto &[path, worker] : next) {
        if (const auto known = all_.find(path); known != all_.end()) {
            worker.swap(known->second);
        }
    }
    all_.swap(next);
}

bool QueueWorkers::has_good_worker() const {
    return std::ranges::any_of(all_, [](const auto &each) { return each.second->failures == 0; });
}

QueueWorkers::Room QueueWorkers::room(int64_t running, Nanos now) const {
    const std::lock_guard lock(mutex_);
    const int64_t jobs = std::max<int64_t>(std::ssize(all_) * jobs_per_worker_ - running, 0);
    int64_t paused = 0;
    for (const auto &[path, worker] : all_) {
        paused += now < worker->paused_until ? std::max(jobs_per_worker_ - worker->jobs.load(), 0) : 0;
    }
    return {jobs, has_good_worker() ? std::max<int64_t>(jobs - paused, 0) : jobs};
}

QueueWorkers::Assignment QueueWorkers::assign(bool has_failed_before, Nanos now) {
    const std::lock_guard lock(mutex_);
    const auto found = std::ranges::min_element(all_, {}, [&](const auto &each) {
        const Worker &worker = *each.second;
        const int32_t jobs = worker.jobs.load();
        return std::tuple(jobs >= jobs_per_worker_, has_failed_before && worker.failures > 0, now < worker.paused_until,
                          jobs, worker.last_job);
    });
    if (found == all_.end()) {
        return {};
    }
    const std::shared_ptr<Worker> &worker = found->second;
    ++worker->jobs;
    worker->last_job = ++last_job_;
    return {{worker.get(), [worker](Worker *) { --worker->jobs; }}, worker->failures > 0 && has_good_worker()};
}

void QueueWorkers::note_outcome(Worker &worker, bool has_succeeded, Nanos now) {
    constexpr int32_t kMaxDoublings = 6;
    const std::lock_guard lock(mutex_);
    worker.paused_until = has_succeeded ? 0 : now + (kSecond << worker.failures);
    worker.failures = has_succeeded ? 0 : std::min(worker.failures + 1, kMaxDoublings);
}

}  // namespace motet::durable
