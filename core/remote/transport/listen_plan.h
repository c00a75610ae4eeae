// ListenPlan is where a node listens, and the address that it gives to other nodes.
// Knows: settings. Must never know: sockets, the resolver.
#pragma once

#include <string>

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

}  // namespace motet
