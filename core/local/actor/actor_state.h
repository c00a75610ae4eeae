// ActorState is the data of an actor that only its turns use: its lifecycle, its behavior, and its cold state.
// Knows: the data. Must never know: what the actor does with it.
#pragma once

#include <atomic>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "core/local/actor/gates.h"
#include "core/local/actor/lifecycle/actor_lifecycle.h"
#include "core/local/actor/lifecycle/supervisor.h"
#include "core/local/actor/mailbox/locked_mailbox.h"
#include "core/local/actor/monitor/monitor_tag.h"
#include "core/local/actor/props.h"
#include "core/local/dispatch/timers.h"
#include "core/local/message/actor_ref.h"

namespace motet {

class ActorTimers;
class Continuations;
class Forwarding;
class Stash;
class System;

// Tells the parent of an entity whether the entity is in use. Any thread can use it.
class Usage {
  public:
    // The entity takes a message. is_scheduled: it was scheduled, as that of a timer is.
    void note(bool is_scheduled) {
        is_scheduled ? (void)bits_.fetch_or(kScheduled, std::memory_order_relaxed)
                     : bits_.store(kUsed, std::memory_order_relaxed);
    }

    // Returns whether its last message was a scheduled one.
    bool is_scheduled() const { return (bits_.load(std::memory_order_relaxed) & kScheduled) != 0; }

    // Returns whether it has taken any other message since the last call.
    bool take_use() { return (bits_.fetch_and(kScheduled, std::memory_order_relaxed) & kUsed) != 0; }

  private:
    static constexpr uint8_t kUsed = 1;
    static constexpr uint8_t kScheduled = 2;

    std::atomic<uint8_t> bits_{0};
};

// See handover.h.
struct HandoverState {
    std::atomic<bool> awaits_parent{false};  // it may not terminate yet
    bool has_addressed_children = false;     // it has passed on a ChildEnvelope since its children have last caught up
    bool has_skipped = false;                // see skip_to_stop()
    int64_t returned = 0;                    // messages, to its parent
    std::string fields;                      // of a class that is not durable, for its next instance
};

// Of the last restart, and of the failures that have led to it.
struct RestartState {
    FailureHistory failures;
    Status reason;
    Nanos pause = 0;
    std::unique_ptr<Timer> timer;  // ends the pause
    uint64_t last_order = 0;       // see Family::order_restart()
};

// What few actors need. A system can have millions of idle actors, so it is created at the first use.
struct ColdState : Pooled {
    ColdState();
    ~ColdState();

    void drop_failed_message();

    // Set when the cell is created, and constant. Any thread can read them.
    Ptr<System> system;                             // of the root, which keeps it alive for all actors
    std::unique_ptr<Routing> routing;               // of a router
    std::unique_ptr<LockedMailbox> locked_mailbox;  // of an actor whose mailbox is not plain
    Ptr<EntityGroup> entities;                      // see Props
    std::unique_ptr<Forwarding> forwarding;         // of an actor of the engine that passes messages on
    Gates gates;                                    // an actor with a gate of its own has a locked mailbox
    RemoteFamily remote_family;                     // this and the next: see Props
    bool is_proxy = false;

    HandoverState ending;

    bool is_interrupted = false;  // the node has canceled the handler that is about to fail

    // Of the present instance.
    std::unique_ptr<HandlerObserver> handler_observer;
    std::unique_ptr<ActorTimers> timers;
    std::unique_ptr<Continuations> continuations;
    std::vector<Ref> open_asks;  // that it has received and can still answer

    std::unique_ptr<Stash> stash;
    EnvelopeList left_direct;  // direct messages that it gives back at its end; see motet_direct_return()
    Ptr<const Hop> hop;        // the actor itself, once it has forwarded a message

    TraceContext cause;                  // of the last failure, restart or stop
    std::string explanation;             // of the failure that the running handler is about to return
    Envelope *failed_message = nullptr;  // until the actor is restarted or resumed
    RestartState restart;
    std::string end_reason;  // describes the failure that stopped the actor; constant once the mailbox is closed

    // While its input gate holds its messages back.
    struct {
        Timer timer;  // wakes it
        std::atomic<bool> is_timer_set{false};
        Nanos next_sweep = 0;  // see drop_ended_asks()
    } held_back;
};

class ActorState {
  public:
    ActorState(const Props &props, bool is_entity)
        : lifecycle_(props.run_elsewhere()), flags_(is_entity ? kEntity : 0) {}

    ActorLifecycle &lifecycle() { return lifecycle_; }
    const ActorLifecycle &lifecycle() const { return lifecycle_; }

    // nullptr while there is no instance, and always for an actor of a polled dispatcher.
    Behavior *behavior() const { return behavior_.get(); }
    void set_behavior(std::unique_ptr<Behavior> behavior) { behavior_ = std::move(behavior); }

    // It is set before any other thread knows the actor, so all can read it.
    MonitorTag tag() const { return tag_; }
    void set_tag(MonitorTag tag) { tag_ = tag; }

    // Inbox has the same flag for senders. A turn reads this one, so that it need not fetch their cache line.
    bool is_entity() const { return (flags_.load(std::memory_order_relaxed) & kEntity) != 0; }
    Usage &usage() { return usage_; }

    // Whether a sender waits for room; see Cell::report_room(). Any thread can use these.
    bool is_awaited() const { return (flags_.load(std::memory_order_relaxed) & kAwaited) != 0; }
    void set_awaited(bool is_awaited) {
        is_awaited ? flags_.fetch_or(kAwaited) : flags_.fetch_and(uint8_t{0xff ^ kAwaited});
    }

    // Whether it has got SystemKind::stop, which the orderly move of an entity does not send.
    bool was_stopped() const { return (flags_.load(std::memory_order_relaxed) & kStopped) != 0; }
    void note_stop() { flags_.fetch_or(kStopped); }

    // Creates the cold state if needed.
    ColdState &cold();
    ColdState *cold_if_any() const { return cold_.get(); }
    void set_cold(std::unique_ptr<ColdState> cold) { cold_ = std::move(cold); }

    TraceContext cause() const { return cold_ ? cold_->cause : TraceContext(); }
    void set_cause(const TraceContext &cause);
    std::string take_explanation() { return cold_ ? std::exchange(cold_->explanation, {}) : std::string(); }

  private:
    static constexpr uint8_t kEntity = 1;
    static constexpr uint8_t kAwaited = 2;
    static constexpr uint8_t kStopped = 4;

    std::unique_ptr<Behavior> behavior_;
    std::unique_ptr<ColdState> cold_;
    ActorLifecycle lifecycle_;
    MonitorTag tag_;
    std::atomic<uint8_t> flags_;
    Usage usage_;
};

}  // namespace motet
