// Round is what the parts of the Writer share for their requests. No batch is open while they use it. It outlives the
// jobs, so the functions that take their answers can keep a reference.
#pragma once

#include "core/entity/job/jobs.h"
#include "core/entity/writer/partition_writer.h"

namespace motet::durable {

struct Round {
    Hosted &hosted;
    Jobs &jobs;
    const store::LastCommit &last;
    Nanos now = 0;                           // when the present round has begun
    std::vector<store::Claim> doubted = {};  // a request has found another owner or last commit; see Fence::recheck()
};

}  // namespace motet::durable
