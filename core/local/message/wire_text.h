// Describes frames as text, for people who debug the protocol.
// Knows: the wire format. Must never know: connections; a number is not resolved.
#pragma once

#include <string>

#include "core/local/message/wire.h"

namespace motet::wire {

// Returns one line for the frame and one for each record, each with a line break. Malformed parts are described as
// such.
std::string describe(Bytes frame);

}  // namespace motet::wire
