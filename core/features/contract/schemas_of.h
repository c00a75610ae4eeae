// Reads the schemas of another node for a tool that has no classes of its own, such as `motet ask`. The Exchange cannot
// serve it, since that fetches schemas only to compare them, and cannot tell a node without any from a slow one.
#pragma once

#include <string>
#include <string_view>

#include "core/local/actor/system.h"

namespace motet::contract {

// Asks the node at an address for one page after the other, and waits. Returns the text of Catalog::json().
// Errors: INVALID (the address), MALFORMED, TOO_LARGE, and those of an ask.
Result<std::string> schemas_of(System &system, std::string_view address, Nanos timeout);

}  // namespace motet::contract
