// ActorLifecycle is the state of one actor from its start to its end, as a pure machine: each input returns effects,
// which LifecycleDriver carries out.
//
//   fresh ─► starting ─► running ◄──────────────── recreating ◄─┐
//                         │ │ │ ▲ resume                        │
//                         │ │ └─┴─► failed ─► restarting ───────┘
//                         │ └─► finishing
//                         ▼        ▼
//   (from every state) ─► stopping ─► stopped ─► terminated
//
// Knows: states, and which signal the instance gets next. Must never know: mailboxes, children, threads.
#pragma once

#include <cstdint>

#include "core/local/message/actor_ref.h"
#include "core/local/message/system_message.h"

namespace motet {

// What the driver must do, in the order of the fields. Only the last two lead to another input.
struct LifecycleEffects {
    bool log_late_failure : 1 = false;  // the actor is stopping or restarting, so its supervisor is not asked
    bool drop_instance : 1 = false;
    bool drop_failed_message : 1 = false;
    bool unstash_all : 1 = false;
    bool refuse_children : 1 = false;
    bool accept_children : 1 = false;
    bool suspend_children : 1 = false;
    bool resume_children : 1 = false;
    bool notify_supervisor : 1 = false;
    bool stop_children : 1 = false;    // then children_stopped(), when none is left
    bool create_instance : 1 = false;  // then created() or creation_failed()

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
        recreating,  // its next instance is being created
        stopping,    // waits for the end of its children, then for post-stop
        stopped,     // handles nothing, and must be terminated
        terminated,
    };
    enum class Signal : uint8_t { none, pre_start, pre_restart, post_restart, post_stop };

    // always_post_stop: the actor gets post-stop also if it has never started.
    explicit ActorLifecycle(bool always_post_stop) : always_post_stop_(always_post_stop) {}

    State state() const { return state_; }
    bool is_ending() const { return state_ >= State::stopping; }
    FailedAt failed_at() const { return failed_at_; }  // of the last failure

    // Returns whether the actor handles messages now. While it finishes, it handles only its continuations.
    bool is_running() const { return state_ == State::running && suspensions_ == 0; }
    bool runs_without_signal() const { return is_running() && signal_ == Signal::none; }
    bool is_active() const { return (state_ == State::running || state_ == State::finishing) && suspensions_ == 0; }

    // The signal that the instance gets next, before all messages and in every state. It is only noted here, and is
    // never in the inbox, so nothing that empties or reorders the inbox can lose it.
    Signal signal() const { return signal_; }
    void signal_taken() { signal_ = Signal::none; }
    void signal_returned(Signal signal) { signal_ = signal; }
    LifecycleEffects signal_handled(Signal signal, bool ok);

    // Returns no effects unless the state is fresh.
    LifecycleEffects start();
    void created();
    LifecycleEffects creation_failed();

    // REQUIRES: the state is not fresh.
    LifecycleEffects fail(FailedAt at);

    // An ancestor has failed. Each suspension needs its own resume().
    LifecycleEffects suspend();

    // Ends one suspension, or else the actor's own failure. Restarts it if it has no instance that can continue.
    LifecycleEffects resume();

    // Returns no effects if the actor is ending, is already restarting, or has a new instance that has not started.
    LifecycleEffects restart();

    // The actor has taken a PoisonPill, while handlers of earlier messages wait for futures.
    void finish() { state_ = State::finishing; }

    LifecycleEffects stop();
    LifecycleEffects children_stopped();
    void terminate();

  private:
    LifecycleEffects recreate();

    State state_ = State::fresh;
    Signal signal_ : 3 = Signal::none;
    FailedAt failed_at_ : 3 = FailedAt::work;
    bool has_instance_ : 1 = false;
    const bool always_post_stop_ : 1;
    uint16_t suspensions_ = 0;
};

}  // namespace motet
