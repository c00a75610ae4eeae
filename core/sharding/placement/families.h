// Families checks that the partitions of this node agree with the others of their family. Each node checks its own, and
// the layout of each path is equal on all nodes. So the whole cluster places a family together.
//
// Knows: the settings of the partitions that run here. Must never know: members.
#pragma once

#include <map>
#include <mutex>
#include <string>

#include "core/base/lock_check.h"
#include "core/local/actor/cell.h"
#include "core/sharding/placement/partition_settings.h"

namespace motet {

// All methods can be called from any thread.
class Families {
  public:
    // Checks partitions that are about to be spawned under a path. Errors: BAD_VALUE.
    Status check(const std::string &path, const PartitionSettings &settings) const;

    // Checks that only the first path of a family has a share. Errors: BAD_VALUE.
    static Status check_share(const std::string &path, const std::vector<std::string> &family, const Share &share);

    // Notes partitions, which count until their actor has stopped.
    void add(const std::string &path, const PartitionSettings &settings, Ptr<Cell> actor);

    // Releases all actors, and keeps no further ones.
    void close();

  private:
    struct Spawned {
        PartitionSettings settings;
        Ptr<Cell> actor;
    };

    mutable std::mutex mutex_;
    std::map<std::string, Spawned> spawned_ MOTET_GUARDED_BY(mutex_);  // by path
    bool closed_ MOTET_GUARDED_BY(mutex_) = false;
};

}  // namespace motet
