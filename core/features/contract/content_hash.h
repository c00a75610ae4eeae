// Tells whether two payloads are the same message, whichever language or release has written them.
#pragma once

#include <cstdint>
#include <optional>

#include "core/features/contract/schema.h"
#include "core/local/message/message.h"

namespace motet::contract {

// Returns a hash that ignores only what cannot matter to a reader: the width of numbers, and the order of the entries
// of maps. With a schema, it also ignores the order of sets, the spelling of fields, and fields that are empty or zero,
// which a writer may leave out. But zero differs from nil wherever both are possible.
//
// schema: nullptr for a type that is not declared. Returns nothing unless the bytes are one value of MessagePack.
// writer: another release, which gives the former names and the defaults of the fields that the schema lacks.
std::optional<uint64_t> hash_of_content(const Schema *schema, Bytes payload, const Schema *writer = nullptr);

// Returns a hash that is the same for equal messages, whether or not their schema is known. It ignores all order, and
// all entries that are empty or zero, so some different messages have the same one too.
std::optional<uint64_t> loose_hash_of_content(Bytes payload);

}  // namespace motet::contract
