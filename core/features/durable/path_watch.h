// The path of a durable actor names its state. If a release changes the path, the actors start empty, and the old
// states lie in the store unnoticed. PathWatch finds such paths. It also sends the heartbeats by which other nodes, and
// `motet state`, know that the paths of this node are hosted. That works without a cluster too. Knows: for how long a
// path may be without a node. Must never know: members, the kind of store.
#pragma once

#include <map>
#include <string>

#include "core/features/durable/store/store.h"
#include "core/features/durable/writer_queue.h"
#include "core/local/actor/system.h"

namespace motet::durable {

class PathWatch {
  public:
    PathWatch(System &system, const WriterQueue &queue, store::Store &store)
        : system_(system), queue_(queue), store_(store) {}

    // Both make their request only if it is due, and return the error of the store. Call heartbeat() before a claim.
    Status heartbeat(const std::string &node);
    // problem gets a sentence about the paths that have long been without a node, or an empty text.
    Status survey(std::string &problem);

  private:
    System &system_;
    const WriterQueue &queue_;
    store::Store &store_;
    Nanos heartbeat_at_ = 0;
    Nanos survey_at_ = 0;
    std::map<std::string, int> unhosted_;  // in how many surveys in a row
};

}  // namespace motet::durable
