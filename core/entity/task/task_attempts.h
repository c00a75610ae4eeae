// TaskAttempts has the tasks that this node has taken, until the store has their ends. It asks their handlers, and
// decides what each reply or failure means for its task. No call passes over all that run, unless it says so.
// Knows: asks, and what counts as an attempt. Must never know: when the store is asked, other nodes.
#pragma once

#include <deque>

#include "core/entity/task/progress_feeds.h"
#include "core/entity/task/task_server.h"
#include "core/local/actor/ask/ask.h"

namespace motet::durable {

class TaskAttempts {
  public:
    // on_news is called when an exchange is worth making.
    TaskAttempts(System &system, std::shared_ptr<TaskInbox> inbox, std::function<void()> on_news);

    // run: the nonce of its exchange. is_alone: it is the only suspect of this node.
    void begin(store::Task task, int64_t run, const std::shared_ptr<TaskServer> &server, bool is_alone);

    // Forgets a task that this node no longer has, and tells its handler.
    void cancel(int64_t serial);

    // Lets the tasks of a server run elsewhere, without an attempt; nullptr: those of all. It passes over all.
    void release(const TaskServer *server);

    // Compares with all tasks that this node has in the store. They differ if the answer to an exchange was lost, or if
    // this node was taken for lost. REQUIRES: !has_ends().
    void reconcile(std::span<const store::ExchangedTasks::Own> stored);

    // Adds the first ends to a request, and returns whether those were all.
    bool add_ends(store::TaskExchange &request) const;
    bool has(int64_t serial) const { return all_.contains(serial); }
    bool has_ends() const { return !ends_.empty(); }

    // The store has that many of them. Adds the partitions that have got outcomes.
    void confirm_ends(size_t count, std::set<PartitionId> &posted);

    store::TaskExchange::Suspects wanted_suspects(Nanos now) const;

    ProgressFeeds &feeds() { return feeds_; }

    bool is_closing = false;

  private:
    struct Attempt {
        ProgressFeeds::Number number = 0;
        store::Task task;  // without its data
        TaskTerms terms;
        int64_t run = 0;
        std::shared_ptr<TaskServer> server;
        bool is_alone = false;
        uint64_t mark = 0;  // see TaskServer::mark()
        Nanos deadline = INT64_MAX;
        Ptr<Cell> child = nullptr;  // this and the next: until the ask has ended
        Ptr<Ask> ask = nullptr;
        std::optional<store::TaskEnd> held = {};  // a failure that waits for its progress
    };
    struct End {
        store::TaskEnd end;
        PartitionId partition;
    };

    Attempt *find_running(int64_t serial, ProgressFeeds::Number number);
    Status ask(Attempt &attempt, Bytes call, Nanos now);
    void on_item(Attempt &attempt, std::string item);
    void on_reply(Attempt &attempt, Result<store::Message> reply);
    void on_failure(Attempt &attempt, const Status &failure);
    void end_ask(Attempt &attempt);
    void give_up(Attempt &attempt, const Status &failure);
    void end(Attempt &attempt, store::TaskEnd end);
    void erase(Attempt &attempt);
    void log(LogLevel level, const Attempt &attempt, const std::string &what);

    System &system_;
    const std::shared_ptr<TaskInbox> inbox_;
    const std::function<void()> on_news_;
    ProgressFeeds feeds_;
    std::map<int64_t, Attempt> all_;  // by serial
    std::deque<End> ends_;
    ProgressFeeds::Number last_number_ = 0;
    int64_t suspects_ = 0;
    Nanos all_suspects_at_ = 0;
};

}  // namespace motet::durable
