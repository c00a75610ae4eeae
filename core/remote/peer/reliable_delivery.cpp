#include "core/remote/peer/reliable_delivery.h"

#include <iterator>

namespace motet {

void ReliableSender::add(Now now, ByteBuffer record) {
    silent_since_ = waiting_.empty() ? now.mono : silent_since_;
    waiting_.push_back(std::move(record));
}

void ReliableSender::acknowledged(Now now, uint64_t sequence) {
    if (sequence >= next_sequence()) {
        return;
    }
    while (first_ <= sequence) {
        waiting_.pop_front();
        ++first_;
        silent_since_ = now.mono;
        sent_ -= sent_ > 0 ? 1 : 0;
        resend_at_ = now.mono + settings_.resend_interval;  // the peer makes progress, so the resend can wait
    }
}

void ReliableSender::collect(Now now, ByteBuffer &out) {
    if (sent_ > 0 && now.mono >= resend_at_) {
        sent_ = 0;
    }
    if (sent_ == 0) {
        resend_at_ = now.mono + settings_.resend_interval;
    }
    // The remaining messages are sent after acknowledgements, or with the next resend.
    for (auto next = std::next(waiting_.begin(), static_cast<ptrdiff_t>(sent_));
         next != waiting_.end() && sent_ < kMaxResent; ++next) {
        out.append(next->view());
        ++sent_;
    }
}

std::string ReliableSender::give_up_reason(Now now) const {
    const Nanos longest = waiting_.size() > settings_.buffer ? settings_.give_up_when_full : settings_.give_up;
    if (waiting_.empty() || now.mono - silent_since_ < longest) {
        return {};
    }
    return "it has acknowledged none of " + std::to_string(waiting_.size()) + " system messages for " +
           std::to_string(longest / kSecond) + " s";
}

std::optional<Nanos> ReliableSender::deadline() const {
    if (waiting_.empty()) {
        return std::nullopt;
    }
    return sent_ < waiting_.size() && sent_ < kMaxResent ? 0 : resend_at_;
}

std::vector<ByteBuffer> ReliableSender::restart() {
    std::vector<ByteBuffer> lost(std::make_move_iterator(waiting_.begin()), std::make_move_iterator(waiting_.end()));
    waiting_.clear();
    first_ = 1;
    sent_ = 0;
    return lost;
}

}  // namespace motet
