#include "core/local/actor/lifecycle/catch_up.h"

#include <algorithm>

#include "core/local/actor/mailbox/mailbox_load.h"
#include "core/local/actor/next_message.h"
#include "core/local/actor/remote_family.h"
#include "core/local/actor/system.h"

namespace motet {

Ptr<CatchUp> CatchUp::begin(System &system, Ptr<Cell> root, Blocked blocked, std::function<void()> done,
                            const CatchUp *earlier) {
    Rounds rounds;
    if (earlier) {
        const std::lock_guard lock(earlier->mutex_);
        rounds = Rounds(earlier->restless_);
    }
    auto all = Ptr<CatchUp>::adopt(new CatchUp(system, std::move(root), blocked, std::move(done), std::move(rounds)));
    all->next_round();
    return all;
}

// An actor leaves behind_ while its mark or the notice of its end still holds it.
bool CatchUp::awaits_other_node() const {
    const std::lock_guard lock(mutex_);
    return std::ranges::any_of(
        behind_, [](const ActorRef *actor) { return stand_in_of(*static_cast<const Cell *>(actor)) != nullptr; });
}

// An actor has reached its mark.
Code CatchUp::deliver(Envelope *envelope) {
    const Ref actor = envelope->type() == types::catch_up_mark ? hold(envelope->sender()) : nullptr;
    envelope->destroy();
    if (!actor) {
        return Code::STOPPED;
    }
    actor->deliver_system(SystemMessage::certain({SystemKind::unwatch, hold(this)}));
    stop_waiting_for(actor.get());
    return Code::OK;
}

std::string CatchUp::path() const { return system_.address().text() + "/system/catch-up"; }

// Returns the number of messages that wait for the actor or one of its siblings.
static int64_t shared_waiting(const Cell &cell) {
    const Routing *routing = cell.parent() ? cell.parent()->routing() : nullptr;
    return routing ? routing->waiting() : 0;
}

// all: receives the idle actors too, in the first round; nullptr in the later ones.
static void add_busy(const Ptr<Cell> &cell, CatchUp::Blocked blocked, Rounds::Actors *all,
                     std::vector<Ptr<Cell>> &busy) {
    if (blocked == CatchUp::Blocked::avoided && cell->is_proxy()) {
        return;
    }
    for (const Ptr<Cell> &child : cell->children().all()) {
        add_busy(child, blocked, all, busy);
    }
    if (all) {
        all->push_back(cell->incarnation());
    }
    // An idle actor has handled all messages that it may handle, unless it may have got direct ones since the last
    // round.
    const bool was_open = cell->polled() && cell->polled()->direct().clear(DirectState::kOpen) &&
                          (blocked == CatchUp::Blocked::awaited || cell->allows_handlers());
    const MailboxLoad load(*cell);
    const bool opens_soon = cell->input_gate() && cell->input_gate()->opens_soon();
    const bool is_awaited = (blocked == CatchUp::Blocked::awaited || opens_soon) && load.waiting() > 0;
    // The work of a child on another node cannot be seen from here.
    const bool is_unknown = stand_in_of(*cell) && (stand_in_of(*cell)->take_traffic() || all);
    if ((was_open || is_unknown || !load.is_idle() || is_awaited) && !cell->stopped() && !cell->inbox().pauses()) {
        busy.push_back(cell);
    }
}

// Returns the actors of the next round; none if there is to be none.
std::vector<Ptr<Cell>> CatchUp::choose_actors() {
    std::vector<Ptr<Cell>> busy;
    Rounds::Actors all;
    if (root_ && !system_.guardians().closing()) {
        add_busy(root_, blocked_, rounds_.is_first() ? &all : nullptr, busy);
    }
    if (busy.empty()) {
        return busy;
    }
    if (rounds_.is_first()) {
        rounds_.set_known(std::move(all));
    }
    Rounds::Actors numbers;
    int64_t shared = 0;
    for (const Ptr<Cell> &cell : busy) {
        numbers.push_back(cell->incarnation());
        shared = std::max(shared, shared_waiting(*cell));
    }
    if (!rounds_.admit(system_.clock().mono(), std::move(numbers), shared)) {
        busy.clear();
    }
    return busy;
}

void CatchUp::next_round() {
    const std::vector<Ptr<Cell>> busy = choose_actors();
    if (busy.empty()) {
        root_ = nullptr;
        {
            const std::lock_guard lock(mutex_);
            restless_ = std::exchange(rounds_, Rounds()).restless();
        }
        std::exchange(done_, nullptr)();
        return;
    }
    {
        const std::lock_guard lock(mutex_);
        for (const Ptr<Cell> &cell : busy) {
            behind_.insert(cell.get());
        }
    }
    for (const Ptr<Cell> &cell : busy) {
        cell->deliver_system(SystemMessage::certain({SystemKind::watch, hold(this)}));  // it may stop before the mark
        cell->deliver_unbounded(Envelope::certain(types::catch_up_mark, {}, this, {}));
        if (cell->inbox().pauses()) {  // it has begun to pause since it was found busy, and may have missed the mark
            cell->deliver_system(SystemMessage::certain({SystemKind::return_marks, {}}));
        }
    }
}

// An actor has stopped.
void CatchUp::deliver_system(SystemMessage *message) {
    const Ref actor = std::move(message->subject);
    delete message;
    stop_waiting_for(actor.get());
}

void CatchUp::stop_waiting_for(const ActorRef *actor) {
    {
        const std::lock_guard lock(mutex_);
        if (behind_.erase(actor) == 0 || !behind_.empty()) {
            return;
        }
    }
    next_round();
}

// Unlike an echo, this answer must not be lost, because nothing asks again.
void return_mark(Cell &cell, const Envelope &mark) {
    if (mark.sender()) {
        hold(mark.sender())->deliver(Envelope::certain(types::catch_up_mark, {}, &cell, {}));
    }
}

void return_marks(Cell &cell) {
    if (!cell.inbox().pauses()) {
        return;
    }
    (void)cell.inbox().set_aside_all();
    EnvelopeList marks =
        take_waiting_messages(cell, [](const Envelope &each) { return each.type() == types::catch_up_mark; });
    while (Envelope *mark = marks.pop_front()) {
        return_mark(cell, *mark);
        mark->destroy();
    }
}

}  // namespace motet
