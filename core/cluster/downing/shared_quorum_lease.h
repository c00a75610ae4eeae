// SharedQuorumLease shows the quorum lease of this node to all threads, without a lock.
//
// Each epoch has kTokensPerEpoch fencing tokens. A node begins an epoch with the first one, and takes a higher one when
// it continues the work of a member. It uses only tokens of epochs that a quorum knows. So after its removal, all
// tokens are higher than its own.
//
// Knows: until when the node may act, and its token. Must never know: why.
#pragma once

#include <atomic>

#include "core/cluster/downing/quorum_lease.h"

namespace motet {

class SharedQuorumLease {
  public:
    static constexpr uint64_t kTokensPerEpoch = 1000;
    static constexpr uint64_t kLastToken = INT64_MAX;  // some languages have no uint64

    // One thread at a time calls these two. The token first, so that a reader of the new time also sees the new token.
    void publish(const QuorumLease &quorum_lease) {
        raise(std::min(quorum_lease.epoch(), kLastToken / kTokensPerEpoch) * kTokensPerEpoch);
        until_.store(quorum_lease.valid_until(), std::memory_order_release);
    }
    void raise(uint64_t token) { token_.store(std::clamp(token, last_token(), kLastToken)); }
    void close() { until_.store(0); }

    // Returns the fencing token; 0 if this node may not act now.
    uint64_t token(const Clock &clock) const {
        const Nanos until = this->until();
        return until > 0 && clock.mono() < until ? last_token() : 0;
    }
    // Returns the highest token that this node has had.
    uint64_t last_token() const { return token_.load(); }
    // Returns until when this node may act, by the monotonic clock, if that is not renewed.
    Nanos until() const { return until_.load(std::memory_order_acquire); }

  private:
    std::atomic<Nanos> until_{0};
    std::atomic<uint64_t> token_{0};
};

}  // namespace motet
