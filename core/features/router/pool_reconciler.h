// PoolReconciler brings a pool back to its size and spread, and stops it in order.
//
// Requests only change what is wanted. One function, reconcile(), compares that with the routees that exist, and
// creates or retires the difference. The actor of the pool runs it after each event, and by a timer while something is
// pending. So the order of events does not matter, and a pool with nothing to do has no timer.
//
// It outlives a restart of that actor. Except for fill(), its functions run in a turn of the actor.
#pragma once

#include <functional>
#include <mutex>
#include <optional>
#include <set>
#include <string>

#include "core/features/router/pool_nodes.h"
#include "core/features/router/retirement.h"
#include "core/features/router/router.h"

namespace motet {

class PoolReconciler {
  public:
    // Creates a child of the pool. node: see PoolNode::address.
    using Factory = std::function<Result<Ptr<Cell>>(Cell &pool, const Address &node)>;

    PoolReconciler(RouterSettings settings, Factory make_routee);

    // Creates the first routees, in the thread that spawns the pool. After an error, the created ones remain.
    Status fill(Cell &pool);

    void reconcile(Cell &pool);

    // Each of these takes effect with the next reconcile().
    void adjust(int64_t change);                 // AdjustPoolSize
    void remove(const Cell &routee);             // RemoveRoutee has taken it out of the router
    void note_answer(Bytes payload, Nanos now);  // ActorIdentity
    void note_restart(Cell &pool);               // the routees have stopped with the previous instance
    void begin_stop(const TraceContext &cause);  // PoisonPill

  private:
    // The change of the list of the router that one run makes.
    struct Change {
        std::vector<Routee> joining;
        std::set<const ActorRef *> leaving;  // that list holds references to them
    };

    Status converge(Cell &pool, Nanos now);
    void forget_stopped(const System &system, Nanos now, Change &change);
    void follow_nodes(Cell &pool, Nanos now, Change &change);
    void run_resizer(Router &router, Nanos now, Change &change);
    Status apply_spread(Cell &pool, Nanos now, Change &change);
    void retire(const PoolNode &node, Ptr<Cell> routee, Change &change);
    void drain(Cell &pool);
    int64_t reachable_size();
    int64_t missing();
    bool has_resizer() const { return settings_.resizer.kind != ResizerKind::off; }
    int64_t least() const { return has_resizer() ? settings_.resizer.lower_bound : 1; }

    const RouterSettings settings_;
    const Factory make_routee_;

    std::mutex mutex_;  // for fill(), because the actor already runs
    PoolNodes nodes_;
    Retirement retirement_;
    int64_t wanted_;                          // routees. In a cluster, the members may have room for fewer
    int64_t given_up_ = 0;                    // routees that a failure has stopped, and that are not replaced
    std::string reason_;                      // why the last routee went missing
    std::optional<Nanos> next_resize_;        // nothing while the pool is idle
    uint64_t batches_ = 0;                    // of router.resizer.messages-per-resize, that the resizer has seen
    std::optional<TraceContext> stop_cause_;  // set while the pool drains
};

}  // namespace motet
