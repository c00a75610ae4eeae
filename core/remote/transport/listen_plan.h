// ListenPlan is where a node listens, and the address that it gives to other nodes.
// Knows: settings. Must never know: sockets, the resolver.
#pragma once

#include <string>
#include <vector>

#include "core/base/config/config.h"

namespace motet {

struct ListenPlan {
    std::string bind_host;
    uint16_t bind_port = 0;  // 0: any free port
    std::string host;
    uint16_t port = 0;   // 0: the port that is bound
    bool local = false;  // at a local socket; host is its name

    // uid: of the node. Errors: BAD_VALUE, with the setting, why it cannot work, and a value that does.
    static Result<ListenPlan> of(const Config &config, uint64_t uid);
};

// Returns a value for remote.host at which other machines probably reach this one, if they all reach some servers. It
// is the address from which this machine sends to the first of them that is not at a loopback address, and empty if
// there is none. It can block for the resolver. Errors: BAD_ADDRESS.
Result<std::string> host_facing(const std::vector<std::string> &servers);

}  // namespace motet
