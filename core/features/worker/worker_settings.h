// The settings of a worker process: how it is run, and the configuration of its system.
// Knows: which settings a worker takes from its parent. Must never know: running processes.
#pragma once

#include <string>
#include <vector>

#include "core/base/clock.h"
#include "core/base/config/config.h"
#include "core/features/worker/command.h"

namespace motet {

struct WorkerSettings {
    Command command;
    Nanos start_timeout = 60 * kSecond;  // 0: no limit
    Nanos idle_timeout = 0;              // 0: never
    Nanos stop_timeout = 5 * kSecond;
    std::string type;
    std::string arguments;  // MessagePack
};

// Returns keys and values, in turn, that replace those of the worker's own configuration. The worker has the name,
// host, cookie, keys and limits of its parent. It is not a member of a cluster, and opens only a socket for remoting.
std::vector<std::string> configuration_for_worker(const Config &parent);

}  // namespace motet
