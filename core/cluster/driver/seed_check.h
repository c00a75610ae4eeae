// Checks seed nodes before a running system asks them for a cluster.
// Knows: the system's address and its rules for other nodes, the DNS. Must never know: how a node joins.
#pragma once

#include <vector>

#include "core/local/actor/system.h"

namespace motet {

// Errors: BAD_ADDRESS (this node itself, under another address), INVALID_STATE (this node takes all others for clients,
// and would drop their replies).
Status check_seed(const System &system, const Address &address);

// Fails if no seed has a host name that the DNS knows; the names of some may be added later.
Status check_any_resolves(const std::vector<Address> &seeds);

}  // namespace motet
