#include "core/remote/lane/lane_sender.h"

#include <utility>

namespace motet {

ConnectionId LaneSender::close() {
    if (connection_ != 0) {
        needs_hello_ = false;
        sent_.begin_again();
        oldest_ = 0;
    }
    return std::exchange(connection_, 0);
}

bool LaneSender::take_reset(uint32_t epoch) {
    if (!reset_ || sequence_ == 0) {
        return false;
    }
    taken_.emplace();
    wire::begin_frame(taken_->bytes);
    taken_->epoch = epoch;
    return true;
}

size_t LaneSender::send(Transport &transport, uint64_t from, uint64_t to) {
    wire::FrameHeader header;
    header.lane = lane_;
    header.from = from;
    header.to = to;
    header.sequence = sequence_ + 1;
    header.epoch = taken_->epoch;
    header.reset = reset_;
    wire::finish_frame(taken_->bytes, header);
    const size_t size = taken_->bytes.size();
    const auto frame = make_counted<SharedBytes>(std::move(taken_->bytes));
    if (transport.send(connection_, frame) != Transport::Sent::yes) {
        taken_->bytes = frame->take_back();
        return 0;  // if the connection is gone, link_lost() follows
    }
    ++sequence_;
    reset_ = false;
    if (lane_ != wire::Lane::control) {
        sent_.add({sequence_, taken_->messages, frame});
    }
    taken_.reset();
    return size;
}

bool LaneSender::resend(Transport &transport) {
    if (transport.send(connection_, sent_.again()->bytes) != Transport::Sent::yes) {
        return false;
    }
    sent_.sent_again();
    return true;
}

bool LaneSender::acknowledge(uint64_t sequence) {
    const bool was_full = is_full();
    settled_messages_ += sent_.acknowledged(sequence);
    patience_ = kPatience;
    return was_full;
}

bool LaneSender::is_stalled(Nanos now) {
    const uint64_t oldest = connection_ == 0 || sent_.empty() ? 0 : sent_.frames().front().sequence;
    if (std::exchange(oldest_, oldest) != oldest) {
        oldest_since_ = now;
    }
    if (oldest == 0 || now - oldest_since_ < patience_) {
        return false;
    }
    oldest_since_ = now;
    patience_ *= 2;
    return true;
}

uint64_t LaneSender::last_sequence(size_t waiting) const {
    const uint64_t all = waiting + (taken_ ? 1 : 0);
    return all > 0 || !reset_ ? sequence_ + all : 0;
}

std::optional<LaneSender::Frame> LaneSender::reset() {
    settled_messages_ += sent_.clear();
    reset_ = true;
    return std::exchange(taken_, std::nullopt);
}

void LaneSender::restart() {
    sequence_ = 0;
    sent_.clear();
    settled_messages_ = 0;
}

}  // namespace motet
