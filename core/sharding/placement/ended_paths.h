// A member keeps the record of a singleton that has ended there, so that no other member starts it again. EndedPaths
// deletes the oldest of these records, which lets a node have any number of singletons over its life.
// Knows: the order in which paths have ended. Must never know: actors.
#pragma once

#include <deque>
#include <mutex>
#include <string>

#include "core/base/lock_check.h"
#include "core/cluster/driver/cluster.h"

namespace motet {

// Any thread can use it.
class EndedPaths {
  public:
    void add(std::string path);
    void remove(const std::string &path);

    // Makes room for a path beside so many others that have actors here. Errors: TOO_LARGE.
    Status make_room(Cluster &cluster, const std::string &path, size_t others);

  private:
    std::mutex mutex_;
    std::deque<std::string> paths_ MOTET_GUARDED_BY(mutex_);  // the oldest first
};

}  // namespace motet
