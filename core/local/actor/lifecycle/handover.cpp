#include "core/local/actor/lifecycle/handover.h"

#include "core/local/actor/entity_ref.h"
#include "core/local/actor/lifecycle/catch_up.h"
#include "core/local/actor/lifecycle/grace_period.h"
#include "core/local/actor/lifecycle/terminate.h"
#include "core/local/actor/stash.h"
#include "core/local/actor/system.h"

namespace motet {

// A durable actor takes its pill only after its stream, so the grace period must also run outside of the actor. That of
// a parent covers all its entities.
void hand_over(Cell &cell, StopAfter what) {
    cell.inbox().set_returns_messages(true);
    if (System &system = cell.system(); what == StopAfter::calls && !cell.entity_group()) {
        system.extensions().get<GracePeriod>().await_actor(cell, system.config().duration("actor.grace-period"), [] {});
    }
    if (what == StopAfter::handler) {
        cell.deliver_system(SystemMessage::certain({SystemKind::stop, {}}));
    } else {
        const TypeId pill = what == StopAfter::calls ? types::stop_after_calls : types::poison_pill;
        cell.deliver_unbounded(Envelope::certain(pill, {}, nullptr, {}));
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

void return_messages(Cell &cell) {
    if (!cell.inbox().returns_messages() || cell.inbox().set_aside().empty()) {
        return;
    }
    auto messages = std::make_unique<ReturnedMessages>();
    while (Envelope *left = cell.inbox().set_aside().pop_front()) {
        if (is_poison(left->type())) {
            left->destroy();  // the actor has ended without it
        } else if (is_signal(left->type()) || !has_come_from_parent(cell, *left)) {
            discard_late_message(cell, left);
        } else {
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
