// The engine adds what it must say about a call as the first entry of its map, where it is found without a search.
#pragma once

#include <optional>
#include <string_view>

#include "core/local/message/signals.h"

namespace motet {

bool is_map(Bytes payload);

// Returns the value of the first entry, if that has this name.
std::optional<Bytes> head_of_map(Bytes map, std::string_view name);

// REQUIRES: is_map(map).
ByteVector with_head(Bytes map, std::string_view name, Bytes value);

// REQUIRES: head_of_map() has returned this value for the map.
ByteVector without_head(Bytes map, Bytes value);

}  // namespace motet
