// Keeps the leases of a cluster in etcd, on a thread of its own.
// Knows: the settings cluster.etcd.*, the requests of motet/lease.h. Must never know: the purpose of a lease.
#pragma once

#include <motet/system.h>

#include "core/base/config/config.h"
#include "core/base/status.h"

namespace motet::etcd {

// Errors: BAD_VALUE (a setting), NO_MEMORY, and those of motet_lease_set().
Status keep_leases(motet_system_t *system, const Config &config);

}  // namespace motet::etcd
