// SqliteKeys has the statements of the SQLite store about one key as a whole. keys.h and store.h describe what they do.
// The caller begins and ends the transaction, and rolls it back after a Status that is not ok.
// Knows: each table that has something of a key. Must never know: writers.
#pragma once

#include "core/store/keys.h"
#include "core/store/sqlite/sqlite_rows.h"
#include "core/store/sqlite/sqlite_tasks.h"

namespace motet::store {

class SqliteKeys {
  public:
    static const char *const kMigration;  // to format 9

    SqliteKeys(SqliteFile &file, SqliteMessages &messages, SqliteRows &rows, SqliteTasks &tasks)
        : file_(file), messages_(messages), rows_(rows), tasks_(tasks) {}

    void check_format();

    KeyView view_key(const KeyQuery &query);
    Status put(const Put &put, std::shared_ptr<const State> &former);

    // Returns the ids of all posts with this mark. It reads all messages, so it comes before the turn to write.
    std::vector<int64_t> find_sent(const std::string &mark);
    Status erase(const Erasure &erasure, std::span<const int64_t> sent, Erased &erased);

    Status finish_edit(const ActorId &actor, Millis now, Unfinished &unfinished);
    Resumed resume(const Resume &resume);

  private:
    using Place = std::tuple<int32_t, int64_t, Millis>;  // a partition, a backlog and a value of Message::due

    std::vector<Place> places_of_posts(const ActorId &actor);
    KeyView::Messages describe(std::vector<int64_t> ids, bool is_partial, const KeyQuery &query);
    KeyView::Messages list_waiting(const KeyQuery &query);
    KeyView::Messages list_sent(const KeyQuery &query);
    std::shared_ptr<const State> find_state(const ActorId &actor);
    int64_t erase_posts(const ActorId &actor, int32_t most);
    int64_t erase_replies(const Erasure &erasure, bool is_last, std::string &after);
    void suspend(const ActorId &actor, bool is_erased);

    SqliteFile &file_;
    SqliteMessages &messages_;
    SqliteRows &rows_;
    SqliteTasks &tasks_;
};

}  // namespace motet::store
