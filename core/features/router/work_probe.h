// WorkProbe finds out whether an actor of this node and its descendants still have work: a message, a handler that
// waits for a future, or a timer.
//
// Only a turn of an actor may read its stash and timers. An actor returns a CatchUpMark to its sender within a turn, so
// the probe sends one to each actor, and reads them when it comes back.
#pragma once

#include <atomic>
#include <vector>

#include "core/local/actor/cell.h"

namespace motet {

class WorkProbe final : public ActorRef {
  public:
    enum class Result { pending, has_work, no_work };

    // deadline: a timer that is due after this time does not count.
    static Ptr<WorkProbe> start(Cell &actor, Nanos deadline);

    Result result() const;

    // ActorRef
    Code deliver(Envelope *mark) override;
    void deliver_system(SystemMessage *message) override { delete message; }
    System &system() const override { return system_; }
    std::string path() const override;
    uint64_t incarnation() const override { return 0; }

  private:
    WorkProbe(System &system, Nanos deadline) : system_(system), deadline_(deadline) {}

    System &system_;
    const Nanos deadline_;
    std::vector<Ptr<Cell>> actors_;  // constant once the marks are sent
    std::atomic<size_t> without_work_{0};
    std::atomic<bool> has_work_{false};
};

}  // namespace motet
