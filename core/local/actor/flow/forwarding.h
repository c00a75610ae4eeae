// Forwarding belongs to an actor of the engine that passes messages on: a proxy, a parent of entities, or the stand-in
// of a remote child. It shows senders on any thread where their messages would go next, and which backlogs are full.
#pragma once

#include <atomic>
#include <set>
#include <string>

#include "core/base/lock_check.h"
#include "core/base/spin_lock.h"
#include "core/local/message/actor_ref.h"

namespace motet {

class Cell;

class Forwarding {
  public:
    // One backlog of the actor, whose messages have these limits: its stash capacity, and the size of a mailbox.
    // Only turns of the actor use it.
    class Backlog {
      public:
        // entity: the lasting path of the only one that it holds up; empty: it holds up all.
        explicit Backlog(std::string entity = {}) : entity_(std::move(entity)) {}

        // Says how much waits now. REQUIRES: the last call says that nothing does.
        void set(Cell &owner, int64_t messages, int64_t bytes);
        bool is_full() const { return is_full_; }

      private:
        const std::string entity_;
        int64_t messages_ = 0;
        bool is_full_ = false;
    };

    explicit Forwarding(Cell &owner) : owner_(owner) {}

    // Sets the receiver of the next messages; nullptr: they wait, or are dropped. REQUIRES: a turn of the actor.
    void set_next(ActorRef *next);

    Code check_room(Room &room) MOTET_OUTWARD;

    std::atomic<bool> is_borrowed{false};  // a sender has the turn of this proxy, or tries to take it; see proxy.h

  private:
    Cell &owner_;
    std::atomic<int64_t> waiting_{0};  // in all backlogs
    const ActorRef *last_set_ = nullptr;
    SpinLock lock_;
    Ref next_ MOTET_GUARDED_BY(lock_);
    std::multiset<std::string, std::less<>> full_ MOTET_GUARDED_BY(lock_);  // the entities of the full backlogs
};

}  // namespace motet
