// Future is the result of an ask. Its holder can poll it, wait for it, or set a callback.
// Knows: the ask. Must never know: what the answer means, or what uses it.
#pragma once

#include <atomic>
#include <condition_variable>
#include <functional>
#include <mutex>

#include "core/base/assertion.h"
#include "core/base/lock_check.h"
#include "core/local/actor/ask/ask.h"

namespace motet {

class Future final : public RefCounted, public Pooled {
  public:
    // Gets the complete future, on any thread.
    using Use = std::function<void(Future &)>;

    // Call Ask::send(), Ask::stop(), Ask::wait_for() and Ask::wait_for_room(), and have their errors.
    static Result<Ptr<Future>> ask(ActorRef &target, TypeId type, Bytes payload, const AskOptions &options,
                                   const TraceContext &trace);
    static Result<Ptr<Future>> stop(ActorRef &target, TypeId type, Bytes payload, Nanos timeout,
                                    const TraceContext &trace);
    static Result<Ptr<Future>> change_of(const ActorRef &call, Call::Until until);
    static Result<Ptr<Future>> room_at(ActorRef &target, const Room &room, Nanos timeout);

    // Returns one without an ask, for a continuation. resolve() completes it.
    static Ptr<Future> pending(System &system) { return Ptr<Future>::adopt(new Future(system, {}, 0)); }
    void resolve() { complete({}, nullptr); }

    ~Future() override;

    bool done() const { return done_.load(std::memory_order_acquire); }

    // Returns whether the future is not complete, and this actor has the message of its ask.
    bool depends_on(const ActorRef &actor) const;

    // Returns the incarnation of its ask; 0 if it has none.
    uint64_t ask_number() const { return ask_ ? ask_->incarnation() : 0; }

    // Return the result, and the answer or nullptr. REQUIRES: done().
    const Status &status() const {
        MOTET_ASSERT(done());
        return status_;
    }
    const Envelope *reply() const {
        MOTET_ASSERT(done());
        return reply_;
    }

    // Waits until the ask has ended, and returns its status. Further error: INVALID_STATE, for example in a handler on
    // a dispatcher whose threads other actors need. A thread of the program reads the answer of another node itself.
    Status wait();

    // Does the same as wait(), but returns TIMEOUT if the future is not complete in time.
    Status wait_for(Nanos timeout);

    // Calls use when the future is complete, or at once if it is. Only one call of then() is allowed.
    void then(Use use);

    // Sends the answer or a failure to target when the future is complete. sender: replaces that of the answer.
    void pipe(Ref target, Ref sender);

    // Cancels the ask, unless the future is complete. A later answer is a dead letter.
    void cancel();

  private:
    friend class Stream;
    Future(System &system, const TraceContext &trace, Nanos timeout)
        : system_(&system), trace_(trace), timeout_(timeout) {}
    template <typename Send>
    static Result<Ptr<Future>> begin(System &system, const TraceContext &trace, Nanos timeout, const Send &send);
    void complete(Status status, Envelope *reply);
    Status check_wait(Nanos &left);
    bool blocks_loop(Nanos &left);
    Status outcome() const { return status_; }
    Envelope *copy_for(const ActorRef *sender) const;

    const Ptr<System> system_;
    const TraceContext trace_;
    const Nanos timeout_;
    Ptr<Ask> ask_;
    mutable std::mutex mutex_;
    std::condition_variable changed_;
    IoWait reader_ MOTET_GUARDED_BY(mutex_);
    std::atomic<bool> done_{false};  // set under the lock, after status_ and reply_, which are then constant
    bool cancelled_ MOTET_GUARDED_BY(mutex_) = false;
    Status status_;
    Envelope *reply_ = nullptr;
    Use use_ MOTET_GUARDED_BY(mutex_);
};

}  // namespace motet
