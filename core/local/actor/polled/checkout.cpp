#include "core/local/actor/polled/checkout.h"

#include <algorithm>

namespace motet {

Checkout::~Checkout() {
    for (Envelope *message : messages_) {
        message->destroy();
    }
    while (Envelope *message = unstashed_.pop_front()) {
        message->destroy();
    }
}

size_t Checkout::begin(size_t most, Nanos now) {
    begun_at_ = now;
    most = std::min(most, limit_);
    messages_.reserve(most);
    return most;
}

void Checkout::add(Envelope *message) {
    messages_.push_back(message);
    if (messages_.size() > 1) {
        owner_.inbox().count_returned(*message);
    }
}

void Checkout::keep_unstashed(EnvelopeList &messages) {
    while (Envelope *message = messages.pop_front()) {
        unstashed_.push_back(message);
    }
}

Envelope *Checkout::take_last() {
    Envelope *last = messages_.back();
    messages_.pop_back();
    return last;
}

std::vector<Envelope *> Checkout::end(size_t ended, Nanos now) {
    constexpr Nanos kSoon = 5 * kMillisecond;  // the thread that runs the handlers must have time for other actors
    const Nanos each = (now - begun_at_) / std::max(Nanos{1}, static_cast<Nanos>(ended)) + 1;
    limit_ = std::clamp<size_t>(kSoon / each, 1, std::min(2 * limit_, kMax));

    Inbox &inbox = owner_.inbox();
    if (ended == 0 && !messages_.empty()) {
        inbox.count_returned(*messages_.front());
    }
    for (size_t i = 1; i < ended; ++i) {
        inbox.count_taken(*messages_[i]);
    }
    for (; messages_.size() > ended; messages_.pop_back()) {
        inbox.set_aside().push_front(messages_.back());
    }
    inbox.push_front(unstashed_);
    owner_.report_room();
    return std::exchange(messages_, {});
}

}  // namespace motet
