#include "core/local/actor/flow/forwarding.h"

#include <mutex>

#include "core/local/actor/cell.h"
#include "core/local/actor/entity_ref.h"
#include "core/local/actor/flow/admission.h"
#include "core/local/actor/system.h"

namespace motet {

void Forwarding::Backlog::set(Cell &owner, int64_t messages, int64_t bytes) {
    Forwarding &all = *owner.forwarding();
    const Mailboxes &limits = owner.system().mailboxes();
    all.waiting_.fetch_add(messages - std::exchange(messages_, messages), std::memory_order_relaxed);
    const bool is_full = messages > 0 && (messages >= stash_capacity_of(owner) || bytes >= limits.size());
    if (std::exchange(is_full_, is_full) != is_full) {
        {
            const std::lock_guard lock(all.lock_);
            is_full ? void(all.full_.insert(entity_)) : void(all.full_.erase(all.full_.find(entity_)));
        }
        owner.report_room();
    }
    if (is_full || (messages >= Mailboxes::kFew && limits.is_filled(1))) {
        owner.system().backpressure().note_full(owner, {.entity = entity_});
    }
}

void Forwarding::set_next(ActorRef *next) {
    if (std::exchange(last_set_, next) != next) {
        Ref former(next);  // freed after the lock is released
        {
            const std::lock_guard lock(lock_);
            std::swap(next_, former);
        }
        owner_.report_room();
    }
}

Code Forwarding::check_room(Room &room) {
    Ref next;
    {
        const std::lock_guard lock(lock_);
        if (full_.contains(std::string_view()) || full_.contains(room.entity)) {
            return Code::MAILBOX_FULL;
        }
        next = next_;
    }
    if (waiting_.load(std::memory_order_relaxed) >= Mailboxes::kFew && owner_.system().mailboxes().is_filled(1)) {
        return Code::MAILBOX_FULL;
    }
    if (entities_below(owner_) && !room.entity.empty()) {
        next = owner_.children().find(room.entity.substr(room.entity.find('/') + 1));
    } else if (entities_below(owner_) && room.type == types::broadcast) {
        const std::vector<Ptr<Cell>> all = owner_.children().all();
        room.needs_payload = true;
        return check_all(room, all.size(), [&all](size_t index) -> ActorRef & { return *all[index]; });
    }
    const Code code = next ? passed_back(next->check_room(room)) : Code::OK;
    return is_lack_of_room(code) ? Code::MAILBOX_FULL : code;  // wherever the receiver runs
}

}  // namespace motet
