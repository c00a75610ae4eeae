// The Store in a SQLite file, for the processes of one machine.
// Knows: how to create and recognize a store. Must never know: how the file is protected.
#pragma once

#include <memory>
#include <string>

#include "core/base/status.h"
#include "core/store/migrations.h"
#include "core/store/store.h"

namespace motet::store {

class SqliteFile;

// A relative name starts at the present working directory. Errors: BAD_VALUE.
Result<std::unique_ptr<Store>> make_sqlite_store(const std::string &setting, const std::string &file);

// Returns the store in a database that the caller also uses, between the requests.
std::unique_ptr<Store> make_sqlite_store(std::shared_ptr<SqliteFile> file);

Formats sqlite_store_formats();

}  // namespace motet::store
