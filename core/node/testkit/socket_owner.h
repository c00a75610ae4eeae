// Finds the process that has opened a TCP connection on this machine. This needs no rights beyond those of its user.
// Knows: /proc. Must never know: what the connection carries.
#pragma once

#include <cstdint>
#include <string>
#include <sys/types.h>

namespace motet {

// Returns the name of the socket that connects one port to another, as the links in /proc/PID/fd have it; empty: none.
std::string connecting_socket(uint16_t from, uint16_t to);

// Returns whether a process of a group has this socket open.
bool group_has_socket(pid_t group, const std::string &socket);

}  // namespace motet
