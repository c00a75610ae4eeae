// Checks that all languages read a MessagePack value in the same way.
#pragma once

#include "core/base/status.h"
#include "core/local/message/message.h"

namespace motet {

// How deep arrays and maps can be nested, in every language.
constexpr size_t kMaxValueDepth = 64;

// Returns MALFORMED with the place if the bytes are not one valid value. A valid value has at most kMaxValueDepth
// levels, only text in UTF-8, only valid timestamps, and no duplicate keys in a map.
Status check_value(Bytes value);

// Does the same for a value that will be stored, and read inside further levels. Errors: INVALID, without the place,
// which can have the keys of a map.
Status check_stored_value(Bytes value, size_t outer_levels);

}  // namespace motet
