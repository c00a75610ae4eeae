// TaskServer is an actor that serves one kind of tasks, with the children that run their handlers. After spawn(), only
// the thread of the store uses it.
// Knows: its free places, and how its attempts have ended. Must never know: the store.
#pragma once

#include <map>
#include <set>

#include "core/durable/step/layout.h"
#include "core/local/actor/ask/ask.h"
#include "core/local/actor/cell.h"

namespace motet::durable {

class TaskServer {
  public:
    // Creates the actor and its first child. on_stop is called on any thread. Errors: those of Spawner::create().
    static Result<std::shared_ptr<TaskServer>> spawn(Cell &parent, const Props &props, ActorName name,
                                                     const TaskSettings &settings, std::function<void()> on_stop);

    TaskServer(Ptr<Cell> actor, Ptr<const Props> of_children, const TaskSettings &its_settings);

    const std::string kind;
    const TaskSettings settings;

    const Ptr<Cell> &actor() const { return actor_; }
    bool is_stopped() const { return actor_->stopped(); }
    bool is_stopping() const { return actor_->children().is_closed(); }

    // Return the places that count against the limit of the cluster, and those that are free. An attempt that hangs has
    // none, or a single one could stall a node with a limit of 1. It still has its thread, so a server bears only as
    // many of them as its limit.
    int32_t places(Nanos now) const { return busy_ - hanging(now); }
    int32_t free_places(Nanos now) const;

    // is_braked: it is failing, and the server of another node is not.
    int32_t room(Nanos now, bool is_braked) const;

    // Returns the child for one attempt, which has its place until give_back().
    Result<Ptr<Cell>> take();
    void give_back(Ptr<Cell> child);

    // An attempt was canceled, and its handler still runs. From that time on it counts as hanging, until it returns.
    void note_canceled(Nanos hangs_at, int64_t group, const std::string &task);
    void note_returned(Nanos hangs_at, int64_t group);

    // Adds the groups of the canceled attempts that still have their places.
    void add_groups_in_grace(std::vector<int64_t> &groups, Nanos now) const;
    const std::string &last_canceled() const { return last_canceled_; }

    // Returns a word that is the same for all servers that understand the same tasks.
    const std::string &release();

    // Returns true once if no attempt has begun or ended for so long that the log should say why.
    bool has_stalled(Nanos now);

    // A broken server fails at once, so it is always free, and would use up the attempts of good tasks. While it is
    // braked, it takes only single tasks as probes, at growing gaps. A probe that outlasts its gap counts as a good
    // sign.
    void note_success() { health_ = {}; }
    void note_failure(Nanos now);
    void note_probe(Nanos now);
    bool is_failing(Nanos now) const;

    // The brake alone cannot protect a task with few attempts, because these can be used up before it engages, or by
    // its probes. So a server knows the tasks that no other one has had, as long as it has no success itself.
    // runs: store::Task::runs, which includes the present run.
    void note_left_waiting(int64_t serial, int32_t runs);
    bool has_had_all_runs(int64_t serial, int32_t runs) const;

    // Takes no task for a while, because it has given one back without a run. That says nothing about its health.
    void rest(Nanos until);

  private:
    int32_t hanging(Nanos now) const;

    const Ptr<Cell> actor_;
    const Ptr<const Props> of_children_;
    std::vector<Ptr<Cell>> idle_;
    uint64_t created_ = 0;
    int32_t busy_ = 0;
    std::multiset<std::pair<Nanos, int64_t>> hang_times_;  // each with its group
    std::string last_canceled_;
    struct {
        int32_t failures = 0;  // in a row
        bool is_probing = false;
        Nanos gap = 0;
        Nanos gap_ends = 0;
        std::map<int64_t, int32_t> sole_runs;  // by serial

        bool has_good_probe(Nanos now) const { return is_probing && now >= gap_ends; }
    } health_;
    Nanos rests_until_ = 0;
    Nanos changed_at_ = INT64_MAX;  // when a place was last taken or freed, until has_stalled() has said so
    std::string release_;
    uint64_t revision_ = UINT64_MAX;  // of the declarations from which it comes
};

}  // namespace motet::durable
