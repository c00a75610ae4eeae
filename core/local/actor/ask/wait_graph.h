// WaitGraph knows which actors of this node await which asks. It explains timeouts, and finds cycles of asks.
//
// Once a second, it follows the waits from each such actor: to the actor that has the message of its ask, and so on. If
// the message is on another node, that node gets the trail so far, and continues. A trail that comes back to its first
// actor is a cycle. So each actor of a cycle finds it on its own node.
//
// It breaks one kind of cycle itself: an actor that stops or restarts waits for its descendants, so their asks to it
// fail. A last hook names its actor when it asks, so that ask fails at once. Other handlers are found after a second or
// two.
//
// Knows: the ActorMonitor, asks, their places. Must never know: transports, the rights of peers.
#pragma once

#include <cstdint>
#include <mutex>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "core/base/lock_check.h"
#include "core/local/actor/ask/call_place.h"
#include "core/local/actor/extensions.h"
#include "core/local/actor/monitor/report.h"

namespace motet {

class Ask;
class Cell;

// The actor in C or C++ whose PreRestart or PostStop runs on this thread.
class LastHook {
  public:
    explicit LastHook(const Cell &actor) : outer_(std::exchange(current_, &actor)) {}
    ~LastHook() { current_ = outer_; }
    LastHook(const LastHook &) = delete;
    LastHook &operator=(const LastHook &) = delete;

    static const Cell *actor() { return current_; }

  private:
    static constinit thread_local const Cell *current_ __attribute__((tls_model("initial-exec")));
    const Cell *const outer_;
};

// Any thread can use it.
class WaitGraph final : public Extension {
  public:
    explicit WaitGraph(System &system) : system_(system) {}

    // Called once for each system, before its first ask.
    static void add_to(System &system);
    static WaitGraph &of(System &system);

    // Returns a ref that fails an ask in the place of the target, if that waits for the end of the asker; otherwise
    // none.
    static Ref refuser_for(const Cell &asker, ActorRef &target);

    // Returns the end of the text of a timeout: "; its message is at ...". Empty if it would only repeat the target.
    std::string explain(Ask &ask, const std::string &target) const;

    // Returns the text of a wire::AskPlace for an ask of another node; empty if this node has passed the message on.
    // in_detail: false gives only the actor, and nothing about its other work.
    std::string report(const CallPlace::Seen &place, bool in_detail) const;

    // Continues a trail of another node, whose last ask has this place here.
    void follow(const CallPlace::Seen &place, uint64_t origin, std::vector<std::string> names) MOTET_OUTWARD;

  private:
    struct Cycle {
        ActorId actor;
        std::string text;
        bool is_first = false;  // by its name. Only that actor reports the cycle, so that only one node shows it
        Nanos found = 0;
        Nanos confirmed = 0;
    };

    void tick(std::vector<Problem> &problems) MOTET_OUTWARD;
    void walk(Ptr<Cell> actor, uint64_t origin, std::vector<std::string> names) MOTET_OUTWARD;
    void note_cycle(const Cell &actor, std::vector<std::string> names) MOTET_OUTWARD;

    Ptr<Ask> awaited_by(const Cell &actor) const;
    std::string cycle_of(const Cell &actor) const;

    // depth: how many waits lead to this ask. At the depth 0, a timeout is near, and other nodes were asked.
    std::string locate(Ask &ask, int depth) const;
    std::string describe(const CallPlace::Seen &place, int depth) const;

    System &system_;
    mutable std::mutex mutex_;
    // The keys are incarnations of actors, and the values of the first those of asks. References would keep the system.
    std::unordered_map<uint64_t, uint64_t> waits_ MOTET_GUARDED_BY(mutex_);
    std::unordered_map<uint64_t, Cycle> cycles_ MOTET_GUARDED_BY(mutex_);
};

}  // namespace motet
