#include "core/features/router/shared_mailbox.h"

#include <algorithm>
#include <mutex>
#include <optional>
#include <thread>

#include "core/local/actor/ask/call.h"
#include "core/local/actor/system.h"

namespace motet {

// Gives a routee the next message when it has handled one.
class SharedMailbox::Taker final : public HandlerObserver {
  public:
    Taker(std::shared_ptr<SharedMailbox> mailbox, Cell &routee)
        : mailbox_(std::move(mailbox)), slot_(std::make_shared<RouteeSlot>(routee)) {
        mailbox_->join(slot_);
    }
    ~Taker() override { mailbox_->leave(slot_); }

    void begins(const Envelope &envelope) override {
        if (envelope.type() == types::pre_restart || envelope.type() == types::post_stop) {
            mailbox_->leave(slot_);
        }
    }

    void ended(const Envelope &envelope, Code code) override {
        const bool given = slot_->given.load(std::memory_order_relaxed) == &envelope;
        if (given) {
            slot_->given.store(nullptr, std::memory_order_relaxed);
        }
        const bool begun = envelope.type() == types::pre_start || envelope.type() == types::post_restart;
        if ((given || (begun && is_well(code))) && continues_after(code)) {
            after_await_ = is_stream(envelope.sender());
            if (!slot_->cell->inbox().awaits()) {
                await_ended(Code::OK);
            }
        }
    }

    // A routee that awaits a reply is busy, so the next message is better left to the others.
    void await_ended(Code code) override {
        if (const std::optional<bool> was_stream = std::exchange(after_await_, {});
            was_stream && continues_after(code)) {
            mailbox_->take_next(slot_, *was_stream);
        }
    }

  private:
    static bool is_well(Code code) { return code == Code::OK || is_declined(code); }

    // A failed routee gets the next message when it continues: as a new instance, or at once after "resume".
    bool continues_after(Code code) const {
        return is_well(code) ||
               Supervisor(slot_->cell->props().supervision).decide(code, FailedAt::work).directive == Directive::resume;
    }

    const std::shared_ptr<SharedMailbox> mailbox_;
    const std::shared_ptr<RouteeSlot> slot_;
    std::optional<bool> after_await_;  // set while it is due the next message: whether the last one was a stream
};

Ptr<const Props> SharedMailbox::for_routees(const Props &props) {
    Ptr<Props> taking = props.copy();
    taking->make_handler_observer = [mailbox = shared_from_this()](Cell &routee) {
        return std::make_unique<Taker>(mailbox, routee);
    };
    return taking;
}

// An instance joins in its first turn, which can come after the pool has removed its routee. A message would then wait
// behind the poison pill of that routee.
void SharedMailbox::join(const std::shared_ptr<RouteeSlot> &slot) {
    std::lock_guard lock(lock_);
    slot->left = std::ranges::count(removed_, slot->cell, &Ptr<Cell>::get) > 0;
    slots_.push_back(slot);
}

void SharedMailbox::leave(const std::shared_ptr<RouteeSlot> &slot) {
    std::lock_guard lock(lock_);
    slot->left = true;
    std::erase(slots_, slot);
    std::erase(free_, slot);
}

void SharedMailbox::leave(Cell &routee) {
    std::vector<std::shared_ptr<RouteeSlot>> left;
    std::vector<Ptr<Cell>> before;  // freed after the lock is released
    {
        std::lock_guard lock(lock_);
        removed_.emplace_back(&routee);
        before = std::exchange(removed_, {});
        std::ranges::remove_copy_if(before, std::back_inserter(removed_), &Cell::stopped);
        for (const std::shared_ptr<RouteeSlot> &slot : slots_) {
            if (slot->cell == &routee) {
                slot->left = true;
                left.push_back(slot);
            }
        }
        std::erase_if(free_, [](const std::shared_ptr<RouteeSlot> &slot) { return slot->left; });
    }
    for (const std::shared_ptr<RouteeSlot> &slot : left) {
        while (slot->in_flight.load(std::memory_order_acquire) != 0) {
            std::this_thread::yield();
        }
    }
}

Code SharedMailbox::put(Envelope *envelope, Cell &router) {
    std::shared_ptr<RouteeSlot> slot;
    Ptr<Cell> routee;
    LockedMailbox::Pushed pushed;
    int64_t waiting = 0;
    DeadLetters &dead_letters = router.system().dead_letters();
    const bool must_fit = is_accepted(*envelope);
    if (Room room{envelope->payload().size()}; must_fit && check_room(room, router) != Code::OK) {
        router.system().backpressure().note_full(router, room);
    } else if (!must_fit && router.system().mailboxes().crowded(*envelope, queue_) &&
               !router.tree().is_system_actor()) {
        return dead_letters.take(envelope, Code::MAILBOX_FULL, router);
    }
    {
        std::lock_guard lock(lock_);
        if (!free_.empty()) {
            slot = std::move(free_.back());  // the routee that became idle last
            free_.pop_back();
            slot->in_flight.fetch_add(1, std::memory_order_relaxed);
            routee = Ptr<Cell>(slot->cell);  // it exists, because its instance has not left
        } else {
            pushed = queue_.push(envelope, must_fit);
            waiting = queue_.waiting();
        }
    }
    if (slot) {
        return give(envelope, slot, std::move(routee));
    }
    if (waiting % TopActors::kBacklog == 0) {
        router.system().monitor().top_actors().note_backlog(router);
    }
    while (Envelope *dropped = pushed.dropped.pop_front()) {
        dead_letters.take(dropped, Code::MAILBOX_FULL, router);
    }
    return pushed.code == Code::OK ? Code::OK : dead_letters.take(envelope, pushed.code, router);
}

Code SharedMailbox::check_room(Room &room, Cell &router) const {
    const int64_t waiting = queue_.waiting();
    if (const int64_t capacity = queue_.settings().capacity; capacity > waiting) {
        room.free = std::min(room.free, static_cast<size_t>(capacity - waiting));
    }
    const bool is_crowded =
        router.system().mailboxes().is_filled(1) && (room.size >= kHeavy || waiting >= Mailboxes::kFew);
    return is_crowded || !queue_.is_writable(room.size) ? Code::MAILBOX_FULL : Code::OK;
}

bool SharedMailbox::is_empty_or_notify() {
    const std::lock_guard lock(lock_);
    notifies_ = queue_.waiting() > 0;
    return !notifies_;
}

// A routee that produces a new stream lets the other idle ones go first.
void SharedMailbox::take_next(const std::shared_ptr<RouteeSlot> &slot, bool has_new_stream) {
    Envelope *next = nullptr;
    Ptr<Cell> routee;
    {
        std::lock_guard lock(lock_);
        if (slot->left) {
            return;
        }
        next = queue_.pop();
        if (next) {
            slot->in_flight.fetch_add(1, std::memory_order_relaxed);
        } else {
            free_.insert(has_new_stream ? free_.begin() : free_.end(), slot);
            if (!notifies_) [[likely]] {
                return;
            }
            notifies_ = false;
        }
        routee = Ptr<Cell>(slot->cell);
    }
    if (next) {
        routee->parent()->report_room();
        give(next, slot, std::move(routee));
    } else {
        routee->parent()->deliver_unbounded(Envelope::certain(types::check, {}, nullptr, {}));
    }
}

Code SharedMailbox::give(Envelope *envelope, const std::shared_ptr<RouteeSlot> &slot, Ptr<Cell> routee) {
    slot->given.store(envelope, std::memory_order_relaxed);
    envelope->accepted = true;
    const Code code = routee->deliver(envelope);
    slot->in_flight.fetch_sub(1, std::memory_order_release);
    if (code != Code::OK) {  // it has stopped, or its own mailbox has no room for an ask
        std::lock_guard lock(lock_);
        slot->given.store(nullptr, std::memory_order_relaxed);
        if (!slot->left) {
            free_.push_back(slot);
        }
    }
    return code;
}

void SharedMailbox::close(Cell &router) {
    std::vector<Ptr<Cell>> removed;  // they hold their parent, and so this object. Freed after the lock is released
    {
        const std::lock_guard lock(lock_);
        removed.swap(removed_);
    }
    EnvelopeList left;
    queue_.close(left);
    while (Envelope *envelope = left.pop_front()) {
        router.system().dead_letters().take(envelope, Code::STOPPED, router);
    }
}

}  // namespace motet
