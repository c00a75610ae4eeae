// StepRows is what one step changes in the tables of its actor. This file also names those tables, and has the form in
// which programs get rows.
// Knows: which change replaces which. Must never know: actors, the store.
#pragma once

#include <map>
#include <set>

#include "core/durable/step/layout.h"
#include "core/local/message/signals.h"
#include "core/store/store.h"

namespace motet {
class System;
}
namespace motet::contract {
struct Schema;
}

namespace motet::durable {

// What a caller can follow beside the lists.
constexpr std::string_view kFollowedState = "state";
constexpr std::string_view kFollowedProgress = "progress";

// Returns the tables that these settings ask for; that of the state comes last. Errors: BAD_VALUE.
Result<std::vector<store::TableRef>> tables_of(const std::string &path, const Durability &settings);

// Returns a state as the row of its table.
std::shared_ptr<const store::Row> published_row(System &system, const store::State &state);
std::string published_json(const contract::Schema *schema, const store::State &state);

// Return the item {"id": ID, "value": X} of a payload {"value": X}, and the page {"value": [ITEM, ...]}.
std::string make_item(const store::RowId &id, std::string_view payload);
ByteVector make_page(const std::vector<std::string> &items);

class RowSkips;

// A table is named by its position in Layout::tables.
struct StepRows {
    using Changes = std::map<std::pair<size_t, store::RowId>, std::shared_ptr<const store::Row>>;  // nullptr deletes

    Changes changes;                    // since the last clear of their rows
    std::map<size_t, int64_t> cleared;  // the last number; INT64_MAX for a map
    std::map<size_t, store::Counter> counters;
    std::shared_ptr<RowSkips> skips;  // nullptr: the step has read no range since its first write
    bool has_long_clear = false;      // one commit may not finish it

    void clear(size_t table, int64_t through);
};

// Adds the rows of steps to a batch, in rounds.
class RowBatcher {
  public:
    // rows: nullptr if there are none. REQUIRES: each actor has one ActorId, which outlives this object.
    void add(store::RowChanges &batch, const store::ActorId &actor, const Layout &layout, const StepRows *rows,
             bool has_deleted);

  private:
    struct OfActor {
        int32_t round = -1;
        std::set<std::pair<size_t, store::RowId>> changed;  // in that round
        std::map<size_t, size_t> counters;                  // their positions in the batch
    };

    std::map<const store::ActorId *, OfActor> actors_;
};

}  // namespace motet::durable
