#include "core/local/actor/lifecycle/terminate.h"

#include "core/local/actor/actor_timers.h"
#include "core/local/actor/ask/continuations.h"
#include "core/local/actor/flow/forwarding.h"
#include "core/local/actor/lifecycle/handover.h"
#include "core/local/actor/lifecycle/lifecycle_driver.h"
#include "core/local/actor/polled/checkout.h"
#include "core/local/actor/proxy.h"
#include "core/local/actor/remote_family.h"
#include "core/local/actor/stash.h"
#include "core/local/actor/system.h"

namespace motet {

namespace {

// Moves direct messages between the others, into the order in which they were sent.
void merge_direct_messages(EnvelopeList &direct, EnvelopeList &others) {
    EnvelopeList merged;
    while (const Envelope *first = direct.front()) {
        const bool is_next = others.empty() || DirectState::comes_before(first->arrival(), others.front()->arrival());
        merged.push_back((is_next ? direct : others).pop_front());
    }
    while (Envelope *other = others.pop_front()) {
        merged.push_back(other);
    }
    std::swap(merged, others);
}

// Closes the mailbox, and sets aside all messages that the actor has not handled.
void close_mailbox(Cell &cell) {
    Inbox &inbox = cell.inbox();
    if (ColdState *cold = cell.state().cold_if_any()) {
        cold->drop_failed_message();
        if (cold->stash) {
            (void)cold->stash->unstash_all();
        }
    }
    if (Checkout *checkout = open_checkout(cell)) {
        (void)checkout->end(0, checkout->begun_at());
    }
    if (LockedMailbox *locked = cell.locked_mailbox()) {
        (void)inbox.set_aside_all();
        locked->close(inbox.set_aside());
    }
    do {
        (void)inbox.set_aside_all();
    } while (!inbox.mailbox().close());
    if (ColdState *cold = cell.state().cold_if_any()) {
        merge_direct_messages(cold->left_direct, inbox.set_aside());
    }
}

// From now on, a new watcher gets Terminated at once. So the mailbox must be closed and the name free before.
void end_watches(Cell &cell) {
    for (SystemMessage *message = cell.inbox().close_system_messages(); message;) {
        if (message->kind == SystemKind::watch || message->kind == SystemKind::unwatch) {
            cell.watches().update_watchers(*message);
        }
        delete std::exchange(message, message->next);
    }
    Watches *watches = cell.watches().close();
    if (!watches) {
        return;
    }
    for (Watches::Target &target : watches->close()) {
        target.ref->deliver_system(SystemMessage::certain({SystemKind::unwatch, hold(&cell)}));
    }
    const bool is_lost = stand_in_of(cell) && stand_in_of(cell)->has_lost_contact();
    for (Ref &watcher : watches->take_watchers()) {
        watcher->deliver_system(SystemMessage::certain({.kind = SystemKind::terminated,
                                                        .subject = hold(&cell),
                                                        .address_terminated = is_lost,
                                                        .trace = cell.state().cause()}));
    }
}

}  // namespace

void terminate_actor(Cell &cell) {
    LifecycleDriver(cell).terminate();
    if (ColdState *cold = cell.state().cold_if_any()) {
        cold->timers.reset();
        cold->continuations.reset();
        if (cold->routing) {
            cold->routing->close(cell);
        }
        if (cold->forwarding) {
            cold->forwarding->set_next(nullptr);
        }
    }
    close_mailbox(cell);
    cell.report_room();
    if (OutputGate *gate = cell.output_gate()) {
        gate->close();
    }
    return_messages(cell, cell.inbox().set_aside());
    while (Envelope *left = cell.inbox().set_aside().pop_front()) {
        discard_late_message(cell, left);
    }
    cell.system().events().forget(cell);

    Cell *parent = cell.parent();
    bool is_awaited = false;
    const Ptr<Cell> self = parent ? parent->tree().family().remove(cell, is_awaited) : Ptr<Cell>(&cell);
    end_watches(cell);
    if (cell.inbox().is_entity()) {
        parent->deliver_system(SystemMessage::certain(
            {.kind = SystemKind::terminated, .subject = hold(&cell), .trace = cell.state().cause()}));
    }
    if (is_awaited) {
        parent->deliver_system(SystemMessage::certain({SystemKind::child_terminated, hold(&cell)}));
    }
    cell.system().cell_terminated(cell);
    cell.release_props();
}

bool is_ended_entity_of(const Cell &parent, const ActorRef &ref) {
    const Cell *child = Cell::from(const_cast<ActorRef *>(&ref));
    return child && child->inbox().is_entity() && child->parent() == &parent && child->stopped();
}

void abandon_actor(Cell &cell) {
    if (cell.is_proxy()) {
        close_proxy(cell);
    }
    for (const Ptr<Cell> &child : cell.children().all()) {
        abandon_actor(*child);
    }
    if (cell.state().lifecycle().state() != ActorLifecycle::State::terminated) {
        (void)cell.inbox().mailbox().seize();
        cell.inbox().set_returns_messages(false);  // no actor follows it
        terminate_actor(cell);
    }
}

void discard_late_message(Cell &cell, Envelope *message) {
    if (is_owed(message->type()) || is_event(message->type())) {
        message->destroy();
    } else {
        cell.system().dead_letters().take(message, Code::STOPPED, cell, 0, end_reason_of(cell));
    }
}

}  // namespace motet
