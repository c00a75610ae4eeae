// LifecycleDriver gives events to the ActorLifecycle of a cell, and carries out the effects. A turn of the actor
// creates one for each event. Knows: instances, signals, children, the parent. Must never know: which transition is
// allowed.
#pragma once

#include <string_view>

#include "core/local/actor/cell.h"
#include "core/local/message/message.h"

namespace motet {

// Returns whether this is pre-start, post-stop, pre-restart or post-restart.
constexpr bool is_lifecycle_signal(TypeId type) { return type > 0 && type <= types::post_restart; }

// Returns whether this is one of the two that end an instance.
constexpr bool is_last_hook(TypeId type) { return type == types::pre_restart || type == types::post_stop; }

class LifecycleDriver {
  public:
    explicit LifecycleDriver(Cell &cell) : cell_(cell), state_(cell.state()), lifecycle_(state_.lifecycle()) {}

    // The events of ActorLifecycle.
    void start(const TraceContext &creation);
    void suspend() { on(Event::suspend); }
    void resume() { on(Event::resume); }
    void restart(const SystemMessage &directive);
    void pause_ended() { on(Event::pause_ended); }
    void stop(const TraceContext &cause);
    void child_terminated();
    void terminate() { on(Event::terminate); }
    void kill(const TraceContext &cause);

    // escalated: the failure of a child that becomes this actor's own. That child has suspended itself.
    void fail(Code code, std::string_view text, const SystemMessage *escalated = nullptr);

    // Stops the actor after its earlier messages, so also after the handlers that still wait for a future.
    void poison(const TraceContext &cause);

    // Makes the message of ActorLifecycle::signal(). The caller reports its outcome, or gives it back unhandled.
    // creation: what start() has got, if the signal follows it directly.
    Envelope *take_signal(const TraceContext &creation);
    void signal_handled(const Envelope &signal, Code code, std::string_view text);
    void return_signal(Envelope *signal);

  private:
    using Event = ActorLifecycle::Event;

    struct Failure {
        Code code;
        std::string_view text;
        const SystemMessage *escalated = nullptr;
    };

    // failure: set if the event is a failure.
    void on(Event event, const Failure *failure = nullptr);
    void on_failure(Event event, const Failure &failure);
    void drop_instance();
    void begin_pause();
    void end_pause();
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
