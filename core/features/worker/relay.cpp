#include "core/features/worker/relay.h"

#include <memory>
#include <mutex>

#include "core/local/actor/ask/ask.h"
#include "core/local/actor/system.h"
#include "core/local/message/signals.h"

namespace motet {

namespace {

// An ask that has ended is not sent. But parent and worker count the jobs, so the parent must know whether one has
// left.
class JobDoor final : public ActorRef {
  public:
    explicit JobDoor(ActorRef &intake) : intake_(&intake) {}

    Code deliver(Envelope *job) override { return result = intake_->deliver(job); }
    void deliver_system(SystemMessage *message) override { delete message; }
    System &system() const override { return intake_->system(); }
    std::string path() const override { return intake_->path(); }
    uint64_t incarnation() const override { return intake_->incarnation(); }

    Code result = Code::STOPPED;

  private:
    const Ref intake_;
};

// Takes what the worker sends for one call of another node. The credit of the worker follows that of the caller, so at
// most one window of items waits here.
class JobRelay : public std::enable_shared_from_this<JobRelay> {
  public:
    static constexpr int64_t kWindow = 64;

    explicit JobRelay(Ref caller) : caller_(std::move(caller)) {}

    ~JobRelay() {
        while (Envelope *left = items_.pop_front()) {
            left->destroy();
        }
    }

    void set_ask(Ptr<Ask> ask) {
        {
            const std::lock_guard lock(mutex_);
            ask_ = has_ended_ ? nullptr : std::move(ask);
        }
        flush();
    }

    void add(Envelope *item) {
        {
            const std::lock_guard lock(mutex_);
            items_.push_back(item);
        }
        flush();
    }

    // If the process is lost, its parent tells the caller, and knows the cause.
    void end(const Status &status, Envelope *reply) {
        if (reply) {
            (void)caller_->deliver(reply);
        }
        Ptr<Ask> released;  // after the lock; it holds this object
        {
            const std::lock_guard lock(mutex_);
            released = std::move(ask_);
            has_ended_ = true;
            if (!reply && status.code() != Code::UNREACHABLE) {
                outcome_.emplace(status.code(), status.message());
            }
        }
        flush();
    }

  private:
    void flush() MOTET_OUTWARD {
        Call &call = *caller_->call();
        std::unique_lock lock(mutex_);
        if (std::exchange(is_flushing_, true)) {
            return;
        }
        for (Envelope *item; (item = items_.front()); unread_ += 1) {
            lock.unlock();
            if (call.send(item->type(), item->payload(), item->sender(), item->trace()) == Code::QUEUE_FULL) {
                return call.wait(reinterpret_cast<uintptr_t>(this), Call::Until::writable,
                                 [self = shared_from_this()](Code) { self->resume(); });
            }
            lock.lock();
            items_.pop_front()->destroy();
        }
        is_flushing_ = false;
        const Ptr<Ask> ask = ask_;
        const uint64_t count = ask ? std::exchange(unread_, 0) : 0;
        const std::optional<Status> outcome = std::exchange(outcome_, std::nullopt);
        lock.unlock();
        if (count > 0) {
            ask->read(count);
        }
        if (outcome && call.status() == Code::OK) {
            outcome->ok() ? (void)call.finish()
                          : (void)Ask::fail(caller_.get(), {}, outcome->code(), outcome->message(), nullptr);
        }
    }

    void resume() {
        {
            const std::lock_guard lock(mutex_);
            is_flushing_ = false;
        }
        flush();
    }

    const Ref caller_;

    std::mutex mutex_;
    Ptr<Ask> ask_ MOTET_GUARDED_BY(mutex_);  // until its end
    EnvelopeList items_ MOTET_GUARDED_BY(mutex_);
    uint64_t unread_ MOTET_GUARDED_BY(mutex_) = 0;            // passed on, but not reported to the ask
    std::optional<Status> outcome_ MOTET_GUARDED_BY(mutex_);  // follows the items
    bool has_ended_ MOTET_GUARDED_BY(mutex_) = false;
    bool is_flushing_ MOTET_GUARDED_BY(mutex_) = false;  // also while it waits for credit
};

}  // namespace

Code pass_job(Context &context, ActorRef &intake, bool is_behind_nat) {
    const Envelope &job = *context.envelope();
    const Call *const call = Call::of(job.sender());
    if (!is_behind_nat || !call || Ask::from(job.sender())) {
        return context.forward(intake);
    }
    const auto relay = std::make_shared<JobRelay>(hold(job.sender()));
    AskOptions options = AskOptions(kMaxDelay, job.sender()).without_caller();
    if (call->is_stream()) {
        options.window = JobRelay::kWindow;
        options.on_item = [relay](Envelope *item) { relay->add(item); };
    }
    const auto door = make_counted<JobDoor>(intake);
    const Result<Ptr<Ask>> ask = Ask::send(context.system(), *door, job.type(), job.payload(), options, context.trace(),
                                           [relay](Status status, Envelope *reply) { relay->end(status, reply); });
    if (!ask.ok()) {
        context.drop(ask.status().code(), ask.status().message());
        return ask.status().code();
    }
    relay->set_ask(ask.value());
    return door->result;
}

}  // namespace motet
