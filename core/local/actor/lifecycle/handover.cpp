#include "core/local/actor/lifecycle/handover.h"

#include "core/local/actor/ask/ask.h"
#include "core/local/actor/entity_ref.h"
#include "core/local/actor/lifecycle/catch_up.h"
#include "core/local/actor/lifecycle/grace_period.h"
#include "core/local/actor/lifecycle/terminate.h"
#include "core/local/actor/next_message.h"
#include "core/local/actor/polled/polled_actor.h"
#include "core/local/actor/polled/polled_dispatcher.h"
#include "core/local/actor/stash.h"
#include "core/local/actor/system.h"

namespace motet {

void hand_over(Cell &cell, StopAfter what) {
    cell.inbox().set_returns_messages(true);
    if (what == StopAfter::handler) {
        cell.deliver_system(SystemMessage::certain({SystemKind::stop, {}}));
    } else if (what == StopAfter::open_calls && !entities_below(cell)) {
        cell.inbox().set_skips_messages();
        cell.deliver_system(SystemMessage::certain({SystemKind::hand_over, {}}));
    } else {
        const TypeId pill = what == StopAfter::messages ? types::poison_pill : types::stop_after_calls;
        cell.deliver_unbounded(Envelope::certain(pill, {}, nullptr, {}));
    }
}

static void deliver_later(Cell &cell, Nanos delay, SystemKind kind) {
    struct Later : RefCounted {
        Ptr<Cell> actor;
        SystemKind kind{};
        Timer timer;
    };
    const auto deliver = [](RefCounted &object, int64_t, uint64_t) {
        auto &due = static_cast<Later &>(object);
        due.actor->deliver_system(SystemMessage::certain({due.kind, {}}));
    };
    const auto later = make_counted<Later>();
    later->actor = Ptr<Cell>(&cell);
    later->kind = kind;
    cell.system().timers().schedule(later->timer, delay, {deliver, later});
}

void return_messages_soon(Cell &cell) {
    if (entities_below(cell)) {
        deliver_later(cell, kSecond, SystemKind::hand_over);
    }
}

void interrupt(Cell &cell) {
    cell.inbox().set_returns_messages(true);
    deliver_later(cell, kTimeToCleanUp, SystemKind::stop);
    cell.system().extensions().get<GracePeriod>().await_actor(cell, 0, [] {});  // it cancels the streams
    if (PolledActor *polled = cell.polled()) {
        polled->dispatcher().cancel(cell);
    }
}

// The parent may be forwarding a message at this moment, which a closed mailbox would refuse. So the actor sends it an
// empty return, and terminates only when the parent has taken that. Each later turn of the parent sees the flag.
void hand_over_itself(Cell &cell) {
    const FailedAt failed_at = cell.state().lifecycle().failed_at();
    if (!cell.entity_group() || cell.inbox().returns_messages() || failed_at == FailedAt::start ||
        failed_at == FailedAt::restart || cell.system().guardians().closing()) {
        return;
    }
    cell.state().cold().ending.awaits_parent.store(true);
    cell.inbox().set_returns_messages(true);
    cell.parent()->deliver_system(SystemMessage::certain({SystemKind::returned, hold(&cell)}));
}

// The actor keeps running while its children catch up, and may pass them more messages. So each ChildrenCaughtUp begins
// one more round, and the actor stops only after a round in which it has passed on nothing. An ordinary pill does not
// clear the flag, because the children have not caught up yet when it arrives.
bool let_children_catch_up(Cell &cell, bool have_caught_up) {
    ColdState *cold = cell.state().cold_if_any();
    if (!cold || !cell.inbox().returns_messages() || !cold->ending.has_addressed_children) {
        return false;
    }
    cold->ending.has_addressed_children = !have_caught_up;
    const auto caught_up = [self = Ptr<Cell>(&cell)] {
        self->deliver_unbounded(Envelope::certain(types::children_caught_up, {}, nullptr, {}));
    };
    CatchUp::begin(cell.system(), Ptr<Cell>(&cell), CatchUp::Blocked::awaited, caught_up);
    return true;
}

// A message for an entity passes its proxies without a hop, and cannot come in another way.
static bool has_come_from_parent(const Cell &cell, const Envelope &message) {
    if (const EntityGroup *group = cell.entity_group()) {
        return cell.tree().name().is(addressed_key(message, group->name()));
    }
    const EntityGroup *below = entities_below(cell);
    return (below && !addressed_key(message, below->name()).empty()) || is_among_hops(*cell.parent(), message);
}

// Other messages, such as those of its children and timers, have no meaning for the next actor, so this one handles
// them.
void skip_to_stop(Cell &cell) {
    Inbox &inbox = cell.inbox();
    (void)inbox.set_aside_all();
    if (entities_below(cell)) {  // see return_messages_soon()
        (void)cell.stash().unstash_all();
        EnvelopeList waiting = take_waiting_messages(cell, [](const Envelope &each) { return !is_owed(each.type()); });
        return_messages(cell, waiting);
        inbox.set_returns_only_asks();
        return cell.parent()->deliver_unbounded(Envelope::certain(types::check, {}, nullptr, {}));
    }
    EnvelopeList skipped = take_waiting_messages(cell, [&cell](const Envelope &message) {
        return !is_signal(message.type()) && !is_poison(message.type()) && has_come_from_parent(cell, message);
    });
    while (Envelope *message = skipped.pop_front()) {
        cell.stash().keep(message);
    }
    if (!std::exchange(cell.state().cold().ending.has_skipped, true)) {
        cell.deliver_unbounded(Envelope::certain(types::stop_after_calls, {}, nullptr, {}));
    }
}

void skip_again(Cell &cell) {
    if (cell.inbox().skips_messages()) {
        cell.deliver_system(SystemMessage::certain({SystemKind::hand_over, {}}));
    }
}

void return_messages(Cell &cell, EnvelopeList &unhandled) {
    if (!cell.inbox().returns_messages() || unhandled.empty()) {
        return;
    }
    auto messages = std::make_unique<ReturnedMessages>();
    while (Envelope *left = unhandled.pop_front()) {
        if (is_poison(left->type())) {
            left->destroy();  // the actor has ended without it
        } else if (is_signal(left->type()) || !has_come_from_parent(cell, *left) ||
                   (cell.inbox().returns_only_asks() && !Ask::from(left->sender()))) {
            discard_late_message(cell, left);
        } else {
            left->clear_arrival();  // the next instance has numbers of its own
            messages->list.push_back(left);
        }
    }
    if (!messages->list.empty()) {
        cell.state().cold().ending.returned = std::ssize(messages->list);
        auto *returned = SystemMessage::certain({SystemKind::returned, hold(&cell)});
        returned->messages = std::move(messages);
        cell.parent()->deliver_system(returned);
    }
}

void take_returned_messages(Cell &parent, SystemMessage &returned) {
    if (!returned.messages) {
        auto &child = static_cast<Cell &>(*returned.subject);
        child.state().cold_if_any()->ending.awaits_parent.store(false);
        return child.wake();
    }
    // By its hop, a proxy knows that a message is older than those that it has never passed on.
    for (Envelope *message : returned.messages->list) {
        if (!entities_below(parent) && !is_among_hops(parent, *message)) {
            message->pass(parent.hop());
        }
    }
    parent.stash().push_front(returned.messages->list);
}

}  // namespace motet
