// ProcessGroups makes sure that a child process and its descendants end, because they may hold a GPU.
//
// The kernel kills these process groups when this object is cleared, or when this process ends in any way. So it needs
// no code of either process to run. The descendants are in the group of the child, unless one starts a group of its
// own, as with setsid(). The kernel does not announce that, so look_for_groups() must be called now and then. A daemon
// also leaves the tree of processes. It is recognized by a variable that it has inherited.
#pragma once

#include <sys/types.h>

#include <array>
#include <map>
#include <set>
#include <string>

#include "core/base/descriptor.h"

namespace motet {

class ProcessGroups {
  public:
    // Adds the group that a process leads. Returns false, and sets errno, if there is no descriptor for it.
    bool add(pid_t leader);

    // Adds the groups that the descendants of a child are in now. mark: "NAME=value", which only their environments
    // have. REQUIRES: the child has not been reaped.
    void look_for_groups(pid_t child, const std::string &mark);

    // Kills all processes of the groups.
    void clear() { lifelines_.clear(); }

  private:
    static constexpr size_t kMaxGroups = 128;  // each takes two descriptors

    std::map<pid_t, std::array<Descriptor, 2>> lifelines_;  // both ends of a pipe; see kill_at_hangup()
    std::set<pid_t> strangers_;                             // processes that are not descendants, and need no look
    std::set<pid_t> passed_;                                // those that the last look has not taken for descendants
};

}  // namespace motet
