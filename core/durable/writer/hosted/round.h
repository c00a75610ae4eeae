// Round is what the parts of the Writer share for their requests. No batch is open while they use it. It outlives the
// jobs, so the functions that take their answers can keep a reference.
#pragma once

#include "core/durable/job/jobs.h"
#include "core/durable/writer/hosted/partitions.h"

namespace motet::durable {

// No further step is added to a request that has this size.
constexpr size_t kMaxBytesOfBatch = size_t{4} << 20;

struct Round {
    Partitions &partitions;
    Jobs &jobs;
    const store::LastCommit &last;
    const uint64_t &repairs;                 // see Fence::repairs()
    Nanos now = 0;                           // when the present round has begun
    std::vector<store::Claim> doubted = {};  // a request has found another owner or last commit; see Fence::recheck()

    // Follows a job whose snapshot was not current. That is expected if the fence has changed since it has left.
    void doubt(std::span<const store::Claim> claims, uint64_t repairs_before) {
        const auto is_held = [this](const store::Claim &claim) {
            const PartitionWriter *hosted = partitions.find({claim.path, claim.partition});
            return hosted && hosted->claim && hosted->claim->owner == claim.owner;
        };
        if (repairs == repairs_before && std::ranges::all_of(claims, is_held)) {
            doubted.insert(doubted.end(), claims.begin(), claims.end());
        }
    }
};

}  // namespace motet::durable
