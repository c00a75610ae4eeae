#include "core/local/actor/next_message.h"

#include <algorithm>

#include "core/local/actor/actor_timers.h"
#include "core/local/actor/ask/call.h"
#include "core/local/actor/ask/open_asks.h"
#include "core/local/actor/inner_message.h"
#include "core/local/actor/lifecycle/catch_up.h"
#include "core/local/actor/lifecycle/lifecycle_driver.h"
#include "core/local/actor/lifecycle/supervise.h"
#include "core/local/actor/lifecycle/terminate.h"
#include "core/local/actor/polled/polled_claim.h"
#include "core/local/actor/stash.h"
#include "core/local/actor/system.h"
#include "core/local/message/signals.h"

namespace motet {

namespace {

// Terminated goes through the mailbox, so that it comes after all that its subject has sent.
void queue_terminated(Cell &cell, const SystemMessage &message) {
    if (patiently([&] { return cell.watches().get().announce(*message.subject); })) {
        cell.deliver_unbounded(patiently([&] {
            return Envelope::certain(types::terminated,
                                     encode_terminated(message.existence_confirmed, message.address_terminated),
                                     message.subject.get(), message.trace);
        }));
    }
}

// An actor that is stopped before its first turn is never created, whether it has a trace or not.
bool is_followed_by_stop(const SystemMessage &message) {
    const SystemMessage *next = message.next;
    while (next && next->kind == SystemKind::watch) {
        next = next->next;
    }
    return next && next->kind == SystemKind::stop;
}

void process_system_message(Cell &cell, SystemMessage &message) {
    LifecycleDriver driver(cell);
    switch (message.kind) {
    case SystemKind::start:
        if (cell.gate()) {  // it starts when its gate opens
            return cell.state().set_cause(message.trace);
        }
        return is_followed_by_stop(message) ? void() : driver.start(message.trace);
    case SystemKind::stop:
        if (message.code != Code::OK) {
            patiently(
                [&] { cell.state().cold().end_reason = "the actor has failed and was stopped: " + message.text; });
        } else if (cell.props().stops_last && cell.system().guardians().closing() &&
                   cell.state().lifecycle().is_running() && cell.may_act()) {
            return cell.deliver_unbounded(
                patiently([&] { return Envelope::certain(types::poison_pill, {}, nullptr, message.trace); }));
        }
        return driver.stop(message.trace);
    case SystemKind::fail:
        cell.state().set_cause(message.trace);
        return driver.fail(message.code, message.text, FailedAt::work);
    case SystemKind::suspend:
        return driver.suspend();
    case SystemKind::resume:
        return driver.resume();
    case SystemKind::restart:
        return driver.restart(message);
    case SystemKind::failed:
        cell.state().set_cause(message.trace);
        if (!supervise(cell, message)) {
            driver.fail(message.code, message.text, FailedAt::work, &message);
        }
        return;
    case SystemKind::child_terminated:
        return driver.child_terminated();
    case SystemKind::watch:
    case SystemKind::unwatch:
        return cell.watches().update_watchers(message);
    case SystemKind::returned:
        if (cell.props().on_returned) {
            cell.props().on_returned(static_cast<const Cell &>(*message.subject), message.messages->list);
        }
        return cell.stash().push_front(message.messages->list);
    case SystemKind::terminated:
        return queue_terminated(cell, message);
    }
}

void process_system_messages(Cell &cell) {
    while (SystemMessage *message = cell.inbox().take_system_messages()) {
        while (message) {
            process_system_message(cell, *message);
            delete std::exchange(message, message->next);
        }
    }
}

// Returns whether the actor still watches the subject. If it does not, the subject may be a CatchUp, which waits for
// this answer.
bool confirm_terminated(Cell &cell, const ActorRef &subject) {
    if (patiently([&] { return cell.watches().get().forget(subject); })) {
        return true;
    }
    hold(&subject)->deliver_system(SystemMessage::certain({SystemKind::unwatch, hold(&cell)}));
    return false;
}

void send_identity(Cell &cell, const Envelope &identify) {
    if (Envelope *identity = Envelope::make(types::actor_identity, identify.payload(), &cell, identify.trace())) {
        hold(identify.sender())->deliver(identity);
    }
}

bool takes_poison(const Cell &cell) { return cell.state().behavior() && cell.state().behavior()->takes_poison(); }

// The payload of the PoisonPill that ends a catch-up: {"c": true}.
constexpr uint8_t kCaughtUpPayload[] = {0x81, 0xa1, 'c', 0xc3};

// An actor that is handed over loses no message. So its children first handle those that it has passed to them. Until
// they have caught up once, no other PoisonPill stops it. Then they catch up with what it has passed on meanwhile.
void take_poison(Cell &cell, const Envelope &pill) {
    ColdState *cold = cell.state().cold_if_any();
    if (!cold || !cell.inbox().returns_messages() || !cold->has_addressed_children) {
        LifecycleDriver(cell).poison(pill.trace());
        return;
    }
    const Bytes payload = pill.payload();
    cold->has_addressed_children =
        !std::equal(payload.begin(), payload.end(), std::begin(kCaughtUpPayload), std::end(kCaughtUpPayload));
    const auto caught_up = [self = Ptr<Cell>(&cell)] {
        self->deliver_unbounded(
            patiently([] { return Envelope::certain(types::poison_pill, kCaughtUpPayload, nullptr, {}); }));
    };
    CatchUp::begin(cell.system(), Ptr<Cell>(&cell), CatchUp::Blocked::awaited,
                   patiently([&] { return std::function<void()>(caught_up); }));
}

// Takes a Post that has reached an actor of a program, or one with a gate.
void receive_post(Cell &cell, Envelope *post) {
    const Status refusal = cell.gate() ? cell.gate()->accept_post(*post) : Status(Code::UNHANDLED);
    if (refusal.ok()) {
        return release_handled(cell, post);
    }
    const std::string_view why = cell.gate() ? refusal.message().c_str() : "only a durable actor accepts posts";
    cell.system().dead_letters().take(post, refusal.code(), cell, 0, why);
}

// Handles a signal that every actor understands by itself, and takes it. Returns what is left for the behavior, if
// anything: a tick becomes the message of its timer.
Envelope *receive_signal(Cell &cell, Envelope *signal) {
    const TypeId type = signal->type();
    const bool controls_actor = type == types::poison_pill || type == types::kill || type == types::child_envelope;
    if (is_lifecycle_signal(type) || (controls_actor && cell.tree().is_system_actor())) {
        cell.system().dead_letters().take(signal, Code::INVALID, cell);  // only the engine itself may do this
        return nullptr;
    }
    switch (type) {
    case types::timer_tick:
        return cell.timers().redeem(signal);
    case types::terminated:
        if (signal->sender() && confirm_terminated(cell, *signal->sender())) {
            return signal;
        }
        break;
    case types::kill:
        cell.state().set_cause(signal->trace());
        LifecycleDriver(cell).fail(Code::FAILED, "killed", FailedAt::kill);
        break;
    case types::poison_pill:
        if (takes_poison(cell)) {
            return signal;
        }
        if (!is_patient_pill(*signal) || !delay_pill_for_stream(cell)) {
            take_poison(cell, *signal);
        }
        break;
    case types::child_envelope:
        if (takes_poison(cell)) {
            return signal;
        }
        pass_to_child(cell, signal);
        return nullptr;
    case types::post:
        if (!cell.gate() && !cell.state().place().is_metered) {
            return signal;
        }
        receive_post(cell, signal);
        return nullptr;
    case types::identify:
        if (signal->sender()) {
            send_identity(cell, *signal);
        }
        break;
    default:
        return signal;
    }
    release_handled(cell, signal);
    return nullptr;
}

// Puts a signal back if the engine handles it itself, and earlier direct messages may still wait in the language. A
// Terminated without a payload is the mark of a CatchUp.
bool wait_for_direct_messages(Cell &cell, Envelope *signal) {
    const TypeId type = signal->type();
    PolledClaim *claim = cell.polled() && cell.polled()->has_direct() ? cell.polled()->claim() : nullptr;
    const bool is_own = type == types::timer_tick || type == types::kill || type == types::poison_pill ||
                        type == types::identify || type == types::child_envelope ||
                        (type == types::terminated && signal->payload().empty());
    if (!claim || !is_own || signal->arrival() == 0) {
        return false;
    }
    cell.inbox().count_returned(*signal);
    cell.inbox().set_aside().push_front(signal);
    claim->set_barrier(claim->messages().empty() ? signal : nullptr);
    return true;
}

bool has_waiting_message(Cell &cell) {
    return cell.state().lifecycle().is_active() &&
           (!cell.inbox().set_aside().empty() || (cell.backlog() && cell.backlog()->waiting() > 0) ||
            (cell.gate() && cell.gate()->has_message()));
}

// Takes the next message of an actor whose gate is open.
Inbox::Popped pop_gated(Cell &cell, Gate &gate) {
    Inbox &inbox = cell.inbox();
    if (inbox.set_aside_all()) {
        return {.nudged = true};
    }
    if (Envelope *own = gate.take(!inbox.set_aside().empty() || cell.backlog()->waiting() > 0)) {
        return {own};
    }
    Envelope *message = inbox.set_aside().empty() ? cell.backlog()->pop() : inbox.pop().envelope;
    if (!message || gate.admits(*message)) {
        return {message};
    }
    inbox.count_returned(*message);
    inbox.set_aside().push_front(message);
    return {.nudged = true};
}

}  // namespace

void nudge_later(Cell &cell) {
    constexpr Nanos kLater = 250 * kMillisecond;
    ColdState &cold = cell.state().cold();
    if (!cold.retry_is_set.exchange(true)) {
        const auto retry = [](RefCounted &object, int64_t, uint64_t) {
            auto &due = static_cast<Cell &>(object);
            due.state().cold_if_any()->retry_is_set.store(false);
            due.nudge();
        };
        cell.system().timers().schedule(cold.retry, kLater, {retry, Ptr<RefCounted>(&cell)});
    }
}

HandlerObserver *handler_observer_of(const Cell &cell) {
    const ColdState *cold = cell.state().cold_if_any();
    return cold ? cold->handler_observer.get() : nullptr;
}

bool admit(Cell &cell, Envelope *message) {
    const Code refusal = message->question ? begin_ask(cell, message->sender(), message->type()) : Code::OK;
    if (refusal == Code::OK) [[likely]] {
        return true;
    }
    if (HandlerObserver *observer = handler_observer_of(cell)) {
        observer->begins(*message);
        observer->ended(*message, Code::UNHANDLED);
    }
    skip_ask(cell, message, refusal);
    return false;
}

// Such an actor has a backlog, so its mailbox holds no messages.
Envelope *take_for_batch(Cell &cell, TypeId type) {
    Inbox &inbox = cell.inbox();
    while (cell.props().batch_size > 1 && !is_signal(type) && !inbox.has_system_messages() && cell.may_act()) {
        Envelope *next = inbox.set_aside().empty() ? cell.backlog()->pop() : inbox.pop().envelope;
        if (HandlerObserver *observer = next ? nullptr : handler_observer_of(cell)) {
            next = observer->take_shared();
        }
        if (!next) {
            break;
        }
        if (next->type() != type) {
            inbox.count_returned(*next);
            inbox.set_aside().push_front(next);
            break;
        }
        if (admit(cell, next)) {
            return next;
        }
    }
    return nullptr;
}

Envelope *take_next_message(Cell &cell) {
    Inbox &inbox = cell.inbox();
    const ActorLifecycle &lifecycle = cell.state().lifecycle();
    for (;;) {
        if (inbox.has_system_messages()) {
            process_system_messages(cell);
        }
        Gate *const gate = cell.gate();
        const bool is_open = !gate || gate->is_open();
        if (is_open && lifecycle.state() == ActorLifecycle::State::fresh) {
            LifecycleDriver(cell).start(gate ? cell.state().cause() : TraceContext());
            continue;
        }
        const bool takes_messages = is_open && lifecycle.is_active() && cell.may_act();
        if (!takes_messages && inbox.set_aside_all()) {  // only an actor with an empty mailbox can become idle
            continue;
        }
        if (!is_open) {
            return nullptr;
        }
        if (lifecycle.signal() != ActorLifecycle::Signal::none) {
            return LifecycleDriver(cell).take_signal();
        }
        if (!takes_messages) {
            if (has_waiting_message(cell)) {
                nudge_later(cell);
            }
            return nullptr;
        }
        const Inbox::Popped popped = gate ? pop_gated(cell, *gate) : inbox.pop();
        if (popped.nudged) {
            continue;
        }
        Envelope *message = popped.envelope || gate || !cell.backlog() ? popped.envelope : cell.backlog()->pop();
        if (!message) {
            return nullptr;
        }
        if (lifecycle.state() == ActorLifecycle::State::finishing && message->type() != types::continuation) {
            discard_late_message(cell, message);
            continue;
        }
        if (is_intercepted(message->type())) {
            if (wait_for_direct_messages(cell, message)) {
                return nullptr;
            }
            message = receive_signal(cell, message);
        } else if (!admit(cell, message)) {
            message = nullptr;
        }
        if (message || open_claim(cell)) {  // a claim must look at the next message before it takes it
            return message;
        }
    }
}

bool has_ready_message(Cell &cell) {
    const bool has_signal = cell.state().lifecycle().signal() != ActorLifecycle::Signal::none;
    if ((!has_signal && !has_waiting_message(cell)) || (cell.gate() && !cell.gate()->is_open())) {
        return false;
    }
    const bool may_act = has_signal || cell.may_act();
    if (!may_act) {
        nudge_later(cell);
    }
    return may_act;
}

}  // namespace motet
