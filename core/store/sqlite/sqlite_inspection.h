// The requests of inspection.h for SQLite. It has no sessions, so the locks of its files tell which process uses it.
// Knows: the index of the log. Must never know: claims, commits.
#pragma once

#include "core/store/sqlite/sqlite_file.h"
#include "core/store/store.h"

namespace motet::store {

// REQUIRES: the file has no open transaction.
Inspection sqlite_inspect(SqliteFile &file, std::span<const std::string> paths, Millis now);

// Returns the process that has begun to write, unless that is a node. FairLock names those.
std::vector<Holder> sqlite_blockers(const std::string &path);

}  // namespace motet::store
