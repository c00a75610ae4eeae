// SqliteTasks runs the statements in sql/tasks.sql. tasks.h describes what they do. The caller begins and ends the
// transaction.
// Knows: the tables tasks and task_hosts. Must never know: claims, states.
#pragma once

#include "core/store/sqlite/sqlite_messages.h"

namespace motet::store {

class SqliteTasks {
  public:
    SqliteTasks(SqliteFile &file, SqliteMessages &messages) : file_(file), messages_(messages) {}

    void write(std::span<const TaskChange> changes);

    // Without a name, it cancels all tasks of the actor.
    void cancel(const std::string &path, const std::string &key, const std::string &name);

    // Returns whether an exchange would change anything. Most are idle, and need not wait for the turn to write.
    bool has_work(const TaskExchange &request);
    void change(const TaskExchange &request, ExchangedTasks &result);
    void list(const TaskExchange &request, ExchangedTasks &result);

    void add_to(Survey &survey, Millis now);

  private:
    void end(const TaskEnd &end, Batch &outcomes);
    void requeue(const std::string &node, Millis now);
    void take(const TaskExchange &request, ExchangedTasks &result);

    SqliteFile &file_;
    SqliteMessages &messages_;
};

}  // namespace motet::store
