// LocalHealth measures how far a node can trust its own suspicions. If it alone suspects one member wrongly, that
// member may be the faulty one. If it suspects several wrongly, the fault is probably its own, and it waits longer for
// a while.
// Source of the idea: A. Dadgar, J. Phillips, J. Currey, "Lifeguard: local health awareness for more accurate failure
// detection", 2018.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>

#include "core/base/clock.h"

namespace motet {

class LocalHealth {
  public:
    void on_mistake(uint64_t subject, Nanos now) {
        std::erase_if(mistakes_, [now](const auto &mistake) { return now - mistake.second >= kMemory; });
        mistakes_[subject] = now;
    }

    // 0 is healthy. At most the number of members that this node observes at once, or did lately.
    int64_t score(Nanos now) const {
        const auto recent = std::count_if(mistakes_.begin(), mistakes_.end(),
                                          [now](const auto &mistake) { return now - mistake.second < kMemory; });
        return std::max<int64_t>(recent - 1, 0);
    }

  private:
    static constexpr Nanos kMemory = 60 * kSecond;

    std::map<uint64_t, Nanos> mistakes_;  // the last one about each subject
};

}  // namespace motet
