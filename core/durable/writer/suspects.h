// Suspects finds the stored message that ends its process, without blaming the others that were under way.
//
// A suspect is a message whose start was recorded, and which has no outcome: its process has ended twice while it was
// due. A node runs its suspects one at a time, and records that each is alone. So the next end convicts one of them.
// All other messages go on meanwhile.
//
// The ends may have had another cause, and the present suspect can be slow or wait for a busy key. So after 15 seconds,
// all that are left run at once, which is within the time that docs/promises.md allows after a fault. None of them is
// alone then, and each further end gives them four times as long.
//
// Knows: which suspects run. Must never know: what a conviction causes.
#pragma once

#include "core/durable/writer/hosted/partitions.h"

namespace motet::durable {

class Suspects {
  public:
    // Starts the next suspect, if it is time. REQUIRES: no batch is open.
    void advance(Partitions &partitions, System &system, Nanos now);

  private:
    std::vector<std::pair<PartitionId, Deliveries::Trial>> running_;
    std::optional<Nanos> all_at_;  // while there are suspects
};

}  // namespace motet::durable
