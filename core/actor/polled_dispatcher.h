// PolledDispatcher gives the messages of its actors, in batches, to threads of the program.
// Knows: claims, replies, requests. Must never know: the language on the other side.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <unordered_map>
#include <vector>

#include "core/actor/batch.h"
#include "core/base/lock_check.h"
#include "core/dispatch/polled_queue.h"
#include "core/message/actor_ref.h"
#include "core/trace/span.h"

namespace motet {

class ActorTimers;
class Cell;
class System;

class PolledDispatcher final : public RefCounted, public Dispatcher {
  public:
    explicit PolledDispatcher(System &system);
    ~PolledDispatcher() override;

    // Dispatcher
    void schedule(Runnable *runnable) override;
    bool shut_down(Nanos timeout) override;
    Progress progress() const override { return queue_.progress(); }
    std::vector<uint64_t> occupations() const override;  // of the open claims, the latest first

    // Returns how long work has waited without a poll. REQUIRES: one caller at a time.
    Nanos stall_time(Nanos now) { return watch_.age(*this, now); }

    // Ends polling. Its actors stop, and none of their handlers runs again. Idempotent.
    void close();

    // Returns a number for a request, or for an actor that the engine creates by its type or as a routee.
    uint64_t next_number() { return kMadeHere | made_here_.fetch_add(1, std::memory_order_relaxed); }

    // Add and remove an actor, or a router of its props. The language gets post-stop for a router too. Errors: INVALID
    // (the number is in use), CLOSED.
    Status add(Cell &cell);
    void remove(const Cell &cell);

    // See motet/dispatcher.h.
    int64_t poll(Batch &batch, int64_t max, Nanos timeout);
    Code complete(uint64_t actor, int64_t handled, Code code, std::string text);
    Code unhandled(uint64_t actor, int32_t index, std::string_view why);
    Code stash(uint64_t actor, const ActorRef *sender, TypeId type, Bytes payload, const TraceContext &trace);
    int64_t unstash_all(uint64_t actor);
    // Changes the timers of an actor for its running handler. change runs under the lock, so that close() cannot end
    // the actor meanwhile, and must call nothing else. Errors: NOT_FOUND (no handler runs), and those of change.
    template <typename Change> Status change_timers(uint64_t actor, Change &&change) {
        std::lock_guard lock(mutex_);
        ActorTimers *timers = timers_of(actor);
        return timers
                   ? change(*timers)
                   : Status(Code::NOT_FOUND, "timers are set and cancelled by a handler of their actor, while it runs");
    }
    Code ask(ActorRef &target, uint64_t correlation, TypeId type, Bytes payload, Nanos timeout,
             const TraceContext &trace);
    // Makes an answer a dead letter, because the language no longer waits for it. Errors: NO_MEMORY.
    Code late_reply(const ActorRef *sender, TypeId type, Bytes payload);
    Status graceful_stop(ActorRef &target, uint64_t correlation, TypeId type, Bytes payload, Nanos timeout,
                         const TraceContext &trace);

    // Sends the program a request, which belongs to no actor. answered is called once, on any thread, with a text or an
    // error. The error is CLOSED if the dispatcher is closed before the answer.
    using Answered = std::function<void(const Result<std::string> &answer)>;
    void request(DeliveryKind kind, TypeId type, Bytes payload, uint64_t number, Answered answered);
    Code answer(uint64_t number, Code code, std::string text);  // NOT_FOUND: no such request is open

    // Cancels the running handlers of actors that may no longer act; see Props::may_act.
    void cancel_unlawful();

    void wake() { queue_.wake(); }
    Result<int> descriptor() { return queue_.descriptor(); }
    System &system() const { return *system_; }

  private:
    // A delivery that passes no mailbox: the end of an ask or of a router, a request, or the cancellation of a handler.
    struct Reply {
        DeliveryKind kind;
        uint64_t number;  // of the ask, the request, the router or the actor
        Status status;
        Envelope *envelope;
        Ptr<Cell> router;
    };

    // An actor whose claimed messages are with the language.
    struct OpenTurn {
        Ptr<Cell> cell;
        std::unique_ptr<Span> span;  // of its last message, when that is recorded
        bool cancelled = false;
    };

    // It is in the queue while replies wait.
    struct Replies final : Runnable {
        bool run(int) override { return false; }
    };

    ActorTimers *timers_of(uint64_t actor) const MOTET_REQUIRES(mutex_);  // nullptr: no handler runs
    void add_turn(Batch &batch, Cell &cell, size_t most);
    void add_replies(Batch &batch);
    bool is_cancelled(uint64_t actor);
    bool add_reply(Reply reply);
    // Returns the callback of an ask.
    std::function<void(Status, Envelope *)> reply_to(uint64_t correlation);

    static constexpr uint64_t kMadeHere = uint64_t{1} << 63;

    Ptr<System> system_;
    std::atomic<uint64_t> made_here_{0};
    PolledQueue queue_;
    ProgressWatch watch_;
    Replies replies_ready_;
    mutable std::mutex mutex_;
    std::unordered_map<uint64_t, OpenTurn> turns_ MOTET_GUARDED_BY(mutex_);
    std::unordered_map<uint64_t, Ptr<Cell>> cells_ MOTET_GUARDED_BY(mutex_);
    std::vector<Reply> replies_ MOTET_GUARDED_BY(mutex_);
    std::unordered_map<uint64_t, Answered> requests_ MOTET_GUARDED_BY(mutex_);  // not answered
    bool closed_ MOTET_GUARDED_BY(mutex_) = false;
};

}  // namespace motet
