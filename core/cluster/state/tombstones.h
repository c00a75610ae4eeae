// Tombstones are what a node remembers of removed members, so that old gossip cannot bring them back.
// Knows: when each was removed. Must never know: the other members.
#pragma once

#include <map>
#include <optional>

#include "core/base/clock.h"
#include "core/cluster/state/change_log.h"

namespace motet {

constexpr size_t kMaxTombstones = 10000;
constexpr Nanos kRemovalIsRecent = 24 * 3600 * kSecond;

// When this node recorded that a member was removed, and the epoch at that time.
struct Removal {
    Nanos at;
    uint64_t epoch;
};

class Tombstones {
  public:
    const MemberVersion *
    find(uint64_t uid) const;  // nullptr: it was not removed, or longer ago than kMaxTombstones others
    std::optional<Removal> removal(uint64_t uid) const;

    template <typename Visit> void each(Visit visit) const {
        for (const auto &[uid, tombstone] : tombstones_) {
            visit(tombstone.version, tombstone.removal);
        }
    }
    // Visits only the tombstones of recent removals, which gossip still spreads.
    template <typename Visit> void each_recent(Visit visit) const {
        for (const auto &[uid, tombstone] : tombstones_) {
            if (tombstone.change != 0) {
                visit(tombstone.version);
            }
        }
    }

    // is_recent: this node knew the member, so gossip must spread the removal.
    void add(const MemberRef &version, Removal removal, ChangeLog &changes, bool is_recent);

    // Replaces the version of a tombstone. REQUIRES: it exists.
    void replace(const MemberRef &version) { tombstones_.at(version->uid()).version = version; }

    // A removal stays recent for kRemovalIsRecent. Call this often.
    void retire(Nanos now, ChangeLog &changes);

  private:
    struct Tombstone {
        MemberRef version;
        Removal removal;
        uint64_t change = 0;  // 0: the removal is not recent
    };

    std::map<uint64_t, Tombstone> tombstones_;
};

}  // namespace motet
