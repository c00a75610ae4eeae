// PostQuota limits how many bytes each client can post through this node. It is a token bucket that holds the bytes of
// one hour and refills evenly, kept as one time for each client: the moment at which its bucket is full again.
// Source: the generic cell rate algorithm, ITU-T I.371.
//
// It limits a rate, and not what is in the store now, because only a rate covers everything that a post leaves behind:
// its row under any key, also when it is parked, and its id, which is remembered long after the row is gone.
//
// Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>

#include "core/base/clock.h"
#include "core/base/status.h"
#include "core/remote/peer/trust.h"

namespace motet {

class PostQuota {
  public:
    // What each post counts in addition to its size, for its row, its id and their indexes.
    static constexpr uint64_t kBytesPerPost = 256;

    explicit PostQuota(uint64_t bytes_per_hour) : bytes_per_hour_(bytes_per_hour) {}

    // Counts a post of this size, unless it is refused. Errors: QUEUE_FULL, TOO_LARGE (it will never fit).
    Status charge(ClientId client, size_t size, Nanos now);

  private:
    const uint64_t bytes_per_hour_;
    std::map<ClientId, Nanos> full_at_;  // at most one entry for each key or login that an operator has authorized
};

}  // namespace motet
