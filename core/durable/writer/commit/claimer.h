// Claimer claims the partitions that have come to this node, or have lost their claims, as soon as their paths may run.
// Knows: which partitions to claim next, and how many at once. Must never know: how a claim ends, batches.
#pragma once

#include "core/durable/writer/commit/fence.h"
#include "core/durable/writer/upkeep/path_watch.h"

namespace motet::durable {

class Claimer {
  public:
    Claimer(System &system, WriterQueue &queue, store::StoreCommits &store, Fence &fence, PathWatch &paths,
            TableUpkeep &upkeep)
        : system_(system), queue_(queue), store_(store), fence_(fence), paths_(paths), upkeep_(upkeep) {}

    // Makes at most one request for claims. If their tables need a job, the request follows the answer of the last one.
    Status claim(Round &round);

  private:
    Status choose(Round &round);
    void decide(bool may_claim, Nanos now);
    void postpone_path(Round &round);
    Status send(Round &round);
    Status take_ignored(const Layout &layout, const std::vector<store::IgnoredField> &all);

    System &system_;
    WriterQueue &queue_;
    store::StoreCommits &store_;
    Fence &fence_;
    PathWatch &paths_;
    TableUpkeep &upkeep_;
    size_t claims_at_once_ = 4;
    std::deque<PartitionWriter *> undecided_;  // this and the next: of the request that it prepares
    std::vector<store::Claim> chosen_;
};

}  // namespace motet::durable
