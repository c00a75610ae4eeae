// SchemaRecords writes the schemas of this node's classes to the store, and reads those of other releases. Both happen
// before the next claim or commit. So no work is stored before the schemas that explain it, and a host knows all
// earlier releases before it runs a key.
// Knows: what the store already has. Must never know: what a schema says.
#pragma once

#include <set>
#include <string>

#include "core/durable/job/jobs.h"
#include "core/durable/report/store_report.h"
#include "core/features/contract/contracts.h"

namespace motet::durable {

class SchemaRecords {
  public:
    explicit SchemaRecords(Contracts &contracts) : contracts_(contracts) {}

    // Adds a job if the node has declared a new schema, or has met work that it does not understand. After an
    // error or a lost claim it writes all again, because a failover may have lost them.
    void exchange(Jobs &jobs, const StoreReport &report, Nanos now);

  private:
    void take(const store::RecordedSchema &recorded);

    Contracts &contracts_;
    uint64_t revision_ = 0;                          // of the declarations that the store has
    uint64_t troubles_ = 0;                          // errors and lost claims
    Nanos not_before_ = 0;                           // the next read for such work
    std::set<std::pair<std::string, bool>> stored_;  // by fingerprint and is_hosted
};

}  // namespace motet::durable
