// Waits has what one call of a method still waits for: requests, an item of its stream, and the program itself. Each
// has a function, which is called exactly once: when its time has come, or when the call is abandoned.
//
// The program can add to them on any thread. The functions run in the turns of the actor.
// Knows: which function can run next. Must never know: fields, results, what ends a call.
#pragma once

#include <deque>

#include "core/classes/request.h"

namespace motet::classes {

class Waits : public std::enable_shared_from_this<Waits> {
  public:
    // It gets OK, or why the call was abandoned.
    using Resume = std::function<void(Code)>;

    // caller: the sender of the message; can be nullptr. errors: those of the method.
    static std::shared_ptr<Waits> make(Cell &actor, const ActorRef *caller, const std::shared_ptr<FirstError> &errors);
    Waits(Cell &actor, const ActorRef *caller, std::shared_ptr<FirstError> errors)
        : actor_(&actor), caller_(hold(caller)), errors_(std::move(errors)) {}

    // ---- For any thread. They fail with CANCELED after abandon(), and then keep no function.

    // is_alone: the actor handles nothing else meanwhile. Further error: INVALID_STATE if a function waits for it
    // already.
    Status call(const Ptr<Request> &request, const Sender &sender, bool is_alone, Request::Deliver then);

    // Further error: INVALID_STATE if the last one has not ended.
    Status yield(TypeId type, std::string item, const TraceContext &trace, Resume then);
    Status defer(Resume abandoned);

    // Returns false if it was not deferred.
    bool finish();

    // ---- For the turns of the actor

    // Does one thing that can be done now. Returns false if there is none.
    bool run_next();

    bool is_empty() const;

    // Returns Request::ask_number() of the oldest request; 0 if it waits for none.
    uint64_t oldest_ask() const;

    // Returns a future that completes when run_next() or is_empty() may give another result.
    Ptr<Future> next_change();

    // Calls all functions that are left.
    void abandon(const Status &why);

  private:
    struct Awaited {
        Ptr<Request> request;
        Request::Deliver then;
    };
    struct Item {
        TypeId type;
        std::string payload;
        TraceContext trace;
        Resume then;
    };

    void wake(std::unique_lock<std::mutex> &lock);
    void watch(Ptr<Future> &future, Call::Until until);
    bool deliver_result();
    bool send_item();
    void watch_caller();

    const Ptr<Cell> actor_;
    const Ref caller_;
    const std::shared_ptr<FirstError> errors_;
    Ptr<Future> writable_, caller_left_;  // only the turns use these

    mutable std::mutex mutex_;
    uint64_t last_ MOTET_GUARDED_BY(mutex_) = 0;
    std::map<uint64_t, Awaited> awaited_ MOTET_GUARDED_BY(mutex_);  // in the order of their calls
    std::deque<uint64_t> ready_ MOTET_GUARDED_BY(mutex_);
    std::optional<Item> item_ MOTET_GUARDED_BY(mutex_);
    bool is_deferred_ MOTET_GUARDED_BY(mutex_) = false;
    Resume on_abandon_ MOTET_GUARDED_BY(mutex_);
    bool is_abandoned_ MOTET_GUARDED_BY(mutex_) = false;
    bool has_news_ MOTET_GUARDED_BY(mutex_) = false;  // since run_next() has begun
    Ptr<Future> change_ MOTET_GUARDED_BY(mutex_);
};

}  // namespace motet::classes
