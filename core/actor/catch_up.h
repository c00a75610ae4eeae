// CatchUp lets the actors of users handle their waiting messages before the system stops them.
//
// It puts a mark at the end of each mailbox that is not empty: a Terminated of CatchUp itself. No actor watches it, so
// an actor that reaches the mark answers with an unwatch. The next round finds the messages that the actors have sent
// each other meanwhile. The number of rounds is limited, because some actors always have work.
//
// Knows: actors, their mailboxes. Must never know: why the system stops.
#pragma once

#include <functional>
#include <mutex>
#include <unordered_set>
#include <vector>

#include "core/actor/cell.h"
#include "core/base/lock_check.h"

namespace motet {

class CatchUp final : public ActorRef {
  public:
    // Calls done once, on any thread.
    static void begin(System &system, std::function<void()> done);

    // ActorRef
    Code deliver(Envelope *envelope) override;
    void deliver_system(SystemMessage *message) override;
    System &system() const override { return system_; }
    std::string path() const override;
    uint64_t incarnation() const override { return 0; }

  private:
    static constexpr int kRounds = 8;

    CatchUp(System &system, std::function<void()> done) : system_(system), done_(std::move(done)) {}
    void next_round();
    std::vector<Ptr<Cell>> busy_actors() const;

    System &system_;
    std::function<void()> done_;
    int round_ = 0;
    std::mutex mutex_;
    std::unordered_set<const ActorRef *>
        behind_ MOTET_GUARDED_BY(mutex_);  // the actors that have not reached their mark
};

}  // namespace motet
