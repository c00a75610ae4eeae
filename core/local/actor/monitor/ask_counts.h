// AskCounts counts the asks that have ended, for the charts of the console. It is a plain value.
#pragma once

#include <array>
#include <cstdint>
#include <vector>

#include "core/local/actor/monitor/report.h"

namespace motet {

class AskCounts {
  public:
    // result: what its caller has got.
    void add(Nanos duration, Code result);

    // Returns the rates in a time. All other arguments are counts from its start and from its end.
    static AskRates rates(Nanos time, const AskCounts &before, const AskCounts &after,
                          const std::vector<GroupReport> &groups_before, const std::vector<GroupReport> &groups_after);

  private:
    uint64_t failed_ = 0;
    std::array<uint64_t, 128> durations_ = {};  // four buckets for each doubling, from a microsecond to two hours
};

}  // namespace motet
