#include "core/features/durable/work_queue.h"

#include <msgpack.hpp>

#include <algorithm>

#include "core/features/durable/durable_actor.h"
#include "core/features/durable/durables.h"
#include "core/features/durable/step_ref.h"
#include "core/local/actor/actor_timers.h"
#include "core/local/actor/ask/continuations.h"
#include "core/local/actor/context.h"
#include "core/local/actor/path.h"
#include "core/local/message/body.h"
#include "core/local/message/fields.h"

namespace motet::durable {

namespace {

struct QueueWorker {
    Ref ref;
    std::atomic<int32_t> jobs{0};
    uint64_t last_job = 0;
};

// The queue and its children share it.
class QueueWorkers {
  public:
    // Replaces the workers by those of a Listing, and returns their number.
    int64_t update(System &system, Bytes listing) {
        std::map<std::string, std::shared_ptr<QueueWorker>> next;
        (void)all_refs(listing, [&](std::string_view path) {
            if (Result<Ref> ref = system.resolve(path); ref.ok()) {
                (next[std::string(path)] = std::make_shared<QueueWorker>())->ref = std::move(ref.value());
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
        return std::ssize(all_);
    }

    // Returns the worker with the fewest jobs, which has one more until the result is released; nullptr: there is none.
    std::shared_ptr<ActorRef> take() {
        const std::lock_guard lock(mutex_);
        const auto found = std::ranges::min_element(
            all_, {}, [](const auto &each) { return std::pair(each.second->jobs.load(), each.second->last_job); });
        if (found == all_.end()) {
            return nullptr;
        }
        ++found->second->jobs;
        found->second->last_job = ++last_job_;
        return {found->second->ref.get(), [worker = found->second](ActorRef *) { --worker->jobs; }};
    }

  private:
    std::mutex mutex_;
    std::map<std::string, std::shared_ptr<QueueWorker>> all_ MOTET_GUARDED_BY(mutex_);
    uint64_t last_job_ MOTET_GUARDED_BY(mutex_) = 0;
};

const Durability &settings_of(const Context &context) {
    return DurableActor::of(&context.self())->partition->layout->settings;
}

// A failure is one of the job, and not of its actor.
Code end_job(Context &context, const Status &outcome) {
    if (!outcome.ok()) {
        context.self().output_gate()->abort(outcome.code(), outcome.message());
        System &system = context.system();
        if (const std::optional<std::string> more = system.log().admit("jobs", system.clock().mono())) {
            system.log().warning("a job of " + DurableActor::of(&context.self())->id.path +
                                 " has failed: " + outcome.message() + *more);
        }
    }
    context.self().deliver_system(SystemMessage::certain({SystemKind::stop, {}}));
    return Code::OK;
}

class JobResult final : public Continuation {
  public:
    explicit JobResult(std::shared_ptr<ActorRef> worker) : worker_(std::move(worker)) {}

    Code run(Context &context, const Future &future) override {
        const std::string &results = settings_of(context).results;
        const Envelope *reply = future.reply();
        if (!future.status().ok() || results.empty()) {
            return end_job(context, future.status());
        }
        Result<Ref> target = context.system().resolve(results);
        const StepRef step(*DurableActor::of(&context.self()));
        return end_job(context, target.ok()
                                    ? step.post(*target.value(), reply->type(), reply->payload(), reply->trace())
                                    : std::move(target.status()));
    }

  private:
    const std::shared_ptr<ActorRef> worker_;
};

class JobActor final : public Behavior {
  public:
    explicit JobActor(std::shared_ptr<QueueWorkers> workers) : workers_(std::move(workers)) {}

    Code receive(Context &context, const Envelope &job) override {
        if (job.type() == types::pre_start || job.type() == types::post_restart) {  // its job may be done already
            return context.self().timers().start(1, {.delay = 5 * kSecond}, types::check, {}, {}).code();
        }
        if (job.type() == types::check) {
            return end_job(context, {});
        }
        if (!context.self().output_gate()->owns_message()) {
            return Code::UNHANDLED;
        }
        std::shared_ptr<ActorRef> worker = workers_->take();
        if (!worker) {  // the last one has just left, which does not count as an attempt
            context.self().output_gate()->withdraw();
            return end_job(context, {});
        }
        const Result<Ptr<Future>> future =
            Future::ask(*worker, job.type(), job.payload(), settings_of(context).job_timeout, context.trace());
        if (!future.ok()) {
            return end_job(context, future.status());
        }
        std::unique_ptr<Continuation> result = std::make_unique<JobResult>(std::move(worker));
        return context.self().continuations().add(future.value(), context, result);
    }

  private:
    const std::shared_ptr<QueueWorkers> workers_;
};

class WorkQueue final : public Behavior {
  public:
    explicit WorkQueue(Cell &self)
        : durables_(Durables::of(self.system())), partition_(DurableActor::of(&self)->partition) {
        job_->input_gate = self.props().input_gate;
        job_->make_gates = durables_.gates_of(partition_, true);
        job_->make_behavior = [workers = workers_](Context &) -> Result<std::unique_ptr<Behavior>> {
            return std::unique_ptr<Behavior>(std::make_unique<JobActor>(workers));
        };
    }
    ~WorkQueue() override { partition_->most_busy = 0; }

    Code receive(Context &context, const Envelope &envelope) override {
        const Bytes payload = envelope.payload();
        switch (envelope.type()) {
        case types::pre_start:
        case types::post_restart:
            durables_.queue().push({Request::Kind::host, Ptr<Cell>(&context.self()), nullptr, partition_});
            return watch_workers(context);
        case types::listing:
            partition_->most_busy = static_cast<int32_t>(
                std::min<int64_t>(workers_->update(context.system(), payload) * settings_of(context).jobs_per_worker,
                                  Partition::kMaxBusy));
            durables_.queue().wake(partition_->id);
            return Code::OK;
        case types::durable_start:  // it comes again if the child of the last attempt has not ended yet
            if (const std::string name(payload.begin(), payload.end()); check_actor_name(name).ok()) {
                (void)context.system().spawner().create(context.self(), job_, ActorName::of(name));
            }
            return Code::OK;
        default:
            return context.fail(Code::UNHANDLED, "a work queue takes its jobs as posts");
        }
    }

  private:
    static Code watch_workers(Context &context) {
        const Result<Ref> service = context.system().resolve("/services/" + settings_of(context).workers);
        if (!service.ok()) {
            return context.fail(service.status().code(), service.status().message());
        }
        const std::string self = context.self().full_path();
        return context.tell(*service.value(), types::watch_listing, encode_value([&](BodyPacker &packer) {
            packer.pack_map(1).pack("watcher").pack_ext(self.size(), kRefExtension);
            packer.pack_ext_body(self.data(), static_cast<uint32_t>(self.size()));
        }));
    }

    Durables &durables_;
    const std::shared_ptr<Partition> partition_;
    const std::shared_ptr<QueueWorkers> workers_ = std::make_shared<QueueWorkers>();
    const Ptr<Props> job_ = make_counted<Props>();
};

}  // namespace

Result<std::unique_ptr<Behavior>> make_work_queue(Context &context) {
    return std::unique_ptr<Behavior>(std::make_unique<WorkQueue>(context.self()));
}

}  // namespace motet::durable
