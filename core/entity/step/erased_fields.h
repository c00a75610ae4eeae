// Finds the fields of a stored state that a save would erase, because the program does not know them. That happens
// after a field was renamed or removed, and when an older release meets the state of a newer one.
#pragma once

#include <string>
#include <vector>

#include "core/features/contract/schema.h"
#include "core/store/store.h"

namespace motet::durable {

// Returns these fields and the ways to keep or retire them, for an error; an empty text if there are none. reader: the
// schema with which this program reads the stored state; nullptr if it has declared none.
std::string describe_erased_fields(const contract::Schema *reader, const store::State &stored, const store::State &next,
                                   const std::vector<std::string> &retired);

}  // namespace motet::durable
