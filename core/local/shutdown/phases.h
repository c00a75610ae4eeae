// Phases are the steps of a coordinated shutdown in the order in which they run: the standard ones, and those of the
// user.
// Knows: names, dependencies, settings. Must never know: tasks, time.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "core/base/clock.h"
#include "core/base/config/config.h"

namespace motet {

// The phases with tasks of the engine.
namespace phases {
constexpr std::string_view before_cluster_shutdown = "before-cluster-shutdown";
constexpr std::string_view tasks_done = "tasks-done";
constexpr std::string_view cluster_leave = "cluster-leave";
constexpr std::string_view cluster_exiting = "cluster-exiting";
constexpr std::string_view calls_done = "calls-done";
constexpr std::string_view cluster_exiting_done = "cluster-exiting-done";
constexpr std::string_view cluster_shutdown = "cluster-shutdown";
constexpr std::string_view before_actor_system_terminate = "before-actor-system-terminate";
constexpr std::string_view actor_system_terminate = "actor-system-terminate";
}  // namespace phases

struct Phase {
    std::string name;
    Nanos timeout = 0;
    bool recover = true;      // after a failure or timeout, the next phase begins
    bool enabled = true;      // its tasks run
    Nanos least = 0;          // its shortest time, even if the close has no time left
    bool takes_rest = false;  // without a timeout of its own, it can use all the time of the close
    bool can_grow = false;    // without a timeout of its own, see ShutdownSequence::prolong()

    friend bool operator==(const Phase &left, const Phase &right) = default;
};

// Returns the phases from the settings "shutdown.*", each after its dependencies. The last one is
// actor-system-terminate. Errors: BAD_VALUE (an unknown phase, a circle, or a phase after the last one).
Result<std::vector<Phase>> phases_from(const Config &config);

}  // namespace motet
