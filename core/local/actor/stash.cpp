#include "core/local/actor/stash.h"

#include "core/local/actor/ask/ask.h"
#include "core/local/actor/ask/open_asks.h"
#include "core/local/actor/cell.h"
#include "core/local/actor/lifecycle/lifecycle_driver.h"
#include "core/local/actor/mailbox/mailbox_load.h"
#include "core/local/actor/polled/checkout.h"
#include "core/local/actor/system.h"

namespace motet {

Stash::~Stash() {
    forget_refused();
    while (Envelope *message = messages_.pop_front()) {
        owner_.inbox().unweigh(*message);
        message->destroy();
    }
    if (std::exchange(size_, 0) > 0) {
        report();
    }
}

// Returns the limit for Inbox::weigh(). A few small messages are always accepted.
static int64_t stash_limit(Cell &owner, const Envelope &message, int64_t stashed) {
    if (message.heavy()) {
        return MailboxLoad(owner).byte_limit(message);
    }
    const Mailboxes &limits = owner.system().mailboxes();
    const bool is_exempt = stashed < Mailboxes::kFew || owner.tree().is_system_actor();
    return is_exempt ? INT64_MAX : limits.is_filled(1) ? INT64_MIN : limits.size();
}

// The backlogs of an actor that forwards do not count for its mailbox, or that of one entity would hold up the others.
bool Stash::has_room_for(Envelope &message) {
    if (owner_.forwarding()) {
        message.weighed = false;
        return is_tell(message) ||
               !(backlog_.is_full() || (size_ >= Mailboxes::kFew && owner_.system().mailboxes().is_filled(1)));
    }
    return size_ < stash_capacity_of(owner_) && owner_.inbox().weigh(message, stash_limit(owner_, message, size_));
}

void Stash::count(const Envelope &message, int sign) {
    size_ += sign;
    bytes_ += sign * std::ssize(message.payload());
}

void Stash::report() { owner_.forwarding() ? backlog_.set(owner_, size_, bytes_) : owner_.report_room(); }

Code Stash::push(Envelope *message) {
    if (!message) {
        return Code::NO_MEMORY;
    }
    if (is_lifecycle_signal(message->type()) || (owner_.output_gate() && owner_.output_gate()->owns_message())) {
        message->destroy();
        return Code::INVALID_STATE;
    }
    if (message->type() == types::terminated && message->sender()) {
        owner_.watches().get().restore(*message->sender());
        keep(message);
        return Code::OK;
    }
    if (!has_room_for(*message)) {
        forget_refused();
        refused_ = message;
        return Code::MAILBOX_FULL;
    }
    hold_ask(*message);
    note_place(owner_, message->sender(), CallPlace::Stage::stashed);
    messages_.push_back(message);
    count(*message, 1);
    report();
    return Code::OK;
}

void Stash::forget_refused() {
    if (Envelope *refused = std::exchange(refused_, nullptr)) {
        refused->destroy();
    }
}

void Stash::keep(Envelope *message) {
    message->counted = false;
    message->weighed = false;
    messages_.push_back(message);
    count(*message, 1);
}

void Stash::push_front(std::vector<Envelope *> &messages) {
    for (; !messages.empty(); messages.pop_back()) {
        messages.back()->counted = false;  // another inbox may have counted it
        messages.back()->weighed = false;
        messages_.push_front(messages.back());
        count(*messages.back(), 1);
    }
    report();
}

Envelope *Stash::pop() {
    Envelope *oldest = messages_.pop_front();
    if (oldest) {
        count(*oldest, -1);
        owner_.inbox().unweigh(*oldest);
        oldest->weighed = false;
        report();
    }
    return oldest;
}

std::vector<Envelope *> Stash::pop_all() {
    std::vector<Envelope *> all;
    while (Envelope *message = pop()) {
        all.push_back(message);
    }
    return all;
}

EnvelopeList Stash::pop_if(const std::function<bool(const Envelope &)> &is_wanted) {
    EnvelopeList found;
    EnvelopeList taken;
    messages_.move_if(is_wanted, found);
    while (Envelope *each = found.pop_front()) {
        count(*each, -1);
        owner_.inbox().unweigh(*each);
        each->weighed = false;
        taken.push_back(each);
    }
    report();
    return taken;
}

int64_t Stash::unstash_all() {
    if (Checkout *checkout = open_checkout(owner_)) {
        checkout->keep_unstashed(messages_);
    } else {
        owner_.inbox().push_front(messages_);
    }
    forget_refused();
    const int64_t unstashed = std::exchange(size_, 0);
    bytes_ = 0;
    report();
    return unstashed;
}

bool is_stash_overflow(Cell &cell, Code code) {
    const ColdState *cold = cell.state().cold_if_any();
    if (!cold || !cold->stash || !cold->stash->refused()) {
        return false;
    }
    if (code != Code::MAILBOX_FULL || cell.output_gate()) {
        cold->stash->forget_refused();
    }
    return cold->stash->refused() != nullptr;
}

// The handler has begun, so its caller must not get MAILBOX_FULL, which is retriable.
void drop_overflow(Cell &cell, const Envelope &message) {
    const std::string why =
        "the stash is full, with " + std::to_string(cell.stash().size()) + " messages; see the property stash-capacity";
    Ask::fail(message, Code::FAILED, cell.public_path() + ": " + why, &cell);
    const Envelope *refused = cell.stash().refused();
    const bool is_original = !refused || refused->type() == message.type();  // only that one has its hops
    Envelope *lost = (is_original ? message : *refused).certain_copy();
    cell.stash().forget_refused();
    cell.system().dead_letters().take(lost, Code::MAILBOX_FULL, cell, 0, why);
}

}  // namespace motet
