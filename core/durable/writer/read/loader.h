// Loader brings the actors that have just started their states, the counters of their lists, and their first
// idempotency keys if a call waits for those.
//
// Commits can pass a load, but none changes a state for which an actor waits. The actor may have lost its claim
// meanwhile, though, or even have run and lost its state again. So an answer counts only for the wait that has asked.
// Knows: which actors to load next. Must never know: what a state means, batches.
#pragma once

#include "core/durable/writer/hosted/partitions.h"
#include "core/durable/writer/upkeep/table_upkeep.h"

namespace motet::durable {

class Loader {
  public:
    Loader(System &system, Partitions &partitions, TableUpkeep &upkeep)
        : system_(system), partitions_(partitions), upkeep_(upkeep) {}

    // Adds jobs for the actors that wait. REQUIRES: TableUpkeep has listed the clears.
    void load(Round &round);

    // Returns when the actors that it has left need the next call, unless an answer comes before.
    Nanos next_time() const { return next_time_; }

  private:
    static constexpr size_t kLeastOfJob = 8;

    struct Waiter {
        Ptr<Cell> cell;
        uint32_t load = 0;  // see Step::load
    };
    struct Failure {
        Nanos retry_at = 0;
        bool was_alone = false;
    };
    struct Query;
    struct Answer;

    void adapt(size_t loaded, Nanos time);
    std::vector<Waiter> take_waiters(Round &round, size_t most);
    void send(Round &round, std::span<const Waiter> waiters, bool is_the_only);
    static Result<Answer> ask(store::StoreQueries &store, const Query &query);
    static void finish(PartitionWriter &hosted, DurableActor &actor, KnownState state);
    Status take(const Query &query, std::span<const Waiter> waiters, Result<Answer> answer);

    System &system_;
    Partitions &partitions_;
    TableUpkeep &upkeep_;
    UnderWay jobs_;
    std::map<store::ActorId, Failure> failed_;
    Nanos next_time_ = 0;
    size_t most_of_job_ = kLeastOfJob;
    Nanos fastest_ = INT64_MAX;  // of all loads, which stands for the round trip
    bool has_left_some_ = false;
};

}  // namespace motet::durable
