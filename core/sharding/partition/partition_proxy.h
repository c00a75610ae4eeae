// PartitionProxy stands for one partition, or a singleton, on one node. On the member that must run the partition, the
// proxy creates and supervises its actor as a child. On other nodes, it forwards messages to that actor. Messages wait
// in the proxy while it does not know one.
#pragma once

#include "core/local/actor/props.h"
#include "core/sharding/partition/partition_host.h"
#include "core/sharding/partition/starter.h"

namespace motet {

// maker: its Props::for_maker() are the props of this proxy.
Ptr<const Props> proxy_props(Ptr<PartitionHost> all, Ptr<Cluster> cluster, Ptr<LocalPartition> local,
                             const Props &maker, std::shared_ptr<const Starter> starter);

// Subscribes an actor to all events after which an assignment can be another one.
void subscribe_to_changes(Context &context);

// Each record of any path causes a check, so one look serves all those that have come until then.
class MergedChecks {
  public:
    // Returns true for the check that it has sent itself.
    bool is_due(Cell &self, const Envelope &check);

  private:
    bool has_own_ = false;  // in the mailbox
};

}  // namespace motet
