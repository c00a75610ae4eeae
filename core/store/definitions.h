// The statements that create the public tables. Nodes run them, errors quote them, and `motet state tables` prints
// them. Knows: the SQL of both databases. Must never know: a connection.
#pragma once

#include <span>
#include <string>

#include "core/base/status.h"
#include "core/store/rows.h"

namespace motet::store {

// Returns a script for the kind of database that a URL names. Only its scheme counts. Errors: BAD_VALUE.
Result<std::string> script_of_tables(const std::string &url, std::span<const TableRef> tables);

std::string sqlite_definition_of(const Table &table);

// Returns the statement that creates motet.definition_of(name, kind), because the server creates tables by itself.
std::string postgres_definitions();

}  // namespace motet::store
