// ActorLifecycle is the life of one actor, as a value. after() is a pure function of that value and an event: it
// returns the next value, and the effects that LifecycleDriver carries out. An event that does not apply changes
// nothing, so events can come in any order.
//
//   fresh ─► starting ─► running ◄─────────────────── recreating ◄── rested
//                         │ │ │ ▲ resume                  ▲            ▲
//                         │ │ └─┴─► failed ─► restarting ─┴─► pausing ─┘
//                         │ └─► finishing
//                         ▼        ▼
//   (from every state) ─► stopping ─► stopped ─► terminated
//
// A restart first ends the old instance with all that it owns, then pauses, and then creates the next instance.
//
// Knows: states, and which signal the instance gets next. Must never know: mailboxes, children, threads.
#pragma once

#include <cstdint>

#include "core/local/message/actor_ref.h"
#include "core/local/message/system_message.h"

namespace motet {

// What the driver must do, in the order of the fields. Only the last three lead to another event.
struct LifecycleEffects {
    bool log_late_failure : 1 = false;  // the actor is stopping or restarting, so its supervisor is not asked
    bool end_pause : 1 = false;
    bool drop_instance : 1 = false;
    bool unwatch_descendants : 1 = false;
    bool drop_failed_message : 1 = false;
    bool unstash_all : 1 = false;
    bool refuse_children : 1 = false;
    bool accept_children : 1 = false;
    bool suspend_children : 1 = false;
    bool resume_children : 1 = false;
    bool notify_supervisor : 1 = false;
    bool stop_children : 1 = false;    // then children_stopped, when none is left
    bool begin_pause : 1 = false;      // then pause_ended
    bool create_instance : 1 = false;  // then created or creation_failed

    bool operator==(const LifecycleEffects &) const = default;
};

class ActorLifecycle {
  public:
    enum class State : uint8_t {
        fresh,       // has not had a turn
        starting,    // its first instance is being created
        running,     // handles messages, unless it is suspended
        finishing,   // has taken a PoisonPill, and stops when no handler waits for a future
        failed,      // waits for the decision of its supervisor
        restarting,  // waits for pre-restart, then for the end of its children
        pausing,     // has no instance and no children, and waits for the end of its backoff
        rested,      // waits for its start as a fresh actor does, because its input gate may have closed in the pause
        recreating,  // its next instance is being created
        stopping,    // waits for the end of its children, then for post-stop
        stopped,     // handles nothing, and must be terminated
        terminated,
    };
    enum class Signal : uint8_t { none, pre_start, pre_restart, post_restart, post_stop };

    enum class Event : uint8_t {
        start,
        created,
        creation_failed,
        signal_taken,  // then one of the next three
        signal_returned,
        signal_handled,
        signal_failed,
        fail,
        kill,
        suspend,  // an ancestor has failed. Each suspension needs its own resume
        resume,   // ends one suspension, or else the actor's own failure
        restart,
        restart_with_pause,
        pause_ended,
        finish,  // it has taken a PoisonPill, while handlers of earlier messages wait for futures
        stop,
        children_stopped,
        terminate,
    };

    // always_post_stop: the actor gets post-stop also if it has no instance that has started.
    explicit ActorLifecycle(bool always_post_stop) : always_post_stop_(always_post_stop) {}

    struct Transition;
    [[nodiscard]] Transition after(Event event) const;

    State state() const { return state_; }
    bool awaits_start() const { return state_ == State::fresh || state_ == State::rested; }
    bool is_ending() const { return state_ >= State::stopping; }
    FailedAt failed_at() const { return failed_at_; }  // of the last failure

    // Returns whether the actor handles messages now. While it finishes, it handles only its continuations.
    bool is_running() const { return state_ == State::running && suspensions_ == 0; }
    bool runs_without_signal() const { return is_running() && signal_ == Signal::none; }
    bool is_active() const { return (state_ == State::running || state_ == State::finishing) && suspensions_ == 0; }

    // The signal that the instance gets next, before all messages and in every state. It is only noted here, and is
    // never in the inbox, so nothing that empties or reorders the inbox can lose it.
    Signal signal() const { return signal_; }

    bool operator==(const ActorLifecycle &) const = default;

  private:
    // These change the copy that after() returns.
    LifecycleEffects take(Event event);
    LifecycleEffects end_creation(bool ok);
    LifecycleEffects end_signal(bool ok);
    LifecycleEffects fail(FailedAt at);
    LifecycleEffects resume();
    LifecycleEffects restart(bool with_pause);
    LifecycleEffects stop();
    LifecycleEffects children_stopped();
    LifecycleEffects recreate();
    bool has_signal() const { return signal_ != Signal::none || taken_ != Signal::none; }

    State state_ : 4 = State::fresh;
    Signal signal_ : 3 = Signal::none;
    bool has_instance_ : 1 = false;
    Signal taken_ : 3 = Signal::none;  // the signal whose handler runs
    FailedAt failed_at_ : 3 = FailedAt::work;
    bool will_pause_ : 1 = false;  // while it is restarting
    bool always_post_stop_ : 1;
    uint16_t suspensions_ = 0;
};

struct ActorLifecycle::Transition {
    ActorLifecycle next;
    LifecycleEffects effects;
};

}  // namespace motet
