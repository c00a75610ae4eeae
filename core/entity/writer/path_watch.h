// The path of a durable actor names its state. If a release changes the path, the actors start empty, and the old
// states lie in the store unnoticed. PathWatch finds such paths. It also sends the heartbeats by which other nodes, and
// `motet state`, know that the paths of this node are hosted. That works without a cluster too.
//
// The same heartbeats show whether another cluster runs a path. Two clusters know nothing of each other, so each would
// claim the partitions again whenever it has lost them.
// Knows: for how long a path may be without a node. Must never know: members, the kind of store.
#pragma once

#include <map>
#include <string>

#include "core/entity/step/writer_queue.h"
#include "core/local/actor/system.h"
#include "core/store/store.h"

namespace motet::durable {

constexpr store::Millis kHeartbeatLasts = 12'000;  // cli/state.cpp waits for that

class PathWatch {
  public:
    PathWatch(System &system, const WriterQueue &queue, store::Store &store)
        : system_(system), queue_(queue), store_(store) {}

    // Both make their request only if it is due, and return the error of the store. Call heartbeat() before a claim.
    Status heartbeat(const std::string &node);
    // problem gets a sentence about the paths that have long been without a node, or an empty text.
    Status survey(std::string &problem);

    // This node has made its last commit, so a cluster that starts now need not wait to see whether it still runs.
    void withdraw(const std::string &node);

    // Returns whether this node may claim partitions of a path, which it may not while another cluster runs it.
    Result<bool> admits(const std::string &path, int32_t cluster);
    // Returns a sentence if another cluster keeps this node from claiming; otherwise an empty text.
    std::string describe_rival() const;

  private:
    struct Refusal {
        std::string node;
        Nanos since = 0;
        Nanos checked_at = 0;
        bool is_confirmed = false;  // that node has sent further heartbeats, so it runs
        int absent = 0;             // in how many checks in a row
    };

    System &system_;
    const WriterQueue &queue_;
    store::Store &store_;
    Nanos heartbeat_at_ = 0;
    Nanos survey_at_ = 0;
    bool is_in_cluster_ = false;
    std::map<std::string, Refusal> refusals_;  // by path
    std::map<std::string, int> unhosted_;      // in how many surveys in a row
};

}  // namespace motet::durable
