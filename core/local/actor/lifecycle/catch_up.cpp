#include "core/local/actor/lifecycle/catch_up.h"

#include <algorithm>

#include "core/local/actor/mailbox/mailbox_load.h"
#include "core/local/actor/next_message.h"
#include "core/local/actor/remote_family.h"
#include "core/local/actor/system.h"

namespace motet {

void CatchUp::begin(System &system, Ptr<Cell> root, Blocked blocked, std::function<void()> done) {
    begin(system, root ? std::vector{std::move(root)} : std::vector<Ptr<Cell>>(), blocked, std::move(done));
}

void CatchUp::begin(System &system, std::vector<Ptr<Cell>> roots, Blocked blocked, std::function<void()> done) {
    std::unordered_set<const Cell *> known;
    std::erase_if(roots, [&known](const Ptr<Cell> &root) { return !known.insert(root.get()).second; });
    std::erase_if(roots, [&known](const Ptr<Cell> &root) {
        const Cell *above = root->parent();
        while (above && !known.contains(above)) {
            above = above->parent();
        }
        return above != nullptr;
    });
    const auto all = Ptr<CatchUp>::adopt(new CatchUp(system, std::move(roots), blocked, std::move(done)));
    all->next_round();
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

static void add_busy(const Ptr<Cell> &cell, CatchUp::Blocked blocked, bool is_first_round,
                     std::vector<Ptr<Cell>> &busy) {
    if (blocked == CatchUp::Blocked::avoided && cell->is_proxy()) {
        return;
    }
    for (const Ptr<Cell> &child : cell->children().all()) {
        add_busy(child, blocked, is_first_round, busy);
    }
    // An idle actor has handled all messages that it may handle, unless it may have got direct ones since the last
    // round.
    const bool was_open = cell->polled() && cell->polled()->direct().clear(DirectState::kOpen) &&
                          (blocked == CatchUp::Blocked::awaited || cell->allows_handlers());
    const MailboxLoad load(*cell);
    const bool opens_soon = cell->input_gate() && cell->input_gate()->opens_soon();
    const bool is_awaited = (blocked == CatchUp::Blocked::awaited || opens_soon) && load.waiting() > 0;
    // The work of a child on another node cannot be seen from here.
    const bool is_unknown = stand_in_of(*cell) && (stand_in_of(*cell)->take_traffic() || is_first_round);
    if ((was_open || is_unknown || !load.is_idle() || is_awaited) && !cell->stopped() && !cell->inbox().pauses()) {
        busy.push_back(cell);
    }
}

std::vector<Ptr<Cell>> CatchUp::busy_actors() const {
    std::vector<Ptr<Cell>> busy;
    if (!system_.guardians().closing() && round_ < kRounds) {
        for (const Ptr<Cell> &root : roots_) {
            add_busy(root, blocked_, round_ == 0, busy);
        }
    }
    return busy;
}

void CatchUp::next_round() {
    const std::vector<Ptr<Cell>> busy = busy_actors();
    if (busy.empty()) {
        roots_.clear();
        std::exchange(done_, nullptr)();
        return;
    }
    // A mark is not behind the messages of a shared mailbox. So rounds do not count while those become fewer.
    int64_t shared = 0;
    for (const Ptr<Cell> &cell : busy) {
        shared = std::max(shared, shared_waiting(*cell));
    }
    round_ = shared > 0 && shared < least_shared_ ? 1 : round_ + 1;
    least_shared_ = shared > 0 ? std::min(least_shared_, shared) : least_shared_;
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
