// SimulatedTable is the table of members of a simulation. It outlives the nodes, and has faults that follow from a
// seed. Knows: how rounds fail, and what a failover loses. Must never know: the rule.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "core/base/random.h"
#include "core/cluster/table/table_link.h"
#include "core/node/simulate/scheduler.h"

namespace motet {

class SimulatedTable {
  public:
    static constexpr Nanos kLongestLoss = 60 * kSecond;

    SimulatedTable(Scheduler &scheduler, Random random) : scheduler_(scheduler), random_(random) {}

    // Returns the link of one instance of a node. timeout: after which a round without an answer fails. The link must
    // not be used after the end of the table.
    std::shared_ptr<TableLink> connect(uint8_t node, const std::string &cluster, Nanos timeout);

    // Sets the share of rounds that have a fault, from 0 to 1. Such a round takes up to 500 ms, or fails. One that
    // fails has no effect, has it at once, or has it up to 5 s later.
    void set_faults(double share) { faults_ = share; }
    // While the database is away, each round fails at once.
    void set_away(bool is_away) { is_away_ = is_away; }
    // While a node is blocked, its rounds fail after their timeout, without an effect.
    void set_blocked(uint8_t node, bool is_blocked);
    // Begins a new era, without the changes of the last time. REQUIRES: lost is at most kLongestLoss.
    void fail_over(Nanos lost);

    int failovers() const { return failovers_; }
    bool has_faults() const { return faults_ > 0 || is_away_ || !blocked_.empty(); }

    const TableContent &content(const std::string &cluster) { return clusters_[cluster]; }

  private:
    class Link;
    struct Undo {
        Nanos at;
        std::string cluster;
        TableContent before;
    };

    const TableContent &apply(const std::string &cluster, const TableRound &round);
    Nanos some(Nanos most) { return static_cast<Nanos>(random_.below(static_cast<uint64_t>(most))); }

    Scheduler &scheduler_;
    Random random_;
    std::map<std::string, TableContent> clusters_;
    std::deque<Undo> history_;
    int failovers_ = 0;
    double faults_ = 0;
    bool is_away_ = false;
    std::set<uint8_t> blocked_;
};

}  // namespace motet
