// Tells whether two payloads are the same message, whichever language has written them.
#pragma once

#include <cstdint>

#include "core/features/contract/schema.h"
#include "core/local/message/message.h"

namespace motet::contract {

// Returns a hash that ignores only what cannot matter to a reader: the width of numbers, and the order of the entries
// of maps. With a schema, it also ignores the order of sets, the spelling of fields, and fields that are empty or zero,
// which a writer may leave out. But zero differs from nil wherever both are possible.
//
// schema: nullptr for a type that is not declared. Bytes that are not one value of MessagePack count as they are. The
// result is never 0.
uint64_t hash_of_content(const Schema *schema, Bytes payload);

// Returns a hash of the values that a reader with this schema gets. Unlike the one above, it takes a field that is left
// out for its default, and not for zero. It also ignores a rename, the spelling of an enum's member, and whether a
// float was written as an integer or with more digits than its type has.
uint64_t hash_of_values(const Schema *schema, Bytes payload);

// Returns that hash without the fields that the schema lacks.
uint64_t hash_of_known_values(const Schema &schema, Bytes payload);

// Returns a hash that is the same for equal messages, whether or not their schema is known. It ignores all order, and
// all entries that are empty or zero, so some different messages have the same one too.
uint64_t loose_hash_of_content(Bytes payload);

}  // namespace motet::contract
