// A Step is what one handler of a durable actor changes in the store. BatchBuilder joins steps into one transaction.
// Knows: which change replaces which. Must never know: actors, the store.
#pragma once

#include <algorithm>
#include <forward_list>
#include <list>
#include <map>

#include "core/base/pool_allocator.h"
#include "core/durable/step/fate.h"
#include "core/durable/step/layout.h"
#include "core/durable/step/step_history.h"
#include "core/durable/step/step_rows.h"
#include "core/store/store.h"

namespace motet::durable {

class RowFaults;

struct Step {
    static constexpr size_t kMaxBytes = size_t{16} << 20;

    StepNumber number = 0;
    uint32_t load = 0;                                        // how often its actor had lost its state before
    std::optional<std::shared_ptr<const store::State>> save;  // nullptr deletes the state
    std::vector<store::Post> posts;
    std::unique_ptr<StepRows> rows;              // nullptr: it changes none
    std::shared_ptr<RowFaults> row_faults;       // nullptr: it has read none
    std::vector<store::Reminder> reminders;      // in their order
    std::vector<store::TaskChange> tasks;        // in their order; each comes with a change of a reminder
    std::vector<store::TaskChange> new_tasks;    // those of `tasks` that must not replace a stored one
    std::map<std::string, bool> has_task;        // by the names that it has changed; "": it has canceled all
    std::map<std::string, int32_t> task_starts;  // by name; only counted if it has a handled message
    std::forward_list<std::string> task_ids;     // for which its handler has asked
    std::unique_ptr<store::Message> handled;     // the stored message that caused it
    std::unique_ptr<store::Message> reply;       // to that message; see make_reply()
    std::vector<store::Receipt> receipts;        // of calls with derived idempotency keys; the last is its own
    std::optional<Fate> fate;                    // of that message, if it has failed
    std::string error;                           // with which it has failed
    std::string message_id;                      // of that message, once its handler has asked for it
    bool starts_instance = false;
    bool is_rejection = false;  // it stands for a step that the store has rejected; see DurableActor::lose()
    bool keeps_place = false;   // the end of its actor has cut it off, so its message neither pauses nor is passed
    bool checks_rows = false;   // that it replaces; see RowChecks
    bool is_last = false;       // it is that of PostStop
    size_t bytes = 0;
    store::Millis now = 0;  // 0 until its handler needs the time; see StepRef::now()

    StepRows &changed_rows() { return *(rows ? rows : rows = std::make_unique<StepRows>()); }
    bool has_deleted() const { return std::ranges::any_of(reminders, &store::Reminder::cancels_all); }

    bool comes_again() const { return fate && durable::comes_again(*fate); }  // its message does

    bool awaits_row_checks() const { return checks_rows && rows; }

    bool changes_store() const {
        return save || handled || rows || !receipts.empty() || !posts.empty() || !reminders.empty();
    }
};

// Gives a reminder the content of a change that keeps its time. Returns false if the change ends it instead.
bool renew(store::Message &reminder, const store::Reminder &change);

// The writer reads due reminders ahead of time, so a step can cancel or replace one that is already in memory. The old
// reminder must not arrive after that step, so this removes it. One that is only renewed keeps its place.
void apply_reminders(const Step &step, std::list<store::Message> &messages);

// Returns how long a message waits after it has failed. earlier: the attempts before that one.
Nanos pause_after(int32_t earlier);

class BatchBuilder {
  public:
    explicit BatchBuilder(store::Millis now) { batch_.now = now; }

    store::Batch &batch() { return batch_; }

    // Returns false if the step needs the name of a task that this batch starts, which only a later batch can check.
    bool can_add(const store::ActorId &actor, const Step &step) const;

    // REQUIRES: each actor has one ActorId, which outlives the builder.
    void add(const store::ActorId &actor, const Step &step, int64_t upload = 0);
    void add_rows(const store::ActorId &actor, const Layout &layout, const Step &step) {
        if (step.rows || step.has_deleted()) {
            rows_.add(batch_.rows, actor, layout, step.rows.get(), step.has_deleted());
        }
    }

  private:
    void add_handled(const Step &step);
    void add_tasks(const store::ActorId &actor, const Step &step);
    void add_reminder(const store::ActorId &actor, const store::Reminder &change);

    store::Batch batch_;
    RowBatcher rows_;
    PooledMap<size_t> saves_;  // their positions in the batch, by the address of the ActorId
    std::map<std::tuple<const store::ActorId *, std::string, bool>, size_t> reminders_;
    std::map<std::pair<const store::ActorId *, std::string>, bool> has_task_;  // as in Step
};

}  // namespace motet::durable
