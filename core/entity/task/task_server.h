// TaskServer is an actor that serves one kind of tasks, with the children that run their handlers. After spawn(), only
// the thread of the store uses it.
// Knows: its free places, and how its attempts have ended. Must never know: the store.
#pragma once

#include "core/entity/step/layout.h"
#include "core/local/actor/cell.h"

namespace motet::durable {

class TaskServer {
  public:
    // Creates the actor and its first child. on_stop is called on any thread. Errors: those of Spawner::spawn_from().
    static Result<std::shared_ptr<TaskServer>> spawn(Cell &parent, const Props &props, ActorName name,
                                                     const TaskSettings &settings, std::function<void()> on_stop);

    TaskServer(Ptr<Cell> actor, Ptr<const Props> of_children, const TaskSettings &its_settings);

    const std::string kind;
    const TaskSettings settings;

    const Ptr<Cell> &actor() const { return actor_; }
    bool is_stopped() const { return actor_->stopped(); }
    bool has_free_place() const { return busy_ < settings.limit; }
    int32_t room(Nanos now) const { return now < rests_until_ ? 0 : settings.limit - busy_; }

    // Returns the child for one attempt, which has its place until give_back().
    Result<Ptr<Cell>> take();
    void give_back(Ptr<Cell> child);

    // Returns a mark for is_alone_since(), or 0 if other attempts run. It follows take().
    uint64_t mark() const { return busy_ == 1 ? taken_ : 0; }
    bool is_alone_since(uint64_t mark) const { return mark == taken_; }

    // Returns whether an ask has failed because the worker process that had it has ended.
    bool is_crash(const Status &failure) const;

    // A broken server fails at once, so it is always free, and would use up the attempts of good tasks. It counts as
    // failing for a time that doubles with each failure in a row.
    void note_outcome(bool has_answered, Nanos now);
    bool is_failing(Nanos now) const { return now < failing_until_; }

    // The task can have been to blame instead. So for other nodes, it fails only until it is busy with another one.
    bool looks_failing(Nanos now) const { return is_failing(now) && taken_ == taken_at_failure_; }

    // Takes no task for a while, because its children accept none.
    void rest(Nanos until) { rests_until_ = until; }

  private:
    const Ptr<Cell> actor_;
    const Ptr<const Props> of_children_;
    const bool shares_child_;  // a pool or worker process takes all attempts
    std::vector<Ptr<Cell>> idle_;
    uint64_t created_ = 0;
    uint64_t taken_ = 0;
    uint64_t taken_at_failure_ = 0;
    int32_t busy_ = 0;
    int32_t failures_ = 0;
    Nanos failing_until_ = 0;
    Nanos rests_until_ = 0;
};

}  // namespace motet::durable
