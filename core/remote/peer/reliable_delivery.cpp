#include "core/remote/peer/reliable_delivery.h"

#include <iterator>

namespace motet {

void ReliableSender::add(Now now, ByteBuffer record) {
    full_ = full_ || waiting_.size() >= settings_.buffer;
    if (!full_) {
        waiting_.push_back({now.mono, std::move(record)});
    }
}

void ReliableSender::acknowledged(Now now, uint64_t sequence) {
    if (sequence >= next_sequence()) {
        return;
    }
    while (first_ <= sequence) {
        waiting_.pop_front();
        ++first_;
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
        out.append(next->record.view());
        ++sent_;
    }
}

std::string ReliableSender::give_up_reason(Now now) const {
    if (full_) {
        return "more than " + std::to_string(settings_.buffer) + " system messages wait for acknowledgement";
    }
    const bool late = !waiting_.empty() && now.mono - waiting_.front().since >= settings_.give_up;
    return late ? "system messages were not acknowledged for too long" : "";
}

std::optional<Nanos> ReliableSender::deadline() const {
    if (waiting_.empty()) {
        return std::nullopt;
    }
    return sent_ < waiting_.size() && sent_ < kMaxResent ? 0 : resend_at_;
}

std::vector<ByteBuffer> ReliableSender::restart() {
    std::vector<ByteBuffer> lost;
    for (Waiting &waiting : waiting_) {
        lost.push_back(std::move(waiting.record));
    }
    waiting_.clear();
    first_ = 1;
    sent_ = 0;
    full_ = false;
    return lost;
}

}  // namespace motet
