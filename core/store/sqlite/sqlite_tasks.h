// SqliteTasks has the statements of the SQLite store about tasks. tasks.h describes what they do. The caller begins and
// ends the transaction.
// Knows: the tables tasks and task_hosts. Must never know: claims, states.
#pragma once

#include "core/store/sqlite/sqlite_messages.h"

namespace motet::store {

extern const char *const kSqliteTaskTables;

class SqliteTasks {
  public:
    SqliteTasks(SqliteFile &file, SqliteMessages &messages) : file_(file), messages_(messages) {}

    void write(std::span<const TaskChange> changes);
    void erase(const ActorId &actor);

    // Returns whether an exchange would change anything. Most are idle, and need not wait for the turn to write.
    bool has_work(const TaskExchange &request);
    void change(const TaskExchange &request, ExchangedTasks &result);
    void list(const TaskExchange &request, ExchangedTasks &result);

    void add_to(Survey &survey, Millis now);

    // These are for operators, and also work on an older format.
    void move(const Move &move, int32_t count);  // follows that of the states
    int64_t pause_all();                         // this and the next two return their number
    int64_t resume(const Selection &selection);
    int64_t discard(const Selection &selection);

  private:
    bool has_tables();
    void cancel(const std::string &path, const std::string &key, const std::string &name);
    void end(const TaskEnd &end, Batch &outcomes);
    void requeue(const std::string &node, Millis now);
    void add_host(const TaskExchange &request, const TaskExchange::Offer &offer);
    SqliteFile::Rows due_tasks(const TaskExchange::Offer &offer, Millis now);

    SqliteFile &file_;
    SqliteMessages &messages_;
};

}  // namespace motet::store
