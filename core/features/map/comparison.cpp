#include "core/features/map/comparison.h"

#include <algorithm>

#include "core/base/assertion.h"

namespace motet {

uint64_t Comparison::next_peer(const Peers &peers) const {
    MOTET_ASSERT(!peers.empty());
    const auto next = peers.upper_bound(peer_);
    return next == peers.end() ? *peers.begin() : *next;
}

// A repeated question keeps its number, so an answer to either one is valid.
uint64_t Comparison::ask(uint64_t peer, const std::string &after) {
    if (!running_ || peer != peer_ || after != after_) {
        ++question_;
    }
    running_ = true;
    peer_ = peer;
    after_ = after;
    peer_is_incomplete_ &= !after.empty();
    waits_ = 0;
    return question_;
}

void Comparison::finish() {
    running_ = false;
    complete_ |= !peer_is_incomplete_;
    compared_.insert(peer_);
}

void Comparison::restart() {
    running_ = false;
    complete_ = false;
    compared_.clear();
}

bool Comparison::covers(const Peers &peers) const {
    return std::includes(compared_.begin(), compared_.end(), peers.begin(), peers.end());
}

}  // namespace motet
