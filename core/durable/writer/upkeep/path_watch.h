// PathWatch sends the heartbeats by which other nodes, and `motet state`, know that the paths of this node are hosted.
// That works without a cluster too.
//
// The same heartbeats show whether another cluster runs a path. Two clusters know nothing of each other, so each would
// claim the partitions again whenever it has lost them.
//
// A claim names the cluster of its node. But a node can take its partitions into another cluster, as when it has begun
// alone and becomes a seed node. Its new peers must then not take it for a rival, and the nodes of its former cluster
// must.
// Knows: when a node counts as running. Must never know: members, the kind of store.
#pragma once

#include <map>
#include <string>

#include "core/durable/job/jobs.h"
#include "core/durable/writer/hosted/partition_writer.h"
#include "core/local/actor/system.h"
#include "core/store/store.h"

namespace motet::durable {

constexpr store::Millis kHeartbeatLasts = 12'000;  // cli/state.cpp waits for that

class PathWatch {
  public:
    PathWatch(System &system, store::StoreCommits &store, std::string store_name)
        : system_(system), store_(store), store_name_(std::move(store_name)) {}

    // Adds its job only if that is due. Call it before a claim.
    void heartbeat(Jobs &jobs, const std::string &node);

    // This node has made its last commit, so it ends its heartbeat. Then no operator or next cluster takes it for a
    // host.
    void withdraw(Jobs &jobs, const std::string &node);

    // Returns whether this node may claim partitions of a path, which it may not while another cluster runs it.
    Result<bool> admits(const Layout &layout, int32_t cluster);

    // Gives the claims of this node its present cluster, if that has changed. REQUIRES: no batch is open.
    Status follow_cluster(Hosted &hosted);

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
    store::StoreCommits &store_;
    const std::string store_name_;
    Nanos heartbeat_at_ = 0;
    Nanos in_turn_at_ = 0;
    UnderWay heartbeats_;
    Nanos follow_at_ = 0;
    bool is_in_cluster_ = false;
    std::map<std::string, Refusal> refusals_;  // by path
};

}  // namespace motet::durable
