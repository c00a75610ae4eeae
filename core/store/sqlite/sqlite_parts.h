// The three parts of the store in SQLite, and what they share. Each request is one transaction, whose statements are in
// the folder sql/. Knows: the order of these statements. Must never know: how the file is protected.
#pragma once

#include <memory>

#include "core/store/sqlite/sqlite_file.h"
#include "core/store/sqlite/sqlite_messages.h"
#include "core/store/sqlite/sqlite_rows.h"
#include "core/store/sqlite/sqlite_tasks.h"
#include "core/store/store.h"

namespace motet::store {

// The file must outlive the results.
std::unique_ptr<StoreCommits> make_sqlite_commits(SqliteFile &file);
std::unique_ptr<StoreQueries> make_sqlite_queries(SqliteFile &file);
std::unique_ptr<StoreAdmin> make_sqlite_admin(SqliteFile &file, StoreCommits &commits);

// The base of each part. It has no state apart from the file.
class SqliteTables {
  public:
    explicit SqliteTables(SqliteFile &file) : file_(file) {}

  protected:
    using Blob = SqliteFile::Blob;

    // Begins a transaction that makes idle nodes read again; see Poll::Memo.
    void begin_revision();

    int64_t number_of(int64_t writer);  // of its last commit; -1: it is unknown
    bool is_held(const Claim &claim);
    bool is_current(LastCommit last, std::span<const Claim> claims = {});
    std::shared_ptr<const State> find_state(const ActorId &actor);

    SqliteFile &file_;
    SqliteMessages messages_{file_};
    SqliteRows rows_{file_};
    SqliteTasks tasks_{file_, messages_};
};

}  // namespace motet::store
