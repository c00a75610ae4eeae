#include "core/local/actor/turn.h"

#include <optional>

#include "core/local/actor/actor_timers.h"
#include "core/local/actor/ask/ask.h"
#include "core/local/actor/ask/continuations.h"
#include "core/local/actor/ask/open_asks.h"
#include "core/local/actor/ask/wait_graph.h"
#include "core/local/actor/builtin_messages.h"
#include "core/local/actor/context.h"
#include "core/local/actor/lifecycle/lifecycle_driver.h"
#include "core/local/actor/lifecycle/terminate.h"
#include "core/local/actor/monitor/metered.h"
#include "core/local/actor/next_message.h"
#include "core/local/actor/run_span.h"
#include "core/local/actor/stash.h"
#include "core/local/actor/system.h"

namespace motet {

namespace {

// No handler runs after the polled dispatcher of the actor was closed, or after the close of its system has timed out.
inline bool can_run_handler(const Cell &cell) { return cell.state().behavior() && !cell.system().cut_off(); }

// trace: of the messages that the handler sends.
template <typename Handler>
inline Code run_in_trace(Cell &cell, const Envelope &message, const TraceContext &trace, const Handler &handler) {
    Context context(cell, &message, trace);
    CurrentTrace current(trace);
    CurrentCall call(message.sender());
    Code code = handler(context);
    if (code != Code::OK) [[unlikely]] {
        code = excuse(cell, message.sender(), code);
    }
    if (ColdState *cold = cell.state().cold_if_any()) [[unlikely]] {
        if (cold->timers) {
            cold->timers->handled();
        }
        if (cold->stash && is_stash_overflow(cell, code)) {
            drop_overflow(cell, message);
            code = Code::OK;
        }
        if (code == Code::OK) {
            cold->explanation.clear();
        }
    }
    return code;
}

// A continuation is a part of the run that has waited, whose span run_continuation() has made the present one.
template <typename Handler>
[[gnu::noinline]] Code run_in_span(Cell &cell, const Envelope &message, bool is_new, Handler handler) {
    std::shared_ptr<RunSpan> span;
    const TraceContext trace = is_new ? begin_traced_handler(cell, message, span) : message.trace();
    if (!span) {
        return run_in_trace(cell, message, trace, handler);
    }
    cell.continuations().span = span;
    const Code code = run_in_trace(cell, message, trace, handler);
    span->note_outcome(code, cell.state().cold().explanation);
    cell.continuations().span = nullptr;
    return code;
}

// Runs a handler, in a span of its own if the trace of the message is recorded.
// is_new: see Metered.
template <typename Handler>
inline Code run_handler(Cell &cell, const Envelope &message, bool is_new, const Handler &handler) {
    const Metered metered(cell, message, is_new);
    if (cell.system().recorder().records(message.trace())) [[unlikely]] {
        return run_in_span(cell, message, is_new, handler);
    }
    return run_in_trace(cell, message, message.trace(), handler);
}

template <typename Handler> inline Code run_observed(Cell &cell, const Envelope &message, const Handler &handler) {
    const ActorState &state = cell.state();
    if (const ColdState *cold = state.cold_if_any(); cold && cold->handler_observer) [[unlikely]] {
        cold->handler_observer->begins(message);
    }
    const Code code = run_handler(cell, message, true, handler);
    if (const ColdState *cold = state.cold_if_any(); cold && cold->handler_observer) [[unlikely]] {
        cold->handler_observer->ended(message, code);
    }
    return code;
}

inline Code run_behavior(Cell &cell, const Envelope &message) {
    return run_observed(cell, message, [behavior = cell.state().behavior()](Context &context) {
        return behavior->receive(context, *context.envelope());
    });
}

// Keeps the message, because pre-restart shows it.
void fail_with_message(Cell &cell, Envelope *message, Code code, std::string_view text) {
    cell.state().set_cause(message->trace());
    text = text.empty() ? code_text(code) : text;
    cell.system().monitor().note_error(cell, *message, code, text);
    ColdState &cold = cell.state().cold();
    if (!cell.output_gate()) {  // a gate notifies the asker itself, behind the messages that it still holds
        // A retriable code is about a call that the handler has made. The ask itself has begun, so a retry is not safe.
        const Code reported = code_retriable(code) ? Code::FAILED : code;
        Ask::fail(*message, reported, text, &cell);
    }
    cold.drop_failed_message();
    cold.failed_message = message;
    LifecycleDriver(cell).fail(code, text);
}

// Tells the output gate that a handler has ended, unless it still waits for a future. Returns the outcome for the
// actor. A message that the gates own comes again if it was declined, so the actor must not make a dead letter of it.
// The gate also tells an asker of a refusal, behind the messages that it still holds.
Code end_at_gate(Cell &cell, OutputGate &gate, const ActorRef *sender, Code code, std::string_view text) {
    Continuations *waiting = cell.state().cold().continuations.get();
    // No continuation runs after PostStop, so the gate must not wait for one.
    if (code == Code::OK && waiting && !waiting->empty() && !cell.state().lifecycle().is_ending()) {
        return code;
    }
    const bool is_settled =
        is_declined(code) && (gate.owns_message() || (code == Code::REFUSAL && sender && sender->is_ask()));
    gate.end(code, text);
    if (waiting) {
        waiting->cancel_all();  // they must not run as a part of the next handler
    }
    return is_settled ? Code::OK : code;
}

// Continues a handler that has waited for a future.
void run_continuation(Cell &cell, Envelope *tick) {
    std::unique_ptr<Continuations::Entry> entry = cell.continuations().take(tick);
    if (!entry) {
        return;
    }
    Code code = Code::OK;
    if (can_run_handler(cell)) {
        cell.continuations().span = entry->span;
        code = run_handler(cell, *entry->message, false,
                           [&](Context &context) { return entry->continuation->run(context, *entry->future); });
    }
    const std::string text = cell.state().take_explanation();
    if (const std::shared_ptr<RunSpan> span = std::move(cell.continuations().span)) {
        span->note_outcome(code, text);
    }
    Envelope *message = std::exchange(entry->message, nullptr);
    entry.reset();
    cell.continuations().note_end();
    if (cell.inbox().awaits() && !exclusive_continuations(cell)) {
        cell.inbox().set_awaits(false);
        if (HandlerObserver *observer = handler_observer_of(cell)) {
            observer->await_ended(code);
        }
    }
    if (cell.output_gate() && can_run_handler(cell)) {
        code = end_at_gate(cell, *cell.output_gate(), message->sender(), code, text);
    }
    if (is_declined(code) && !is_signal(message->type())) {
        cell.system().dead_letters().decline(message, code, cell, text);
    } else if (code != Code::OK && !is_declined(code)) {
        fail_with_message(cell, message, code, text);
    } else {
        message->destroy();
    }
    if (cell.state().lifecycle().state() == ActorLifecycle::State::finishing && cell.continuations().empty()) {
        LifecycleDriver(cell).stop(cell.state().cause());
    }
}

// Does for the usual message of an entity what take_next_message() does for the others.
bool entity_takes_message(Cell &cell) {
    cell.state().usage().note(false);
    return cell.allows_handlers();
}

bool always_runs(const Cell &cell, const Envelope &message) {
    const MethodRules *rules = method_rules_of(cell);
    return !rules || rules->always_runs(cell.props().class_type, message);
}

// The usual case: a message of a user is at the front of the mailbox, and nothing comes before it.
inline Envelope *usual_message(Cell &cell) {
    Envelope *front = cell.state().lifecycle().runs_without_signal() ? cell.inbox().front() : nullptr;
    const bool is_usual = front && !is_builtin(front->type()) && can_run_handler(cell) &&
                          !exclusive_continuations(cell) && (!cell.state().is_entity() || entity_takes_message(cell)) &&
                          (cell.props().class_type == 0 || always_runs(cell, *front)) &&
                          (!front->question || begin_ask(cell, front->sender(), front->type()) == Code::OK);
    return is_usual ? front : nullptr;
}

// The message stays in the mailbox while its handler runs, so that one atomic operation removes it and makes the actor
// idle. Returns true if the actor has become idle.
inline bool handle_usual_message(Cell &cell, Envelope &message) {
    Inbox &inbox = cell.inbox();
    inbox.count_taken(message);
    cell.report_room();
    const Code code = run_behavior(cell, message);
    if (code != Code::OK || !inbox.set_aside().empty() || is_open_ask(message)) [[unlikely]] {
        inbox.mailbox().remove(message);
        apply_outcome(cell, &message, code, cell.state().take_explanation());
        return false;
    }
    const bool is_idle = inbox.mailbox().remove_and_idle(message);
    message.destroy();
    return is_idle;
}

}  // namespace

[[gnu::noinline]] void handle_message(Cell &cell, Envelope *message) {
    OutputGate *const gate = cell.output_gate();
    const CurrentGate current(gate);
    if (message->type() == types::continuation) {
        run_continuation(cell, message);
    } else if (can_run_handler(cell)) {
        if (gate) {
            gate->begin(message);
        }
        std::optional<LastHook> hook;
        if (is_last_hook(message->type())) [[unlikely]] {
            hook.emplace(cell);
        }
        const Code code = run_behavior(cell, *message);
        hook.reset();
        apply_outcome(cell, message, code, cell.state().take_explanation());
    } else if (is_signal(message->type())) {
        apply_outcome(cell, message, Code::OK, {});
    } else {
        cell.system().dead_letters().take(message, Code::STOPPED, cell);
    }
}

// An actor without an instance stops without a signal, so its gate has not been asked yet.
static bool may_terminate(Cell &cell) {
    if (cell.state().lifecycle().state() != ActorLifecycle::State::stopped) {
        return false;
    }
    const ColdState *cold = cell.state().cold_if_any();
    return !(cold && cold->ending.awaits_parent.load()) &&
           (!cell.input_gate() || cell.input_gate()->passage() != Passage::nothing);
}

bool run_turn(Cell &cell, int throughput) {
    for (; throughput > 0; --throughput) {
        if (Envelope *message = usual_message(cell)) [[likely]] {
            if (handle_usual_message(cell, *message)) {
                return false;
            }
        } else if (Envelope *next = take_next_message(cell)) {
            handle_message(cell, next);
        } else if (may_terminate(cell)) {
            terminate_actor(cell);
            return false;
        } else if (cell.inbox().mailbox().idle()) {
            return false;
        }
    }
    return true;
}

void apply_outcome(Cell &cell, Envelope *message, Code code, std::string_view text) {
    if (code == Code::REFUSAL && is_lifecycle_signal(message->type())) [[unlikely]] {
        code = Code::FAILED;  // an actor that cannot start has failed
    }
    if (OutputGate *gate = cell.output_gate()) [[unlikely]] {
        code = end_at_gate(cell, *gate, message->sender(),
                           code == Code::UNHANDLED && is_lifecycle_signal(message->type()) ? Code::OK : code, text);
    }
    const TypeId type = message->type();
    if (is_lifecycle_signal(type)) {
        LifecycleDriver(cell).signal_handled(*message, code, text);
        message->destroy();
    } else if (code == Code::UNHANDLED && type == types::terminated) {
        const std::string reason =
            "it watches " + message->sender()->public_full_path() + " and does not handle Terminated";
        fail_with_message(cell, message, code, reason);
    } else if (is_declined(code) && !is_signal(type)) {
        cell.system().dead_letters().decline(message, code, cell, text);
    } else if (code != Code::OK && !is_declined(code)) {
        fail_with_message(cell, message, code, text);
    } else {
        release_handled(cell, message);
    }
}

void end_turn(Cell &cell) {
    Mailbox &mailbox = cell.inbox().mailbox();
    if (may_terminate(cell)) {
        terminate_actor(cell);
    } else if (has_ready_message(cell) || mailbox.front() || !mailbox.idle()) {
        cell.dispatcher().schedule(&cell);
    }
}

}  // namespace motet
