#include "core/entity/durable/work_queue.h"

#include <msgpack.hpp>

#include "core/entity/durable/durables.h"
#include "core/entity/step/durable_actor.h"
#include "core/entity/step/queue_workers.h"
#include "core/entity/step/step_ref.h"
#include "core/features/topic/topic_path.h"
#include "core/local/actor/actor_timers.h"
#include "core/local/actor/ask/continuations.h"
#include "core/local/actor/context.h"
#include "core/local/actor/path.h"
#include "core/local/message/body.h"
#include "core/local/message/scanner.h"

namespace motet::durable {

namespace {

QueueWorkers &workers_of(const Context &context) { return *DurableActor::of(&context.self())->partition->workers; }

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
    explicit JobResult(QueueWorkers::Assignment assignment) : assignment_(std::move(assignment)) {}

    Code run(Context &context, const Future &future) override {
        const Envelope *reply = future.reply();
        const StepRef step(*DurableActor::of(&context.self()));
        const bool has_answered = future.status().ok() || future.status().code() == Code::REFUSAL;
        workers_of(context).note_outcome(*assignment_.worker, has_answered, context.system().clock().mono());
        assignment_.worker = nullptr;  // before the step ends, after which the writer looks for a free worker
        if (assignment_.is_doubted && !has_answered) {
            step.excuse_failure();
        }
        if (future.status().ok()) {
            (void)step.reply(nullptr, reply->type(), reply->payload(), reply->trace());  // an error drops the step
        }
        return end_job(context, future.status());
    }

  private:
    QueueWorkers::Assignment assignment_;
};

class JobActor final : public Behavior {
  public:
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
        const bool has_failed = StepRef(*DurableActor::of(&context.self())).stored_message().has_failed;
        QueueWorkers::Assignment assignment = workers_of(context).assign(has_failed, context.system().clock().mono());
        if (!assignment.worker) {  // the last one has just left, which does not count as an attempt
            context.self().output_gate()->withdraw();
            return end_job(context, {});
        }
        const Result<Ptr<Future>> future =
            Future::ask(*assignment.worker->ref, job.type(), job.payload(),
                        AskOptions(settings_of(context).job_timeout).without_caller(), context.trace());
        if (!future.ok()) {
            return end_job(context, future.status());
        }
        std::unique_ptr<Continuation> result = std::make_unique<JobResult>(std::move(assignment));
        return context.self().continuations().add(future.value(), context, result);
    }
};

class WorkQueue final : public Behavior {
  public:
    explicit WorkQueue(Cell &self)
        : system_(self.system()), durables_(Durables::of(system_)), partition_(DurableActor::of(&self)->partition) {
        job_->input_gate = self.props().input_gate;
        job_->make_gates = durables_.gates_of(partition_, true);
        job_->make_behavior = [](Context &) -> Result<std::unique_ptr<Behavior>> {
            return std::unique_ptr<Behavior>(std::make_unique<JobActor>());
        };
    }
    ~WorkQueue() override { partition_->workers->update(system_, {}); }

    Code receive(Context &context, const Envelope &envelope) override {
        const Bytes payload = envelope.payload();
        switch (envelope.type()) {
        case types::pre_start:
        case types::post_restart:
            durables_.queue().push({Request::Kind::host, Ptr<Cell>(&context.self()), nullptr, partition_});
            return watch_workers(context);
        case types::listing:
            partition_->workers->update(system_, payload);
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
        const Result<Ref> service = context.system().resolve(path_of_service(settings_of(context).workers));
        if (!service.ok()) {
            return context.fail(service.status().code(), service.status().message());
        }
        const std::string self = context.self().full_path();
        return context.tell(*service.value(), types::watch_listing, encode_value([&](BodyPacker &packer) {
            packer.pack_map(1).pack("watcher").pack_ext(self.size(), kRefExtension);
            packer.pack_ext_body(self.data(), static_cast<uint32_t>(self.size()));
        }));
    }

    System &system_;
    Durables &durables_;
    const std::shared_ptr<ClaimGroup> partition_;
    const Ptr<Props> job_ = make_counted<Props>();
};

}  // namespace

Result<std::unique_ptr<Behavior>> make_work_queue(Context &context) {
    return std::unique_ptr<Behavior>(std::make_unique<WorkQueue>(context.self()));
}

}  // namespace motet::durable
