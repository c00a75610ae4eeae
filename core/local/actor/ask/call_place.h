// CallPlace notes which actor of this node has last received the message of an ask, and what has become of it there.
// Knows: one ref. Must never know: why the message waits.
#pragma once

#include <atomic>
#include <mutex>
#include <utility>

#include "core/base/spin_lock.h"
#include "core/local/message/actor_ref.h"

namespace motet {

// Any thread can use it.
class CallPlace {
  public:
    enum class Stage : uint8_t {
        queued,  // it waits for the handler, or that runs
        stashed,
        unanswered,  // the handler has returned, and the actor can still reply
        sent,        // to another node
    };
    struct Seen {
        Ref actor;  // can be empty
        Stage stage = Stage::queued;
    };

    // first: the caller keeps it alive, so that a message to its own target needs no further reference.
    explicit CallPlace(const ActorRef *first) : actor_(first) {}

    void note(Stage stage) {
        if (stage != stage_.load(std::memory_order_relaxed)) {
            stage_.store(stage, std::memory_order_relaxed);
        }
    }

    void note(const ActorRef &actor, Stage stage) {
        note(stage);
        if (&actor != actor_.load(std::memory_order_relaxed)) {
            Ref other = hold(&actor);  // the one before is freed after the lock is released
            const std::lock_guard lock(lock_);
            actor_.store(&actor, std::memory_order_relaxed);
            std::swap(held_, other);
        }
    }

    Seen seen() const {
        const std::lock_guard lock(lock_);
        return {hold(actor_.load(std::memory_order_relaxed)), stage_.load(std::memory_order_relaxed)};
    }

  private:
    std::atomic<const ActorRef *> actor_;  // changed under the lock
    Ref held_ MOTET_GUARDED_BY(lock_);
    mutable SpinLock lock_;
    std::atomic<Stage> stage_{Stage::queued};
};

}  // namespace motet
