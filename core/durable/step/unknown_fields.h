// A stored state or row can have fields that the program does not know: an older release meets the data of a newer one,
// or a field was renamed or removed. The program must not run on such data, unless these fields have their defaults or
// are dispensable, which means retired or ignored. A save keeps those at the top of a state that are not retired.
#pragma once

#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "core/base/lock_check.h"
#include "core/durable/step/layout.h"
#include "core/features/contract/releases.h"
#include "core/store/store.h"

namespace motet::durable {

struct KeptFields {
    std::vector<std::pair<std::string, std::string>> entries;  // a name, and that name and its value in MessagePack

    // Adds those that the state does not have itself.
    void add_to(store::State &next) const;
};

// Returns the unknown fields at the top of a state that are not retired; nullptr if there are none. reader: nullptr
// if no schema reads it. Errors: TYPE_MISMATCH if this release would misread it.
Result<std::shared_ptr<const KeptFields>> find_kept_fields(const contract::Schema *reader, const store::State &stored,
                                                           const Layout &layout,
                                                           const std::vector<std::string> &dispensable,
                                                           const contract::Releases &releases);

// Returns a clause that names the values which a program would overlook in a state or row, and the ways to go on; an
// empty text if there are none.
std::string describe_unknown_values(const contract::Schema &reader, Bytes payload, const Layout &layout,
                                    const std::vector<std::string> &dispensable, const contract::Releases &releases);

// Returns that clause for these fields.
std::string describe_unknown(const std::vector<std::string> &names, const Layout &layout);

// Return whether the schema of a state or row, or the class at a path, has a field. It is named as in the option
// retired.
bool stores_field(const contract::Schema &schema, const std::string &name);
bool knows_field(const contract::Catalog &own, const Layout &layout, const std::string &name);

// Returns the fields that a save would erase, and the ways to keep or retire them, for an error; an empty text if there
// are none. reader: the schema with which this program reads the stored state.
std::string describe_erased_fields(const contract::Schema &reader, const store::State &stored, const store::State &next,
                                   const std::vector<std::string> &retired, const contract::Releases &releases);

// What is wrong with the rows that one step reads or replaces. The writer's thread and the handler's both use it.
class RowFaults {
  public:
    // A row that cannot be read fails the step, even if its handler catches the error.
    void note_unreadable(std::string error);
    std::string unreadable() const;  // empty: there was none

    // For the read of a row that the step replaces.
    void begin_check();
    void end_check(const Status &result);

    // Returns whether the step may be stored; nothing while a check is under way. Errors: TYPE_MISMATCH, NOT_STORED.
    std::optional<Status> verdict() const;

  private:
    mutable std::mutex mutex_;
    std::string unreadable_ MOTET_GUARDED_BY(mutex_);
    std::string unchecked_ MOTET_GUARDED_BY(mutex_);  // why a check has failed
    int64_t checks_ MOTET_GUARDED_BY(mutex_) = 0;
};

}  // namespace motet::durable
