// RecentSet remembers keys for one to two periods, unless there are too many.
#pragma once

#include <cstddef>
#include <set>
#include <utility>

#include "core/base/clock.h"

namespace motet {

// The sets are ordered, because another node can choose the keys.
template <typename Key> class RecentSet {
  public:
    static constexpr Nanos kPeriod = 60 * kSecond;
    static constexpr size_t kMax = 32'768;  // of a generation

    void add(const Key &key, Nanos now) {
        age(now);
        young_.insert(key);
    }

    bool contains(const Key &key, Nanos now) {
        if (young_.empty() && old_.empty()) {
            return false;
        }
        age(now);
        return young_.contains(key) || old_.contains(key);
    }

  private:
    void age(Nanos now) {
        if (now - since_ >= kPeriod || young_.size() >= kMax) {
            old_ = std::exchange(young_, {});
            since_ = now;
        }
    }

    std::set<Key> young_;
    std::set<Key> old_;
    Nanos since_ = 0;
};

}  // namespace motet
