// Rights define what the sender of a message may do on this node. They belong to the connection.
#pragma once

#include <cstdint>

namespace motet {

// Each value includes the rights of those before it.
enum class Rights : uint8_t {
    client,  // can send messages to open actors
    member,  // can also use the protocols between nodes, and stop or create actors
    self,    // this node
};

}  // namespace motet
