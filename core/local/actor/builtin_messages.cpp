#include "core/local/actor/builtin_messages.h"

#include "core/local/actor/actor_timers.h"
#include "core/local/actor/ask/open_asks.h"
#include "core/local/actor/inner_message.h"
#include "core/local/actor/lifecycle/catch_up.h"
#include "core/local/actor/lifecycle/grace_period.h"
#include "core/local/actor/lifecycle/handover.h"
#include "core/local/actor/lifecycle/lifecycle_driver.h"
#include "core/local/actor/lifecycle/terminate.h"
#include "core/local/actor/method_rules.h"
#include "core/local/actor/polled/checkout.h"
#include "core/local/actor/remote_family.h"
#include "core/local/actor/system.h"

namespace motet {

namespace {

constexpr bool controls_actor(TypeId type) {
    return is_poison(type) || type == types::kill || type == types::child_envelope;
}

// A proxy stands for another actor, so it gets the messages that are meant to control that one.
bool is_for_behavior(const Cell &cell) { return cell.state().behavior() && cell.state().behavior()->takes_poison(); }

void echo(Cell &cell, const Envelope &question, TypeId answer) {
    Envelope *reply = question.sender() ? Envelope::make(answer, question.payload(), &cell, question.trace()) : nullptr;
    if (reply) {
        hold(question.sender())->deliver(reply);
    }
}

// The message of a timer does what it would do if it had been sent.
Envelope *receive_tick(Cell &cell, Envelope *tick) {
    Envelope *message = cell.timers().redeem(tick);
    if (!message || !is_builtin(message->type())) {
        return message;
    }
    message = receive_builtin(cell, message);
    if (!message) {
        cell.timers().handled();
    }
    return message;
}

}  // namespace

Envelope *receive_builtin(Cell &cell, Envelope *message) {
    const TypeId type = message->type();
    if (is_lifecycle_signal(type) || (controls_actor(type) && cell.tree().is_system_actor())) {
        cell.system().dead_letters().take(message, Code::INVALID, cell);  // only the engine itself may do this
        return nullptr;
    }
    if (type != types::kill && controls_actor(type) && is_for_behavior(cell)) {
        return message;
    }
    if ((type == types::kill || type == types::catch_up_mark) && stand_in_of(cell)) {
        return message;
    }
    switch (type) {
    case types::timer_tick:
        return receive_tick(cell, message);
    case types::terminated:  // the actor may have ended the watch since this was queued
        if (const ActorRef *ended = message->sender();
            ended && (is_ended_entity_of(cell, *ended) || cell.watches().get().forget(*ended))) {
            return message;
        }
        break;
    case types::kill:
        LifecycleDriver(cell).kill(message->trace());
        break;
    case types::stop_after_calls:
        if (delay_stop_for_calls(cell)) {
            break;
        }
        [[fallthrough]];
    case types::poison_pill:
    case types::children_caught_up:
        if (!let_children_catch_up(cell, type == types::children_caught_up)) {
            LifecycleDriver(cell).poison(message->trace());
        }
        break;
    case types::child_envelope:
        pass_to_child(cell, message);
        return nullptr;
    case types::identify:
        echo(cell, *message, types::actor_identity);
        break;
    case types::flush:
        echo(cell, *message, types::flushed);
        break;
    case types::catch_up_mark:
        return_mark(cell, *message);
        break;
    default:  // an actor of the engine may still pass on what no input gate has taken
        if (!is_for_gate(type) || !cell.props().has_program_handlers()) {
            return message;
        }
        const MethodRules *rules = cell.system().extensions().methods();
        cell.system().dead_letters().take(message, Code::UNHANDLED, cell, 0, rules ? rules->why_needs_gate() : "");
        return nullptr;
    }
    release_handled(cell, message);
    return nullptr;
}

// Terminated waits too, because an earlier direct message can end the watch, and only the engine can then drop it for
// good.
bool wait_for_direct_messages(Cell &cell, Envelope *message) {
    const TypeId type = message->type();
    Checkout *checkout = cell.polled() && cell.polled()->has_direct() ? cell.polled()->checkout() : nullptr;
    const bool is_for_engine = controls_actor(type) || type == types::timer_tick || type == types::identify ||
                               type == types::flush || type == types::catch_up_mark || type == types::terminated;
    if (!checkout || !is_for_engine || message->arrival() == 0 || cell.inbox().skips_messages()) {
        return false;
    }
    cell.inbox().put_back(message);
    checkout->set_barrier(checkout->messages().empty() ? message : nullptr);
    return true;
}

}  // namespace motet
