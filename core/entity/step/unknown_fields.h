// A stored state can have fields that the program does not know: an older release meets the state of a newer one, or a
// field was renamed or removed. A save keeps those at the top of the state, and must not erase any others, unless they
// have their defaults. A row counts as a nested record.
#pragma once

#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "core/base/lock_check.h"
#include "core/features/contract/releases.h"
#include "core/store/store.h"

namespace motet::durable {

struct KeptFields {
    std::vector<std::pair<std::string, std::string>> entries;  // a name, and that name and its value in MessagePack

    // Adds those that the state does not have itself.
    void add_to(store::State &next) const;
};

// Returns the unknown fields at the top of a state that are not retired; nullptr if there are none. reader: nullptr
// if no schema reads it. Errors: TYPE_MISMATCH if a record in it looks renamed; see contract::describe_renaming().
Result<std::shared_ptr<const KeptFields>> find_kept_fields(const contract::Schema *reader, const store::State &stored,
                                                           const std::vector<std::string> &retired);

// Returns the fields that a save would erase, and the ways to keep or retire them, for an error; an empty text if there
// are none. reader: the schema with which this program reads the stored state.
std::string describe_erased_fields(const contract::Schema &reader, const store::State &stored, const store::State &next,
                                   const std::vector<std::string> &retired, const contract::Releases &releases);

// What one step has met in the rows that it has read. After a value in an unknown field, any put could be a copy of
// that row without the value. A put without a read is meant to replace the whole row, and so needs no check. The
// writer's thread notes rows, and the handler's checks them.
class UnknownRowFields {
  public:
    // A field is retired under the name of its collection, as in lines.note.
    void note(const store::Table &table, const contract::Schema &reader, std::string_view row,
              const std::vector<std::string> &retired, const contract::Releases &releases);
    std::string loss() const;  // a text as describe_erased_fields() returns it

    // A row that cannot be read at all fails the step, even if its handler catches the error.
    void note_unreadable(std::string error);
    std::string unreadable() const;  // empty: there was none

  private:
    mutable std::mutex mutex_;
    std::string loss_ MOTET_GUARDED_BY(mutex_);
    std::string unreadable_ MOTET_GUARDED_BY(mutex_);
};

}  // namespace motet::durable
