// Milestones are the points that the membership of a node passes once. Callers wait for them with a function.
#pragma once

#include <array>
#include <functional>
#include <mutex>
#include <vector>

#include "core/base/lock_check.h"

namespace motet {

enum class Milestone {
    up,       // the node is Up, and may act unless the others do not allow that soon
    leaving,  // the node is Leaving, or its membership has ended
    exiting,  // the node is Exiting, or its membership has ended
    ended,    // the node is no longer a member
    removed   // the node is no longer a member, or the cluster is stopped
};

// All functions may be called from any thread.
class Milestones {
  public:
    // Calls back once, as soon as the milestone has passed. Never calls back after close().
    void when(Milestone milestone, std::function<void()> call);

    void pass(Milestone milestone);

    // Drops the calls that still wait.
    void close();

  private:
    struct Point {
        bool passed = false;
        std::vector<std::function<void()>> waiting;
    };

    std::mutex mutex_;
    std::array<Point, 5> points_ MOTET_GUARDED_BY(mutex_);
    bool closed_ MOTET_GUARDED_BY(mutex_) = false;
};

}  // namespace motet
