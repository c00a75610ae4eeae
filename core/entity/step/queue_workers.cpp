#include "core/entity/step/queue_workers.h"

#include <algorithm>
#include <tuple>
#include <utility>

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

QueueWorkers::Best QueueWorkers::best() const {
    Best best;
    for (const auto &[path, worker] : all_) {
        best.has_not_failed = best.has_not_failed || worker->failures == 0;
        best.last_success = std::max(best.last_success, worker->last_success);
        best.busy_since = std::min(best.busy_since, worker->jobs.load() > 0 ? worker->busy_since : UINT64_MAX);
    }
    return best;
}

// Another worker does better if its last job has not failed, if it has succeeded since this one began to fail, or if it
// has stayed with one job while this one failed twice. That cannot be true for all workers, so a bad job is parked.
bool QueueWorkers::Best::casts_doubt_on(const Worker &worker) const {
    return worker.failures > 0 && (has_not_failed || last_success > worker.first_failure ||
                                   (worker.failures > 1 && busy_since < worker.last_failures[0]));
}

QueueWorkers::Room QueueWorkers::room(int64_t running, Nanos now) const {
    const std::lock_guard lock(mutex_);
    const Best others = best();
    const int64_t jobs = std::max<int64_t>(std::ssize(all_) * jobs_per_worker_ - running, 0);
    int64_t paused = 0;
    for (const auto &[path, worker] : all_) {
        if (now < worker->paused_until && others.casts_doubt_on(*worker)) {
            paused += std::max(jobs_per_worker_ - worker->jobs.load(), 0);
        }
    }
    return {jobs, std::max<int64_t>(jobs - paused, 0)};
}

QueueWorkers::Assignment QueueWorkers::assign(bool has_failed_before, Nanos now) {
    const std::lock_guard lock(mutex_);
    const Best others = best();
    const auto found = std::ranges::min_element(all_, {}, [&](const auto &each) {
        const Worker &worker = *each.second;
        const int32_t jobs = worker.jobs.load();
        const bool is_avoided = others.casts_doubt_on(worker) && (has_failed_before || now < worker.paused_until);
        return std::tuple(jobs >= jobs_per_worker_, is_avoided, jobs, worker.last_job);
    });
    if (found == all_.end()) {
        return {};
    }
    const std::shared_ptr<Worker> &worker = found->second;
    worker->last_job = ++last_event_;
    worker->busy_since = worker->jobs++ == 0 ? last_event_ : worker->busy_since;
    return {{worker.get(), [worker](Worker *) { --worker->jobs; }}, others.casts_doubt_on(*worker)};
}

void QueueWorkers::note_outcome(Worker &worker, bool has_succeeded, Nanos now) {
    constexpr int32_t kMaxDoublings = 6;
    const std::lock_guard lock(mutex_);
    worker.busy_since = ++last_event_;
    if (has_succeeded) {
        worker.last_success = last_event_;
        worker.failures = 0;
        return;
    }
    worker.first_failure = worker.failures == 0 ? last_event_ : worker.first_failure;
    worker.last_failures[0] = std::exchange(worker.last_failures[1], last_event_);
    worker.paused_until = now + (kSecond << worker.failures);
    worker.failures = std::min(worker.failures + 1, kMaxDoublings);
}

}  // namespace motet::durable
