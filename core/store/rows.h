// The requests of a Store about rows: the collections of entities, and their published states. docs/rows.md describes
// the tables as users see them.
// Knows: tables, keys and ids. Must never know: the meaning of a value.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace motet::store {

// An index that a class declares. Its name is the stem, a number if that name would be taken, and the tag. A store
// recognizes it by its table and its tag alone, so it needs no note, and stays the same when its table is renamed.
struct Index {
    static constexpr const char *kMark = "_motet_";
    static constexpr size_t kMaxStem = 43;  // a name has at most 63 bytes

    std::string declaration;
    bool is_unique = false;
    std::string stem;          // the names of the table and the fields, for people
    std::string tag = {};      // kMark, and a hash of is_unique and the columns
    std::string columns = {};  // in SQL that both databases accept
    // A row that an older release has published, and that lacks a field, counts as NULL. That is wrong if the field has
    // a former name, or another default.
    bool trusts_older_rows = true;
    std::vector<std::string> bigints = {};  // the places in the JSON that it casts to that type, such as /address/zip
};

struct TableIndexes {
    std::vector<std::string> valid = {};  // their names
    std::string unique_one = {};          // the first that refuses duplicates, declared or not, beside the primary key
    bool is_busy = false;                 // a session builds an index of the table, or does something that excludes it
    std::string blocker = {};             // for whose transaction that session waits, as in Holder::name
    // The indexes that are complete, and so refuse duplicates, but that older transactions have kept from being valid.
    std::vector<std::string> enforced = {};

    bool has(const Index &index) const { return is_among(valid, index); }
    bool enforces(const Index &index) const { return has(index) || is_among(enforced, index); }

  private:
    static bool is_among(const std::vector<std::string> &names, const Index &index) {
        return std::ranges::any_of(names, [&](const std::string &name) { return name.ends_with(index.tag); });
    }
};

// A table that users can query. It has the columns key and value, and a collection also has id and data.
struct Table {
    enum class Kind : uint8_t {
        state,  // one row for each key
        list,   // the id is a number from 1
        map,    // the id is UTF-8 without NUL, in the order of its bytes
    };

    std::string path;        // of its entities
    std::string collection;  // folded; empty for the state
    std::string name;        // such as rows_chats_lines: lower-case ASCII letters, digits and _, at most 63
    Kind kind = Kind::state;
    std::vector<Index> indexes = {};
};

// A table that a path has had.
struct FormerTable {
    Table table;
    bool exists = false;  // false: a user has dropped it
};

using TableRef = std::shared_ptr<const Table>;

// A number in a list, and a text in a map. A row of a state has the number 0.
using RowId = std::variant<int64_t, std::string>;

struct Row {
    std::string data;  // what the program has written, and reads again. Empty for a state
    std::string json;  // the same for SQL
};

// Users' constraints must see what each step has written, also if a later step of the batch replaces it. So a batch has
// rounds, and each round changes a row at most once. Within a round, the clears come first, then the deletions, and
// then the other changes in any order.
struct RowChange {
    TableRef table;
    std::string key;
    RowId id;
    std::shared_ptr<const Row> row;  // nullptr deletes it
    int32_t round = 0;
    bool is_fill = false;  // no step has made it, so the store leaves a row alone that has this value already
};

// Deletes many rows of one key. A commit deletes at most kMaxCleared from each table, so that other actors do not wait
// for it. If it reaches that limit, the store remembers the clear for that table; otherwise it forgets an earlier one.
// If a trigger or a foreign key can refuse a deletion, the commit deletes all rows, so that a refusal undoes all of it.
// So it does if the table has a unique index, which would refuse a new row because of one that is about to go.
struct Clear {
    static constexpr int32_t kMaxCleared = 2000;

    std::string path;
    std::string key;
    std::string table;            // empty: all that the path has ever had, and also the counters of the key
    int64_t through = INT64_MAX;  // the last number, in a list
    // Rows that stay, because the same step has written them afterwards: the name of a table, and an id.
    std::vector<std::pair<std::string, RowId>> spared = {};
    int32_t round = 0;
};

// Of the list of one key. It has a row of its own, so that no number is used again after its row was deleted.
struct Counter {
    int64_t last = 0;     // 0: there is none
    int64_t trimmed = 0;  // the rows up to this number were cleared
    // A random number from the first append. An erasure deletes the counter, so a later list of the key has another
    // one.
    int64_t incarnation = 0;
    int64_t writer =
        0;  // this and the next: the commit that has last changed it, as in LastCommit. A load leaves them out
    int64_t number = 0;

    bool operator==(const Counter &) const = default;
};

struct CounterChange {
    TableRef table;
    std::string key;
    Counter counter;
};

// Says that the table of the state is complete for one partition.
struct Published {
    std::string path;
    int32_t partition = 0;
    std::string form;  // stands for the schema and the number of partitions. In a batch, an empty one deletes the mark
};

// The part of a Batch that concerns rows.
struct RowChanges {
    std::vector<Clear> clears;
    std::vector<RowChange> rows;
    std::vector<CounterChange> counters;  // after all rounds; each at most once
    std::vector<Published> published;

    bool is_empty() const { return clears.empty() && rows.empty() && counters.empty() && published.empty(); }
};

// Selects rows of one key.
struct RowRange {
    TableRef table;  // a list or a map
    std::string key;
    std::optional<RowId> first = {};  // both are included
    std::optional<RowId> last = {};
    bool is_reversed = false;  // it begins at the last one
    int32_t most = 0;          // with 0, only the counter is read
    int64_t most_bytes = 1;    // no further row is added when their data has reached this size
    int64_t writer = 0;        // unless 0, the store also tells its last commit
};

struct FoundRows {
    struct Found {
        RowId id;
        std::string data;
    };

    std::vector<Found> rows = {};  // in the order in which they were read
    Counter counter = {};          // of a list
    std::string error = {};        // the table cannot be read, as after a DROP TABLE
    bool is_locked = false;        // by another session, so nothing was read. No further range follows
    int64_t reached = -1;          // the number of the last commit of RowRange::writer; -1: the store has none
};

}  // namespace motet::store
