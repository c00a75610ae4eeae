// Retirement holds the routees that a pool has removed, until they have finished their work. It then sends them a
// StopAfterCalls, so they still handle their waiting messages and end their calls.
//
// The wait ends after actor.grace-period. A routee on another node always gets that time, because its timers cannot be
// seen from here.
#pragma once

#include <optional>
#include <vector>

#include "core/features/router/work_probe.h"
#include "core/local/message/address.h"

namespace motet {

class Retirement {
  public:
    // The routee must get no further message from the next advance() on. absent_node: its node, if it is retired only
    // because that is not available.
    void add(Ptr<Cell> routee, bool is_remote, std::optional<Address> absent_node = {});

    // Takes back the routees that were retired because this node was not available.
    std::vector<Ptr<Cell>> recall(const Address &node);

    // Stops the routees that are done. Returns when it must be called again; nothing if it holds no routee.
    std::optional<Nanos> advance(Nanos now);

    std::vector<Ptr<Cell>> take_all();
    bool empty() const { return entries_.empty(); }

  private:
    struct Entry {
        Ptr<Cell> routee;
        std::optional<Address> absent_node;
        Nanos since;
        Nanos deadline;
        Nanos next_step;
        Ptr<WorkProbe> probe = {};
    };

    static bool is_done(Entry &entry, Nanos now);

    std::vector<Entry> entries_;
};

}  // namespace motet
