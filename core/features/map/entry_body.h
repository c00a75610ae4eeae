// Encodes the replies of a replicated map to its users, as MessagePack.
#pragma once

#include "core/features/map/entries.h"

namespace motet {

// Encodes an Entry: {key, type, payload}, or {key} without a value.
ByteVector encode_entry(std::string_view key, const Entry *entry);

// Encodes Entries: {entries}.
ByteVector encode_entries(const Entries::Selection &entries);

// Encodes a MergedData: the values at a key and below it.
ByteVector encode_merged_data(std::string_view key, const Entries &entries);

ByteVector encode_data_updated(std::string_view key);

}  // namespace motet
