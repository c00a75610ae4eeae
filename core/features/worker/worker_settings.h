// The settings of a worker process: how it is run, and the configuration of its system.
// Knows: which settings a worker takes from its parent. Must never know: running processes.
#pragma once

#include <string>
#include <vector>

#include "core/base/clock.h"
#include "core/base/config/config.h"
#include "core/features/worker/command.h"
#include "core/local/message/address.h"

namespace motet {

struct WorkerSettings {
    Command command;
    Nanos start_timeout = 60 * kSecond;  // 0: no limit
    Nanos idle_timeout = 0;              // 0: never
    Nanos stop_timeout = 5 * kSecond;
    Nanos grace_period = 30 * kSecond;       // of its parent's system
    Nanos heartbeat_timeout = 10 * kSecond;  // 0 for this and the next three: no limit
    Nanos handler_timeout = 0;
    int64_t max_messages = 0;
    int64_t max_memory = 0;       // bytes
    int64_t max_in_flight = 0;    // 0: its Pace if is_plain, otherwise 1
    int64_t max_streams = 0;      // 0: no limit
    bool spares_awaited = false;  // handler_timeout does not apply while the caller of a handler still waits
    bool affects_readiness = true;
    bool is_plain = false;   // it is not in a pool, and its props have no properties of the mailbox
    int index = 0;           // in its pool
    int64_t batch_size = 1;  // above 1: instead of that of the registered type
    std::string type;
    std::string arguments;  // MessagePack

    // Returns the time between two heartbeats, and between two checks of the limits.
    Nanos heartbeat_interval() const;
};

// Returns keys and values, in turn, that replace those of the worker's own configuration. The worker has the name,
// host, cookie, keys and limits of its parent. It is not a member of a cluster, and opens only a socket for remoting.
std::vector<std::string> configuration_for_worker(const Config &parent);

// Return whether a node listens elsewhere than at its address, and where processes of its own machine reach it.
bool is_behind_nat(const Config &config);
Address inner_address(const Config &config, Address own);

}  // namespace motet
