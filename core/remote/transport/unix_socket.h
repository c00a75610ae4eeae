// The Unix sockets between the nodes of one machine. They have names in the abstract namespace, so they need no
// directory, end with their process, and are not visible in another network namespace. Such names have no permissions,
// so both ends check the user of the other.
//
// All descriptors do not block, and a forked child closes them. An invalid descriptor means that the operation has
// failed, that the other end belongs to another user, or that the process has used half of its files.
// Knows: sockets, users, processes. Must never know: frames, ZeroMQ.
#pragma once

#include <cstdint>
#include <optional>

#include "core/base/descriptor.h"

namespace motet {

// uid: of the instance that listens.
Descriptor listen_unix(uint64_t uid);
Descriptor connect_unix(uint64_t uid);

// Returns nothing if no connection can be accepted now.
std::optional<Descriptor> accept_unix(int listener);

// Returns the id of the process at the other end; 0 if the kernel does not show it to this one.
int process_id_of_peer(int socket);

// Returns a descriptor that becomes readable when the process at the other end has ended. It is invalid if that is this
// process, or one that the kernel does not show to it.
Descriptor process_of_peer(int socket);

}  // namespace motet
