// RowCache has the rows that one actor has read, as they are after its last step. Only that actor changes them, so they
// are as current as its state, with which they are dropped.
//
// It remembers which ranges of ids it has completely, and so also knows that a row is absent. A write is kept only
// within such a range, so an actor that never reads pays nothing. Knows: ids and their order. Must never know: the
// meaning of a row, whether a step is stored.
#pragma once

#include "core/durable/step/step_rows.h"

namespace motet::durable {

// Changes of the rows in one table. nullptr deletes a row.
using RowEdits = std::map<store::RowId, std::shared_ptr<const store::Row>>;

// A table is named by its position in Layout::tables.
class RowCache {
  public:
    // It forgets all rows when they exceed this many bytes.
    explicit RowCache(size_t limit) : limit_(limit) {}

    // Returns what the store will find for a range once all steps are stored; nothing if it lacks a part of that.
    std::optional<store::FoundRows> find(size_t table, const store::RowRange &range) const;

    // Takes what the store has found. unconfirmed: the changes in that range which the store may not have had.
    void add(size_t table, const store::RowRange &range, const store::FoundRows &found, const RowEdits &unconfirmed);

    void apply(const StepRows &step);

    size_t bytes() const { return bytes_; }

  private:
    using Place = std::pair<size_t, store::RowId>;

    const store::RowId *end_of_range(const Place &place) const;
    void add_range(size_t table, store::RowId first, store::RowId last);
    void set(const Place &place, const std::string *data);
    void make_room(size_t more);

    const size_t limit_;
    size_t bytes_ = 0;
    std::map<Place, store::RowId> ranges_;  // from the first id to the last one. They do not overlap
    std::map<Place, std::string> rows_;
};

}  // namespace motet::durable
