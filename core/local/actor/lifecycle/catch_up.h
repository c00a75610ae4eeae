// CatchUp lets an actor and all actors below it handle their waiting messages before they are stopped.
//
// It puts a CatchUpMark at the end of each mailbox that is not empty, and the actor sends it back when it reaches it.
// It also watches the actor, which may stop before. The next round finds the messages that the actors have sent each
// other meanwhile, for as long as Rounds admits one. An actor in the pause of a restart is not awaited. The StandIn of
// a child on another node returns its mark when that child has caught up.
//
// Knows: actors, their mailboxes. Must never know: why they stop.
#pragma once

#include <functional>
#include <mutex>
#include <unordered_set>
#include <vector>

#include "core/base/lock_check.h"
#include "core/local/actor/cell.h"
#include "core/local/actor/lifecycle/rounds.h"

namespace motet {

class CatchUp final : public ActorRef {
  public:
    // What happens with actors that have messages, but may not handle them now. avoided: as skipped, and all
    // proxies are left out with the actors behind them, because their gates close for good while they move.
    enum class Blocked { skipped, awaited, avoided };

    // Calls done once, on any thread. root can be none. earlier: one that has looked at the same actors before.
    static Ptr<CatchUp> begin(System &system, Ptr<Cell> root, Blocked blocked, std::function<void()> done,
                              const CatchUp *earlier = nullptr);

    // Returns whether a child on another node has not caught up yet.
    bool awaits_other_node() const;

    // ActorRef
    Code deliver(Envelope *envelope) override;
    void deliver_system(SystemMessage *message) override;
    System &system() const override { return system_; }
    std::string path() const override;
    // Several of these can watch one actor at once, so each needs an identity of its own.
    uint64_t incarnation() const override { return reinterpret_cast<uintptr_t>(this); }

  private:
    CatchUp(System &system, Ptr<Cell> root, Blocked blocked, std::function<void()> done, Rounds rounds)
        : system_(system), root_(std::move(root)), blocked_(blocked), done_(std::move(done)),
          rounds_(std::move(rounds)) {}
    void next_round();
    void stop_waiting_for(const ActorRef *actor);
    std::vector<Ptr<Cell>> choose_actors();

    System &system_;
    Ptr<Cell> root_;  // until it is done, because its watchers can hold this object
    const Blocked blocked_;
    std::function<void()> done_;
    Rounds rounds_;
    mutable std::mutex mutex_;
    Rounds::Actors restless_ MOTET_GUARDED_BY(mutex_);  // once it is done
    std::unordered_set<const ActorRef *>
        behind_ MOTET_GUARDED_BY(mutex_);  // the actors that have not reached their mark
};

// Sends a mark back, in a turn of the actor that has it.
void return_mark(Cell &cell, const Envelope &mark);

// Carries out SystemKind::return_marks: an actor that pauses returns its marks without handling what is before them.
void return_marks(Cell &cell);

}  // namespace motet
