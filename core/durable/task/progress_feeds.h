// ProgressFeeds keeps the items that the streams of tasks have produced on this node, and tells their entities of them.
// core/durable/step/progress.h has the protocol. A feed begins with its first item, and can outlast its attempt.
// Knows: what each entity has. Must never know: the store, handlers.
#pragma once

#include <map>
#include <set>

#include "core/durable/step/progress.h"
#include "core/durable/step/step_tasks.h"
#include "core/durable/task/task_inbox.h"
#include "core/local/actor/system.h"

namespace motet::durable {

class ProgressFeeds {
  public:
    using Number = uint64_t;  // of an attempt on this node

    // on_doubt is called when an entity says that a task has ended which still runs here.
    ProgressFeeds(System &system, std::shared_ptr<TaskInbox> inbox, std::function<void()> on_doubt)
        : system_(system), inbox_(std::move(inbox)), on_doubt_(std::move(on_doubt)) {}

    // Errors: TOO_LARGE if the task has too much progress; QUEUE_FULL if this node has.
    Status add(Number number, const store::Task &task, bool is_of_entity, std::string item);
    std::span<const std::string> items(Number number) const;

    // One of these ends each attempt. The last one calls `then` when the entity has all items, or cannot get them now.
    void withdraw(Number number);
    void succeed(Number number);
    void fail(Number number, std::function<void()> then);

    // Sends what is due, and returns when to call it again.
    Nanos advance(Nanos now);

  private:
    struct Feed {
        enum class Stage : uint8_t { runs, has_succeeded, has_failed };
        Ref entity;  // nullptr: its actor is none
        std::string task;
        std::string type;
        Progress head;  // without its texts and items
        std::vector<std::string> items = {};
        size_t bytes = 0;
        size_t known = 0;  // of its items, by the entity
        Stage stage = Stage::runs;
        bool is_asking = false;
        bool has_sent_items = false;  // with the last ask
        Nanos at = 0;                 // its entry in due_; 0: none
        Nanos failed_at = 0;
        std::function<void()> then = {};
    };

    void schedule(Number number, Feed &feed, Nanos time);
    void ask(Number number, Feed &feed, bool is_withdrawn);
    void on_answer(Number number, std::optional<ProgressAnswer> answer);
    void erase(Number number);

    System &system_;
    const std::shared_ptr<TaskInbox> inbox_;
    const std::function<void()> on_doubt_;
    std::map<Number, Feed> feeds_;
    std::set<std::pair<Nanos, Number>> due_;
    size_t bytes_ = 0;
};

}  // namespace motet::durable
