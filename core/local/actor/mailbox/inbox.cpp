#include "core/local/actor/mailbox/inbox.h"

#include <utility>

namespace motet {

static SystemMessage *const kSystemClosed = reinterpret_cast<SystemMessage *>(1);

static SystemMessage *oldest_first(SystemMessage *newest) {
    SystemMessage *oldest = nullptr;
    while (newest) {
        SystemMessage *older = newest->next;
        newest->next = oldest;
        oldest = newest;
        newest = older;
    }
    return oldest;
}

bool Inbox::push_system(SystemMessage *message) {
    SystemMessage *newest = system_messages_.load();
    do {
        if (newest == kSystemClosed) {
            return false;
        }
        message->next = newest;
    } while (!system_messages_.compare_exchange_weak(newest, message));
    return true;
}

SystemMessage *Inbox::take_system_messages() {
    return system_messages_.load() ? oldest_first(system_messages_.exchange(nullptr)) : nullptr;
}

SystemMessage *Inbox::close_system_messages() { return oldest_first(system_messages_.exchange(kSystemClosed)); }

bool Inbox::weigh(Envelope &envelope, int64_t limit) {
    const uint32_t weight = weight_of(envelope);
    envelope.weighed = bytes_of(weight_.fetch_add(weight, std::memory_order_relaxed)) < limit;
    if (!envelope.weighed) {
        weight_.fetch_sub(weight, std::memory_order_relaxed);
    }
    return envelope.weighed;
}

void Inbox::count_returned(const Envelope &envelope) {
    mailbox_.count_returned(envelope);
    if (envelope.weighed) {
        weight_.fetch_add(weight_of(envelope), std::memory_order_relaxed);
    }
}

// Returns nullptr for the wake-up.
Envelope *Inbox::remove(QueueNode &front) {
    mailbox_.remove(front);
    if (&front == &wakeup_) {
        has_wakeup_.exchange(false);  // an exchange, to see what the threads wrote whose wake-up was left out
    }
    return as_envelope(&front);
}

Inbox::Popped Inbox::pop() {
    Envelope *envelope = set_aside_.pop_front();
    if (!envelope) {
        QueueNode *front = mailbox_.front();
        envelope = front ? remove(*front) : nullptr;
        if (!envelope) {
            return {.again = front != nullptr};
        }
    }
    count_taken(*envelope);
    return {envelope};
}

bool Inbox::move_mailbox() {
    bool again = false;
    while (QueueNode *front = mailbox_.front()) {
        if (Envelope *envelope = remove(*front)) {
            mailbox_.count_waiting(*envelope);
            set_aside_.push_back(envelope);
        } else {
            again = true;
        }
    }
    return again;
}

void Inbox::push_front(EnvelopeList &envelopes) {
    if (envelopes.empty()) {
        return;
    }
    while (Envelope *envelope = set_aside_.pop_front()) {
        envelopes.push_back(envelope);
    }
    std::swap(set_aside_, envelopes);
}

void Inbox::clear() {
    (void)set_aside_all();
    while (Envelope *left = set_aside_.pop_front()) {
        left->destroy();
    }
    if (system_messages_.load() != kSystemClosed) {
        for (SystemMessage *message = close_system_messages(); message;) {
            delete std::exchange(message, message->next);
        }
    }
}

}  // namespace motet
