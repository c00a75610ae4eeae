// Searches the payload of a program's message, whose structure the engine does not know. The messages of the engine
// itself are read with decode.h.
#pragma once

#include <functional>
#include <optional>
#include <string_view>
#include <vector>

#include "core/local/message/scanner.h"

namespace motet {

// Finds one field of a map, by its exact name or else by its folded one, and does not read what follows it. It is
// absent also if the bytes are not a map, or if they are malformed up to there.
Field find_folded_field(Bytes map, std::string_view name);

struct MapEntry {
    std::string_view name;
    Bytes whole;  // with its value
    bool is_nil;
};

// Splits a map whose keys are texts. Returns nothing for any other value.
std::optional<std::vector<MapEntry>> entries_of_map(Bytes map);

// Returns whether a test is true for the paths of all refs in a value, at any depth. The part after a malformed byte
// contains no refs.
bool all_refs(Bytes value, const std::function<bool(std::string_view)> &test);

}  // namespace motet
