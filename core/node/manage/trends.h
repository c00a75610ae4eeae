// Trends finds the problems of a node that show only over time, in counters that it gets once a second.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "core/base/machine.h"
#include "core/base/recent_times.h"
#include "core/features/router/pools.h"
#include "core/remote/peer/remoting.h"

namespace motet {

class Trends {
  public:
    struct Reading {
        Nanos at = 0;
        CpuQuota quota = {};
        Remoting::Counters remoting = {};
        std::map<Address, size_t> queued = {};  // bytes
        std::map<std::string, PoolReport> pools = {};
        std::vector<GroupReport> groups = {};
    };

    // Makes the monitor of a system feed one. remoting: nullptr if the node has none.
    static void add_to(System &system, Ptr<Remoting> remoting);

    // Adds the problems that last until this reading. It is pure.
    void update(Reading reading, std::vector<Problem> &problems);

  private:
    // The readings in which something was the case, without a long pause.
    struct Streak {
        Nanos first = 0;
        Nanos last = 0;
        Nanos longest_pause = 0;
        Nanos needed = 0;  // for a problem
        Problem problem;
    };
    struct Growth {
        Nanos at = 0;
        int64_t actors = 0;
        uint64_t started = 0;
        int periods = 0;  // in a row
    };

    void note(const std::string &subject, Streak streak);
    void check_quota(const Reading &reading, std::vector<Problem> &problems);
    void check_refusals(const Reading &reading);
    void check_pools(const Reading &reading);
    void check_growth(const Reading &reading, std::vector<Problem> &problems);

    Reading last_;
    RecentTimes throttled_;  // of a second
    std::map<std::string, Streak> streaks_;
    std::map<std::string, Growth> growth_;  // by group
};

}  // namespace motet
