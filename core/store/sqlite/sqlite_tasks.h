// SqliteTasks runs the statements in sql/tasks.sql. tasks.h describes what they do. The caller ends the transaction,
// and also begins it, except for an exchange.
// Knows: the tables tasks, task_kinds, task_groups and task_hosts. Must never know: claims, states.
#pragma once

#include <map>

#include "core/store/sqlite/sqlite_messages.h"

namespace motet::store {

class SqliteTasks {
  public:
    SqliteTasks(SqliteFile &file, SqliteMessages &messages) : file_(file), messages_(messages) {}

    // Checks Batch::new_tasks, before the batch is written.
    Status check_names(const Batch &batch);

    void write(std::span<const TaskChange> changes, Millis now);

    // Without a name, it cancels all tasks of the actor.
    void cancel(const std::string &path, const std::string &key, const std::string &name);

    // Cancels tasks, and gives their actors a failure. Without data, that is the timeout of each.
    void fail(std::span<const int64_t> serials, const std::string &type, const std::string &data, Millis now,
              int64_t nonce);

    // Most exchanges change nothing, and then do not wait for the turn to write.
    ExchangedTasks exchange(const TaskExchange &request);

    void add_to(Survey &survey, Millis now);

  private:
    using Kinds = std::map<std::string, const TaskExchange::Offer *>;  // nullptr: the node does not serve it
    struct Queue;
    class Allotment;

    void cancel(int64_t serial);
    Task find(int64_t serial, bool with_data);
    void add_outcome(const SqliteFile::Rows &task, Message outcome, Batch &outcomes);
    Queue read_queue(const std::string &kind, const TaskExchange::Offer *offer, int32_t taken, Millis now);
    std::vector<std::string> rings_for(const TaskExchange::Offer &offer);
    bool look(const TaskExchange &request, const Kinds &kinds, ExchangedTasks &result);
    void store_ends(const TaskExchange &request, ExchangedTasks &result);
    void change_hosts(const TaskExchange &request, Kinds &kinds, ExchangedTasks &result);
    void sort(const TaskExchange &request, Queue &queue, int32_t most, ExchangedTasks &result);
    void take(const TaskExchange &request, Queue &queue, int64_t &bytes, ExchangedTasks &result);

    SqliteFile &file_;
    SqliteMessages &messages_;
};

}  // namespace motet::store
