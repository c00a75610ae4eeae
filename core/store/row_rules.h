// What all stores have in common about rows: the names of tables, keys and ids as SQL has them, and the order of
// writes. Knows: the contract of a Store. Must never know: a database.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/store/rows.h"

namespace motet::store {

constexpr size_t kMaxTableName = 63;  // PostgreSQL would cut off a longer one

// Returns "rows_chat_rooms_pinned_lines" for /user/chat-rooms and pinnedLines. collection: as it was declared, or empty
// for the state. The caller checks the length.
std::string table_name(std::string_view path, std::string_view collection = {});

// Returns the value of the column `key`. That is the key itself, unless it is not UTF-8, has a NUL, or begins with
// U+FFFD. Then it is U+FFFD and the hexadecimal digits of its bytes.
std::string sql_key(std::string_view key);

// Does the opposite. Returns nothing for a text that sql_key() never returns.
std::optional<std::string> raw_key(std::string_view text);

// These convert a kind to the word that the column `kind` has, and back.
std::string_view name_of(Table::Kind kind);
Table::Kind kind_named(std::string_view name);

// Statements take an id as a text, which for a list has its digits.
std::string sql_id(const RowId &id);
RowId raw_id(std::string text, Table::Kind kind);

// Returns Clear::spared as a JSON object with a list of ids for each table.
std::string spared_json(const Clear &clear);

// A clear, or the rows of one round with the same action.
struct RowWrite {
    enum class Action : uint8_t { clear, erase, put, fill };

    Action action = Action::put;
    const Clear *clear = nullptr;
    std::vector<const RowChange *> rows = {};  // of one table
};

// Returns the clears and the rows in the order in which a store writes them.
std::vector<RowWrite> in_order(const RowChanges &changes);

}  // namespace motet::store
