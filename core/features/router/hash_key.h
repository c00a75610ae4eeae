// Computes the key of a message for consistent hashing.
#pragma once

#include <optional>
#include <string>

#include "core/local/message/fields.h"
#include "core/local/message/message.h"

namespace motet {

// Returns the hash of a key: of the bytes of a text or binary data, or of the decimal digits of an integer. Returns
// nothing for other fields.
std::optional<uint64_t> hash_of_key(const Field &key);

// Returns the key of a message; for a Post, that of the message inside. configured: its name in the messages of
// programs, which can be empty.
Field find_key_field(TypeId type, Bytes payload, std::string_view configured);

}  // namespace motet
