// Readers answers the questions that need rows or states from the store: the reads of steps, and the asks of followers.
// Like a load, each request presents its claims and the last commit.
// Knows: what can be read now, and how much at once. Must never know: how steps are committed.
#pragma once

#include "core/entity/writer/partition_writer.h"
#include "core/entity/writer/table_locks.h"

namespace motet::durable {

// What the helpers of the Writer get for their requests. No batch is open meanwhile.
struct Round {
    Hosted &hosted;
    store::Store &store;
    store::LastCommit last;
    Nanos now = 0;
    std::vector<store::Claim> doubted = {};  // a request has found another owner or last commit
};

class Readers {
  public:
    Readers(DataFaults &faults, TableLocks &locks) : faults_(faults), locks_(locks) {}

    void take(Request &request, Hosted &hosted, Nanos now);
    void confirmed(PartitionWriter &hosted, const std::string &key, const Step &step);
    void tick(PartitionWriter &hosted, Nanos now);

    Status serve(Round &round);

    // Returns the counters for the first actors of a load. owners: their partitions.
    using Counters = std::vector<std::unique_ptr<store::Counter[]>>;
    static Result<Counters> read_counters(Round &round, const store::Load &load, std::span<PartitionWriter *> owners);

    // Returns whether serve() has left something that it could do at once.
    bool has_more() const { return has_more_; }

    FollowLoad load;

  private:
    struct Work;

    void add_reads(Round &round, Work &work);
    void add_followers(Round &round, Work &work);
    Status scan(Round &round, Work &work);
    Status load_states(Round &round, Work &work);

    DataFaults &faults_;
    TableLocks &locks_;
    std::list<Request> reads_;
    std::set<PartitionId> followed_;  // whose followers have work
    uint64_t turn_ = 0;
    bool has_more_ = false;
};

}  // namespace motet::durable
