// A stored state can have fields that the program does not know: an older release meets the state of a newer one, or a
// field was renamed or removed. A save keeps those at the top of the state, and must not erase any others.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "core/features/contract/schema.h"
#include "core/store/store.h"

namespace motet::durable {

struct KeptFields {
    std::string type;                                          // of the saves that get them
    std::vector<std::pair<std::string, std::string>> entries;  // a name, and that name and its value in MessagePack

    // Adds those that the state does not have itself.
    void add_to(store::State &next) const;
};

// Returns the unknown fields at the top of a state that are not retired; nullptr if there are none. reader: as below.
// Errors: TYPE_MISMATCH if the state also lacks a declared field. That looks like a rename, and the program would read
// a default in place of the stored value.
Result<std::shared_ptr<const KeptFields>> find_kept_fields(const contract::Schema *reader, const store::State &stored,
                                                           const std::vector<std::string> &retired);

// Returns the fields that a save would erase, and the ways to keep or retire them, for an error; an empty text if there
// are none. reader: the schema with which this program reads the stored state; nullptr if it has declared none.
std::string describe_erased_fields(const contract::Schema *reader, const store::State &stored, const store::State &next,
                                   const std::vector<std::string> &retired);

}  // namespace motet::durable
