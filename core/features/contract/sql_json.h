// The JSON that users query with SQL. It has one form for all languages, and is never read back, so it can favor
// queries over exactness. docs/rows.md has the rules.
// Knows: MessagePack, schemas. Must never know: tables.
#pragma once

#include <string>
#include <string_view>

#include "core/features/contract/schema.h"
#include "core/local/message/message.h"

namespace motet::contract {

// Returns a name as SQL has it: "account_id" for accountId, AccountID and account-id.
std::string snake_case(std::string_view name);

// Returns JSON that PostgreSQL and SQLite accept. schema: nullptr if none is declared; names then stay as they are.
// field: unless empty, the payload is a record, and only this field of it is meant. Errors: MALFORMED if the payload is
// not one value of MessagePack, or lacks that field.
Result<std::string> sql_json(const Schema *schema, Bytes payload, std::string_view field = {});

}  // namespace motet::contract
