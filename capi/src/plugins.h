// Connects a node to what its settings name: a collector of spans and metrics, and clients of HTTP.
// Knows: the settings that turn them on. Must never know: their work.
#pragma once

#include <motet/system.h>

#include "core/base/status.h"

namespace motet::capi {

// Errors: those of the functions in capi/plugins.
Status start_plugins(motet_system_t *system);

}  // namespace motet::capi
