// Computes the key of a message for consistent hashing.
// Knows: fields. Must never know: routees.
#pragma once

#include <optional>
#include <string>

#include "core/local/message/fields.h"
#include "core/local/message/types.h"

namespace motet {

// Returns the hash of a key: of the bytes of a text or binary data, or of the decimal digits of an integer. Returns
// nothing for other fields.
std::optional<uint64_t> hash_of_key(const Field &key);

// Returns these bytes or digits.
std::optional<std::string> text_of_key(const Field &key);

// Returns the name of the field with the key of a message. configured: that for the messages of programs.
inline std::string_view key_field(TypeId type, std::string_view configured) {
    return type == types::child_envelope || type == types::consistent_hashable_envelope ? "key" : configured;
}

}  // namespace motet
