// A method that takes the first row and deletes it, again and again, would pass over all its deletions in each read.
// So RowSkips remembers where the reads of one step have found their first rows, and the next ones begin there.
// Knows: ids and their order. Must never know: rows.
#pragma once

#include <map>
#include <mutex>
#include <optional>

#include "core/base/lock_check.h"
#include "core/store/rows.h"

namespace motet::durable {

// The writer's thread and the handler's both use it.
class RowSkips {
  public:
    // Where a read begins.
    struct Start {
        size_t table = 0;  // its position in Layout::tables
        bool is_reversed = false;
        std::optional<store::RowId> behind;  // none: at the end of the table

        auto operator<=>(const Start &) const = default;
    };

    // Returns an id, and the step has no row between the start and that one.
    std::optional<store::RowId> find(const Start &start) const;

    // Notes what a read has found. puts: what puts() returned when it began.
    void add(const Start &start, store::RowId first, int64_t puts);

    void note_put(size_t table, const store::RowId &id);
    int64_t puts() const;

  private:
    mutable std::mutex mutex_;
    std::map<Start, store::RowId> skips_ MOTET_GUARDED_BY(mutex_);
    int64_t puts_ MOTET_GUARDED_BY(mutex_) = 0;
};

}  // namespace motet::durable
