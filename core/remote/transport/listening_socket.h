// Opens the sockets on which ZeroMQ accepts connections. ZeroMQ 4.3.5 would look for each host among the names of
// interfaces, and abort the process if that may not use netlink.
//
// After a failure, the descriptor is invalid and errno has the cause.
#pragma once

#include <cstdint>
#include <string>

#include "core/base/descriptor.h"

namespace motet {

// host: a numeric address. "::" means both families, and "*" all families that the process can use.
Descriptor listen_at_port(const std::string &host, uint16_t port);

// Replaces a socket that was left at the path. REQUIRES: the path fits into the address of a local socket.
Descriptor listen_at_path(const std::string &path);

}  // namespace motet
