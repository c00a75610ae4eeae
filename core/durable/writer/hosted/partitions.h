// Partitions has the partitions that this node hosts, and knows when the next of them needs the writer.
//
// A node has thousands of them, and most are idle. So the passes of the writer visit only the active ones, and are left
// out until one of these is due. One rule keeps both true: code that may give a partition work, such as a claim, a
// load, a read or a change for the next batch, reaches it through change(). That makes it active, and due at once.
// Knows: which partitions are here. Must never know: the store, batches.
#pragma once

#include "core/durable/writer/hosted/partition_writer.h"

namespace motet::durable {

class Partitions {
  public:
    Partitions(WriterQueue &queue, const Contracts &contracts)
        : queue_(queue), follow_load_{queue.followers(), contracts, queue.thresholds.page_items} {}

    // Takes a request that is neither a step nor a question.
    void take(const Request &request);

    // Forgets a partition that has left this node, and returns the next one.
    Hosted::iterator forget(Hosted::iterator left);

    // These are for what gives an idle partition no work. nullptr: it is not here.
    Hosted &all() { return hosted_; }
    const std::vector<PartitionWriter *> &active() const { return active_; }
    PartitionWriter *find(const PartitionId &id);
    PartitionWriter *find(const Cell &actor);

    PartitionWriter &change(PartitionWriter &hosted);

    // Makes the passes due, for work that they have left.
    void hurry() { due_ = 0; }

    bool is_due(Nanos now) const { return now >= due_; }
    Nanos next_time() const { return due_; }

    // Follows the passes. It drops the partitions that have become idle, and finds the time of the next passes.
    // loads_at: no load begins before.
    void plan(Nanos now, Nanos loads_at);

    bool has_followers() const { return follow_load_.feeds > 0; }

  private:
    PartitionWriter &host(const std::shared_ptr<ClaimGroup> &partition);

    WriterQueue &queue_;
    int64_t known_ids_ = 0;
    FollowLoad follow_load_;
    Hosted hosted_;
    std::vector<PartitionWriter *> active_;
    Nanos due_ = 0;
};

}  // namespace motet::durable
