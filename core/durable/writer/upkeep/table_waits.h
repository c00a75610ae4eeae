// TableWaits reports the steps and reads that wait for a table of rows, and finds the session that holds their lock.
// Knows: when a look at the sessions is worth a connection. Must never know: what is done about a wait.
#pragma once

#include "core/durable/job/jobs.h"
#include "core/durable/report/store_report.h"
#include "core/local/actor/system.h"

namespace motet::durable {

class TableWaits {
  public:
    TableWaits(System &system, StoreReport &report) : system_(system), report_(report) {}

    // Replaces those of the report.
    void note(std::vector<StoreReport::TableWait> waits, Jobs &jobs, Nanos now);

  private:
    System &system_;
    StoreReport &report_;
    UnderWay look_;
    Nanos look_at_ = 0;
    std::string blockers_;  // see describe_blockers()
    Nanos blockers_until_ = 0;
};

}  // namespace motet::durable
