#include "core/local/actor/mailbox/mailbox_load.h"

#include "core/local/actor/system.h"

namespace motet {

bool MailboxLoad::is_writable(size_t size) const {
    const Mailboxes &limits = cell_.system().mailboxes();
    if (limits.is_filled(1) && (size >= kHeavy || (has_many() && !cell_.tree().is_system_actor()))) {
        return false;
    }
    if (cell_.polled() && cell_.polled()->direct().has(DirectState::kFull)) {
        return false;
    }
    if (locked_) {
        return locked_->is_writable(size);
    }
    return !cell_.inbox().mailbox().full() && (is_exempt(size) || cell_.inbox().bytes() < limits.size());
}

size_t MailboxLoad::free() const {
    const int64_t capacity = locked_ ? locked_->settings().capacity : cell_.inbox().mailbox().bound();
    return capacity == 0 ? SIZE_MAX : static_cast<size_t>(std::max<int64_t>(capacity - waiting(), 0));
}

bool MailboxLoad::is_filled(int part) const {
    const Mailboxes &limits = cell_.system().mailboxes();
    const int64_t bytes = locked_ ? locked_->bytes() : cell_.inbox().bytes();
    const int64_t size = locked_ ? locked_->settings().size : limits.size();
    return bytes >= size / part || limits.is_filled(part);
}

// System actors are exempt: a node must not look dead because its users send a lot.
bool MailboxLoad::is_crowded(const Envelope &message) const {
    return cell_.system().mailboxes().crowded(message, *this) && !cell_.tree().is_system_actor();
}

int64_t MailboxLoad::byte_limit(const Envelope &message) const {
    if (is_exempt(message.payload().size())) {
        return INT64_MAX;
    }
    return is_crowded(message) ? INT64_MIN : cell_.system().mailboxes().size();
}

bool MailboxLoad::has_many() const {
    return waiting() >= Mailboxes::kFew || (cell_.polled() && cell_.polled()->direct().has_blocks());
}

bool MailboxLoad::is_exempt(size_t size) const {
    return !cell_.inbox().weighs(size) || passes_heavy_messages(size, waiting(), cell_.system().mailboxes().size()) ||
           (size < kHeavy && cell_.tree().is_system_actor());
}

}  // namespace motet
