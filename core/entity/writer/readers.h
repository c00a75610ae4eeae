// Readers answers the questions that need rows or states from the store: the reads of steps, and the asks of followers.
// Like a load, each request presents its claims and the last commit.
// Knows: what can be read now, and how much at once. Must never know: how steps are committed.
#pragma once

#include "core/entity/writer/round.h"
#include "core/entity/writer/table_locks.h"

namespace motet::durable {

class Readers {
  public:
    Readers(DataFaults &faults, TableLocks &locks) : faults_(faults), locks_(locks) {}

    void take(Request &request, Hosted &hosted, Nanos now);
    void confirmed(PartitionWriter &hosted, const std::string &key, const Step &step);
    void tick(PartitionWriter &hosted, Nanos now);

    // Answers what needs no request, and adds jobs for the rest.
    void serve(Round &round);

    // Returns whether serve() has left something that it could do at once.
    bool has_more() const { return has_more_; }

  private:
    struct Work;

    void add_reads(Round &round, Work &work);
    void add_followers(Round &round, Work &work);
    void scan(Round &round, const std::shared_ptr<const Work> &work);
    void take_rows(Round &round, const Work &work, const store::Scan &request, std::span<store::FoundRows> found);
    static void load_states(Round &round, const std::shared_ptr<const Work> &work);

    DataFaults &faults_;
    TableLocks &locks_;
    std::list<Request> reads_;
    std::set<PartitionId> followed_;  // whose followers have work
    uint64_t turn_ = 0;
    bool has_more_ = false;
};

}  // namespace motet::durable
