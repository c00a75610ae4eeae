// Serves the console, health, metrics and members of a node over HTTP, until the node ends.
// Knows: the settings http.*, the listening socket. Must never know: the content of the answers.
#pragma once

#include <motet/system.h>

#include "core/node/node.h"

namespace motet::http {

// system: the handle of the node. Errors: BAD_VALUE, BAD_ADDRESS, ADDRESS_IN_USE, IO, NO_THREAD.
Status serve(motet_system_t *system, Node &node);

}  // namespace motet::http
