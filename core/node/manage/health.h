// Health reports whether a node is alive, and whether it is ready for work. An orchestrator asks this before it
// restarts a process or sends work to it.
#pragma once

#include <functional>
#include <map>
#include <mutex>
#include <string>

#include "core/base/lock_check.h"
#include "core/local/actor/system.h"
#include "core/local/shutdown/coordinated_shutdown.h"

namespace motet {

class Health {
  public:
    // The role of a node in its cluster.
    enum class Part { none, member, client };

    // hindrance: returns why the node cannot work with the other members now; empty: it can.
    Health(System &system, const CoordinatedShutdown &shutdown, Part part, std::function<std::string()> hindrance)
        : system_(system), shutdown_(shutdown), part_(part), hindrance_(std::move(hindrance)) {}

    // Returns INVALID_STATE if only a restart can help: for health.stalled-after, handlers have blocked a dispatcher,
    // or have blocked while none has ended. "blocking" and "pinned" do not count, because their actors may block.
    // Without with_names, the reason has no names of actors or keys.
    Status alive(bool with_names = true) const;

    // Returns INVALID_STATE if the node should get no work. It shuts down, is not an up member, may not act, does not
    // reach half of the members, has divided the partitions in another way than the others, lacks its store, or has a
    // problem. A client needs a recent answer of a member instead of a membership.
    Status ready() const;

    // Returns whether it is normal that the node is not ready, as in each rolling update.
    bool starts_or_ends() const { return shutdown_.reason() || system_.clock().mono() - started_at_ < 15 * kSecond; }

    // Stores a problem of a part of the program; empty: removes it. Errors: INVALID, QUEUE_FULL.
    Status report(const std::string &part, const std::string &problem);

  private:
    System &system_;
    const CoordinatedShutdown &shutdown_;
    const Part part_;
    const Nanos started_at_ = system_.clock().mono();
    const std::function<std::string()> hindrance_;
    mutable std::mutex mutex_;
    std::map<std::string, std::string> problems_ MOTET_GUARDED_BY(mutex_);  // by part
};

}  // namespace motet
