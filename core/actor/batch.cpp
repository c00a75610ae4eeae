#include "core/actor/batch.h"

#include "core/actor/polled_dispatcher.h"

namespace motet {

Batch::Batch() = default;
Batch::~Batch() = default;

void Batch::clear() {
    records_.clear();
    if (arena_.capacity() > 2 * kMostBytes) {
        arena_ = std::vector<uint8_t>();  // a batch is reused, and such large messages are rare
    }
    arena_.clear();
    refs_.clear();
    actors_.clear();
}

Delivery &Batch::add(DeliveryKind kind, TypeId type, Bytes payload) {
    Delivery delivery{};
    delivery.kind = kind;
    delivery.type = type;
    delivery.data_offset = arena_.size();
    delivery.data_size = payload.size();
    arena_.insert(arena_.end(), payload.begin(), payload.end());
    return records_.emplace_back(delivery);
}

int64_t Batch::complete() {
    int64_t completed = 0;
    for (uint64_t actor : actors_) {
        if (dispatcher_->complete(actor, INT64_MAX, Code::OK, {}) == Code::OK) {
            ++completed;
        }
    }
    actors_.clear();
    return completed;
}

}  // namespace motet
