// The part of PolledDispatcher for direct messages: it lends the turn of an actor to its language, and takes the
// messages that need the engine after all.
#include "core/local/actor/ask/ask.h"
#include "core/local/actor/ask/open_asks.h"
#include "core/local/actor/cell.h"
#include "core/local/actor/lifecycle/terminate.h"
#include "core/local/actor/polled/polled_dispatcher.h"
#include "core/local/actor/stash.h"
#include "core/local/actor/system.h"

namespace motet {

// Ends the turn of the engine. Returns false if work has just arrived, so that the actor is scheduled instead.
bool PolledDispatcher::lend(Cell &cell) {
    {
        const std::lock_guard lock(mutex_);
        cell.polled()->direct().clear(DirectState::kMail);
        const bool has_backlog = cell.backlog() && cell.backlog()->waiting() > 0;  // after the flag was cleared
        if (!closed_ && !has_backlog && cell.inbox().mailbox().try_idle()) {
            cell.polled()->set_loan(PolledActor::Loan::lent);
            has_lent_.store(true, std::memory_order_relaxed);
            return true;
        }
    }
    schedule(&cell);
    return false;
}

// Returns whether the turn of a scheduled actor is lent. It then begins when the language has returned it.
bool PolledDispatcher::recall(Cell &cell) {
    const std::lock_guard lock(mutex_);
    if (cell.polled()->loan() == PolledActor::Loan::none) {
        return false;
    }
    cell.polled()->set_loan(PolledActor::Loan::recalled);
    cell.polled()->direct().set(DirectState::kMail);
    return true;
}

bool PolledDispatcher::end_loan(uint64_t actor) {
    std::unique_lock lock(mutex_);
    const Ptr<Cell> cell(lent(actor));
    if (!cell) {
        return false;
    }
    const bool is_recalled = cell->polled()->loan() == PolledActor::Loan::recalled;
    cell->polled()->set_loan(PolledActor::Loan::none);
    lock.unlock();
    if (is_recalled) {
        schedule(cell.get());
    } else if (cell->inbox().mailbox().is_idle()) {
        cell->nudge();
    }
    return true;
}

Code PolledDispatcher::refuse_direct(Cell &cell, Envelope *message, Code cause, std::string_view why) {
    if (is_given_up(cause)) {
        skip_ask(cell, message, cause);
        return cause;
    }
    if (cause == Code::MAILBOX_FULL && cell.polled()->direct().set(DirectState::kFull)) {
        // The actor may have become idle meanwhile, and would then never clear the flag.
        patiently([&] { replies_.add({DeliveryKind::recall, cell.polled()->number()}); });
    }
    return system_->dead_letters().take(message, cause == Code::NO_MEMORY ? Code::MAILBOX_FULL : cause, cell, 0, why);
}

Code PolledDispatcher::fail_direct(uint64_t actor, int64_t handled, Envelope *message, const Status &reason) {
    const TraceContext trace = message->trace();
    const Ref asker = hold(message->sender());
    Ptr<Cell> cell;
    {
        const std::lock_guard lock(mutex_);
        cell = Ptr<Cell>(running(actor));
        if (cell) {
            std::swap(cell->state().cold().failed_message, message);
        }
    }
    if (message) {
        message->destroy();
    }
    if (!cell) {
        return Code::NOT_FOUND;
    }
    (void)if_memory_allows([&] { Ask::fail(asker.get(), trace, reason.code(), reason.message(), cell.get()); });
    cell->deliver_system(patiently([&] {
        return new SystemMessage{
            .kind = SystemKind::fail, .subject = {}, .code = reason.code(), .text = reason.message(), .trace = trace};
    }));
    return complete(actor, handled, Code::OK, {}).status().code();
}

Code PolledDispatcher::stash_direct(Cell &cell, Envelope *message) {
    const std::lock_guard lock(mutex_);
    if (running(cell.polled()->number()) != &cell) {
        message->destroy();
        return Code::NOT_FOUND;
    }
    return cell.stash().push(message);
}

void PolledDispatcher::return_direct(Cell &cell, Envelope *message) {
    std::unique_lock lock(mutex_);
    const bool has_turn = running(cell.polled()->number()) == &cell;
    if (has_turn && cell.inbox().returns_messages()) {
        message->question = message->sender() && message->sender()->is_ask();  // it is counted already
        cell.state().cold().left_direct.push_back(message);
        return;
    }
    lock.unlock();
    // The reason for the end of the actor may be read only while no other thread can write it. That is not certain if
    // the language returns its messages because the dispatcher has closed.
    if (has_turn || cell.stopped()) {
        discard_late_message(cell, message);
    } else {
        system_->dead_letters().take(message, Code::STOPPED, cell);
    }
}

void PolledDispatcher::release_direct(Cell &cell, const ActorRef &ask) {
    const std::lock_guard lock(mutex_);
    if (running(cell.polled()->number()) == &cell) {
        release_ask(cell, ask);
    }
}

Cell *PolledDispatcher::lent(uint64_t actor) const {
    const auto found = cells_.find(actor);
    const PolledActor *polled = found == cells_.end() ? nullptr : (*found)->polled();
    return polled && polled->loan() != PolledActor::Loan::none ? found->get() : nullptr;
}

}  // namespace motet
