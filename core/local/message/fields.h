// Searches the payload of a program's message, whose structure the engine does not know. The messages of the engine
// itself are read with decode.h.
#pragma once

#include <functional>
#include <string_view>

#include "core/local/message/scanner.h"

namespace motet {

// Finds one field of a map, by its exact name or else by its folded one, and does not read what follows it. It is
// absent also if the bytes are not a map, or if they are malformed up to there.
Field find_folded_field(Bytes map, std::string_view name);

// Returns whether a test is true for the paths of all refs in a value, at any depth. The part after a malformed byte
// contains no refs.
bool all_refs(Bytes value, const std::function<bool(std::string_view)> &test);

}  // namespace motet
