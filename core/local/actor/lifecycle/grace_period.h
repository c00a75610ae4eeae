// GracePeriod lets asks and streams end before a planned stop would cut them: the close of a node, the move of an
// entity, or the removal of a routee.
//
// A mailbox does not show this work, because the producer of a stream runs outside of the turns of its actor, and an
// actor can reply long after its handler. But each open call is in a table, and knows which actor has it. So while
// something waits, a timer reads these tables. Calls pay nothing for that at other times, and one reading serves all
// the entities that move at once.
//
// A stream that outlasts the grace period is canceled before its actor is stopped. So its producer can clean up or
// save, and a durable actor, whose stream is one step, becomes free for its last step.
//
// Knows: open calls, the tree of actors. Must never know: why actors stop, or where the callers are.
#pragma once

#include <atomic>
#include <functional>
#include <mutex>
#include <vector>

#include "core/base/lock_check.h"
#include "core/local/actor/cell.h"
#include "core/local/actor/extensions.h"
#include "core/local/dispatch/timers.h"

namespace motet {

// Any thread can use it. Each done is called once, on any thread, unless the system closes before.
class GracePeriod final : public Extension {
  public:
    // Calls done when the calls that an actor and those below it have now are over. After the longest time, it
    // cancels the streams among them, and calls done.
    void await_actor(Cell &actor, Nanos longest, std::function<void()> done);

    // Calls done when the calls that this node has received or made are over. The node soon refuses new streams, which
    // it could not finish. The caller limits the time.
    void await_node(System &system, std::function<void()> done);

    // The node has no more time, so its streams are canceled.
    static void cancel_all_streams(System &system);

    // The node must end at once, so await_node() waits no longer.
    void waive() { is_waived_.store(true); }

    // The timers have ended. Drops all that wait, because they keep the system in memory.
    void abandon();

  private:
    struct Waiter {
        Ptr<Cell> actor;  // none: the whole node
        Nanos cutoff;     // later calls do not count
        Nanos deadline;
        std::function<void()> done;
        bool was_quiet = false;  // the last reading has found only calls that make no progress
    };

    void add(System &system, std::vector<Waiter> waiters, Nanos delay);
    void check(System &system, std::vector<Waiter> waiters);

    std::atomic<bool> is_waived_{false};
    std::mutex mutex_;
    std::vector<Waiter> waiters_ MOTET_GUARDED_BY(mutex_);  // the timer is set while there are any
    Ptr<System> system_ MOTET_GUARDED_BY(mutex_);           // for the timer
    Timer timer_ MOTET_GUARDED_BY(mutex_);
    bool is_closed_ MOTET_GUARDED_BY(mutex_) = false;
};

// Called when an actor takes a StopAfterCalls. Returns true if it must not stop yet. It then gets a PoisonPill later.
bool delay_stop_for_calls(Cell &cell);

}  // namespace motet
