// Loader brings the actors that have just started their states, and the counters of their lists.
// Knows: which actors to load next. Must never know: what a state means, batches.
#pragma once

#include "core/entity/writer/load_limit.h"
#include "core/entity/writer/table_upkeep.h"

namespace motet::durable {

class Loader {
  public:
    Loader(System &system, TableUpkeep &upkeep) : system_(system), upkeep_(upkeep) {}

    // Adds one job, if actors wait and it is time. REQUIRES: TableUpkeep has listed the clears.
    void load(Round &round);

    // No load begins before this time.
    Nanos next_time() const { return limit_.next_time(); }

  private:
    struct Query;
    struct Answer;

    static Result<Answer> ask(store::StoreQueries &store, const Query &query);
    Status fail(const store::ActorId &first, PartitionWriter &owner, const Status &why, Nanos begin);
    Status take(Round &round, const Query &query, std::span<PartitionWriter *const> owners, Answer answer);

    System &system_;
    TableUpkeep &upkeep_;
    LoadLimit limit_;
};

}  // namespace motet::durable
