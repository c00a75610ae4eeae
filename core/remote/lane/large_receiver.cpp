#include "core/remote/lane/large_receiver.h"

#include <algorithm>
#include <utility>

namespace motet {

LargeReceiver::~LargeReceiver() {
    for (auto &[number, partial] : partial_) {
        partial.message.envelope->destroy();
    }
    for (Whole &whole : whole_) {
        whole.message.envelope->destroy();
    }
}

void LargeReceiver::discount(size_t announced, size_t buffered) {
    announced_ -= announced;
    buffered_.resize(buffered_.size() - buffered);
}

Code LargeReceiver::admits(size_t size) const {
    return size > settings_.max_message                  ? Code::TOO_LARGE
           : announced_ + size > settings_.max_announced ? Code::QUEUE_FULL
                                                         : Code::OK;
}

wire::Problem LargeReceiver::begin(Now now, const wire::Large &large, Arrived message) {
    const bool too_many = partial_.size() >= wire::kMaxOpenLarge;
    if (too_many || partial_.count(large.number) > 0) {
        message.envelope->destroy();
        return too_many ? "large message: more at a time than there may be"
                        : "large message: with the number of another";
    }
    announced_ += large.size;
    ReservedBlock memory(message.envelope->payload().size());
    const auto [partial, fresh] =
        partial_.emplace(large.number, Partial{std::move(message), large.after, large.size, std::move(memory)});
    return fill(now, partial, large.envelope.payload);
}

wire::Problem LargeReceiver::add(Now now, const wire::Piece &piece) {
    const auto partial = partial_.find(piece.number);
    return partial == partial_.end() ? nullptr : fill(now, partial, piece.bytes);
}

std::optional<std::pair<TypeId, size_t>> LargeReceiver::awaited(uint32_t number) const {
    const auto found = partial_.find(number);
    if (found == partial_.end() || found->second.filled > 0) {
        return std::nullopt;
    }
    return std::pair(found->second.message.envelope->type(), found->second.size);
}

bool LargeReceiver::complete(Now now, uint32_t number, Message &whole) {
    const auto found = partial_.find(number);
    Partial &partial = found->second;
    Envelope *envelope = Envelope::share(whole, partial.message.envelope->sender(), partial.message.envelope->trace());
    if (envelope == nullptr) {
        return false;
    }
    replace(partial, envelope);
    partial.filled = partial.size;
    buffered_.resize(buffered_.size() + partial.size);
    finish(now, found);
    return true;
}

// Gives a message the envelope that has the memory for its payload.
void LargeReceiver::replace(Partial &partial, Envelope *whole) {
    partial.memory.emplace(partial.size);
    whole->set_hops(partial.message.envelope->hops());
    std::exchange(partial.message.envelope, whole)->destroy();
}

void LargeReceiver::finish(Now now, std::map<uint32_t, Partial>::iterator found) {
    Partial &partial = found->second;
    whole_.push_back(
        {std::move(partial.message), partial.after, now.mono + settings_.max_delay, std::move(partial.memory)});
    partial_.erase(found);
}

// Returns false if there is no memory. The envelope then has no payload.
bool LargeReceiver::store(Partial &partial, Bytes bytes) {
    Envelope *&envelope = partial.message.envelope;
    if (envelope->payload().size() != partial.size) {
        if (!earns_memory(partial.filled + bytes.size(), partial.size)) {
            try {
                partial.early.insert(partial.early.end(), bytes.begin(), bytes.end());
            } catch (const std::bad_alloc &) {
                return false;
            }
            return true;
        }
        Envelope *whole =
            Envelope::make_unfilled(envelope->type(), partial.size, envelope->sender(), envelope->trace());
        if (whole == nullptr) {
            return false;
        }
        replace(partial, whole);
        std::copy_n(partial.early.data(), partial.early.size(), whole->unfilled());
        partial.early = std::vector<uint8_t>();
    }
    std::copy_n(bytes.data(), bytes.size(), envelope->unfilled() + partial.filled);
    return true;
}

wire::Problem LargeReceiver::fill(Now now, std::map<uint32_t, Partial>::iterator found, Bytes bytes) {
    Partial &partial = found->second;
    last_piece_ = now.mono;
    if (bytes.size() > partial.size - partial.filled) {
        discount(partial.size, partial.filled);
        partial.message.envelope->destroy();
        partial_.erase(found);
        return "large message: more pieces than it has bytes";
    }
    if (!store(partial, bytes)) {
        discount(partial.size, partial.filled);
        partial.message.is_lost = true;
        whole_.push_back({std::move(partial.message), 0, now.mono, std::nullopt});
        partial_.erase(found);
        return nullptr;
    }
    partial.filled += bytes.size();
    buffered_.resize(buffered_.size() + bytes.size());
    if (partial.filled == partial.size) {
        finish(now, found);
    }
    return nullptr;
}

std::optional<LargeReceiver::Arrived> LargeReceiver::next(Now now, uint64_t ordinary) {
    if (whole_.empty() || (whole_.front().after > ordinary && now.mono < whole_.front().deadline)) {
        return std::nullopt;
    }
    Arrived message = std::move(whole_.front().message);
    whole_.pop_front();
    const size_t size = message.envelope->payload().size();
    discount(size, size);
    return message;
}

std::vector<LargeReceiver::Arrived> LargeReceiver::incomplete() {
    std::vector<Arrived> lost;
    for (auto &[number, partial] : std::exchange(partial_, {})) {
        discount(partial.size, partial.filled);
        lost.push_back(std::move(partial.message));
    }
    return lost;
}

std::vector<LargeReceiver::Arrived> LargeReceiver::take_all() {
    std::vector<Arrived> lost = incomplete();
    for (Whole &whole : std::exchange(whole_, {})) {
        lost.push_back(std::move(whole.message));
    }
    discount(announced_, buffered_.size());
    return lost;
}

}  // namespace motet
