// The packet in which a worker process tells its parent about handlers that are stuck or keep failing. Pure.
#pragma once

#include <vector>

#include "core/features/worker/channel.h"
#include "core/local/actor/monitor/report.h"

namespace motet {

// Leaves out the other kinds of problems. The packet always fits into the channel.
Channel::Packet pack_problems(const std::vector<Problem> &problems);

// Returns them as problems of the proxy. Leaves out malformed ones.
std::vector<Problem> unpack_problems(const Channel::Packet &packet, const ActorId &proxy);

}  // namespace motet
