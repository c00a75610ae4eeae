#include "core/local/actor/polled/polled_turn.h"

#include <algorithm>

#include "core/local/actor/actor_timers.h"
#include "core/local/actor/ask/open_asks.h"
#include "core/local/actor/lifecycle/lifecycle_driver.h"
#include "core/local/actor/next_message.h"
#include "core/local/actor/polled/polled_claim.h"
#include "core/local/actor/system.h"
#include "core/local/actor/turn.h"

namespace motet {

// These are never claimed behind other messages. A handler can cancel the timer of a tick. It can also fail or unstash
// messages, and what the claim then returns must come before the end of the actor. It can also create a child.
static bool next_comes_alone(const Cell &cell) {
    const Envelope *next = cell.backlog() ? nullptr : cell.inbox().peek();
    if (!next) {
        return true;  // such a message can arrive at this moment
    }
    return next->type() == types::timer_tick || is_poison(next->type()) || next->type() == types::kill ||
           next->type() == types::child_envelope;
}

// What follows these depends on their outcome, or on what arrives meanwhile. A span needs the time of its own handler.
static bool comes_last(const Cell &cell, const Envelope &message) {
    const ColdState *cold = cell.state().cold_if_any();
    return is_lifecycle_signal(message.type()) || cell.system().recorder().records(message.trace()) ||
           (cold && cold->timers && cold->timers->ticked());
}

// The watch ended when Terminated was claimed, but the actor has not seen it. Its subject ignores the system message.
static void watch_again(Cell &cell, const Envelope &terminated) {
    patiently([&] {
        cell.watches().get().watch(*hold(terminated.sender()),
                                   std::make_unique<SystemMessage>(SystemMessage{SystemKind::unwatch, hold(&cell)}));
    });
}

static bool may_run_direct_messages(const Cell &cell) {
    const ActorLifecycle &lifecycle = cell.state().lifecycle();
    return cell.polled()->has_direct() && lifecycle.is_running() && lifecycle.signal() == ActorLifecycle::Signal::none;
}

static void add_to_claim(Cell &cell, Envelope *message) {
    patiently([&] { cell.polled()->claim()->add(message); });
    if (HandlerObserver *observer = handler_observer_of(cell)) {
        observer->begins(*message);
    }
    if (OutputGate *gate = cell.output_gate()) {
        gate->begin(message);
    }
}

// Adds the further messages of a batch. None follows the message of a timer, or a signal.
static void fill_batch(Cell &cell, const std::vector<Envelope *> &claimed) {
    const ColdState &cold = cell.state().cold();
    while (claimed.size() < static_cast<size_t>(cell.props().batch_size) && !(cold.timers && cold.timers->ticked())) {
        Envelope *next = take_for_batch(cell, claimed.front()->type());
        if (!next) {
            return;
        }
        add_to_claim(cell, next);
    }
}

bool begin_polled_turn(Cell &cell, size_t most) {
    constexpr size_t kMaxBytes = size_t{1024} * 1024;  // that are copied at a time, apart from the last message
    PolledClaim &claim = cell.polled()->begin_claim(cell);
    cell.polled()->direct().clear(DirectState::kInterrupted);
    most = claim.begin(most, cell.system().clock().mono());
    for (size_t bytes = 0; Envelope *message = take_next_message(cell);) {
        add_to_claim(cell, message);
        if (cell.props().batch_size > 1) {
            fill_batch(cell, claim.messages());
            break;
        }
        bytes += message->payload().size();
        if (claim.messages().size() >= most || bytes >= kMaxBytes || comes_last(cell, *message) ||
            next_comes_alone(cell)) {
            break;
        }
    }
    if (!claim.messages().empty()) {
        return true;
    }
    if (may_run_direct_messages(cell)) {
        if (cell.allows_handlers()) {
            return true;
        }
        nudge_later(cell);
    }
    cell.polled()->end_claim();
    end_turn(cell);
    return false;
}

void complete_polled_claim(Cell &cell, size_t handled, Code code, std::string_view text) {
    PolledClaim &claim = *cell.polled()->claim();
    const std::vector<Envelope *> &claimed = claim.messages();
    if (claimed.empty()) {
        if (claim.barrier() && handled > 0) {
            claim.barrier()->clear_arrival();  // all earlier direct messages are handled
        }
        cell.polled()->end_claim();
        if (code != Code::OK) {
            LifecycleDriver(cell).fail(code, text.empty() ? code_text(code) : text, FailedAt::work);
        }
        return;
    }
    if (OutputGate *gate = cell.output_gate();
        gate && handled == 0 && code == Code::OK && !is_lifecycle_signal(claimed[0]->type())) {
        handled = gate->owns_message() ? 1 : 0;  // that one goes back to the gate, and not to the mailbox
        gate->withdraw();
    }
    const size_t ended = std::min(handled + (code == Code::OK ? 0 : 1), claimed.size());
    if (const ColdState *cold = cell.state().cold_if_any(); cold && cold->timers) {
        cold->timers->handled();
    }
    for (size_t i = ended; i < claimed.size(); ++i) {
        if (claimed[i]->type() == types::terminated) {
            watch_again(cell, *claimed[i]);
        }
    }
    const bool returns_signal = ended < claimed.size() && is_lifecycle_signal(claimed.back()->type());
    Envelope *signal = returns_signal ? claim.take_last() : nullptr;
    const std::vector<Envelope *> messages = claim.end(ended, cell.system().clock().mono());
    cell.polled()->end_claim();
    if (signal) {
        LifecycleDriver(cell).return_signal(signal);
    }
    for (size_t i = 0; i < messages.size(); ++i) {
        const Code outcome = i < handled ? Code::OK : excuse(cell, messages[i]->sender(), code);
        if (HandlerObserver *observer = handler_observer_of(cell)) {
            observer->ended(*messages[i], outcome);
        }
        apply_outcome(cell, messages[i], outcome, i < handled ? std::string_view() : text);
    }
}

bool may_lend_turn(Cell &cell) {
    Inbox &inbox = cell.inbox();
    return may_run_direct_messages(cell) && !inbox.has_system_messages() && inbox.set_aside().empty() &&
           !inbox.mailbox().front();
}

}  // namespace motet
