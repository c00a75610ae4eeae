// LifecycleDriver gives inputs to the ActorLifecycle of a cell, and carries out the effects. A turn of the actor
// creates one for each input. Knows: instances, signals, children, the parent. Must never know: which transition is
// allowed.
#pragma once

#include <string_view>

#include "core/local/actor/cell.h"
#include "core/local/message/types.h"

namespace motet {

// Returns whether this is pre-start, post-stop, pre-restart or post-restart.
constexpr bool is_lifecycle_signal(TypeId type) { return type > 0 && type <= types::post_restart; }

class LifecycleDriver {
  public:
    explicit LifecycleDriver(Cell &cell) : cell_(cell), state_(cell.state()), lifecycle_(state_.lifecycle()) {}

    // The inputs of ActorLifecycle.
    void start(const TraceContext &creation);
    void suspend() { apply(lifecycle_.suspend()); }
    void resume() { apply(lifecycle_.resume()); }
    void restart(const SystemMessage &directive);
    void stop(const TraceContext &cause);
    void child_terminated();

    // escalated: the failure of a child that becomes this actor's own. That child has suspended itself.
    void fail(Code code, std::string_view text, FailedAt at, const SystemMessage *escalated = nullptr);

    // Stops the actor after its earlier messages, so also after the handlers that still wait for a future.
    void poison(const TraceContext &cause);

    // Makes the message of ActorLifecycle::signal(). The caller reports its outcome, or gives it back unhandled.
    // creation: what start() has got, if the signal follows it directly.
    Envelope *take_signal(const TraceContext &creation);
    void signal_handled(const Envelope &signal, Code code, std::string_view text);
    void return_signal(Envelope *signal);

    // Ends the behavior and all that belongs to it: timers, continuations, open asks.
    void drop_instance();

  private:
    struct Failure {
        Code code;
        std::string_view text;
        const SystemMessage *escalated = nullptr;
    };

    // failure: set if the input was a failure.
    void apply(LifecycleEffects effects, const Failure *failure = nullptr);
    void create_instance();
    void send_to_children(SystemKind kind, const ActorRef *except = nullptr);
    void send_to(const std::vector<Ptr<Cell>> &children, SystemKind kind, const ActorRef *except = nullptr);
    void notify_supervisor(const Failure &failure);
    Nanos count_failure();
    TraceContext cause() const { return creation_.none() ? state_.cause() : creation_; }

    Cell &cell_;
    ActorState &state_;
    ActorLifecycle &lifecycle_;
    TraceContext creation_;  // during start(). The actor does not keep it, because that would need a cold state
};

}  // namespace motet
