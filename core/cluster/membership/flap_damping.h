// FlapDamping limits the events of a member that often becomes unreachable and reachable again. The more often it has
// returned recently, the longer it must stay reachable until that is reported. This affects only events, not the
// decisions of the cluster.
// Source of the idea: C. Villamizar, R. Chandra, R. Govindan, "BGP Route Flap Damping", RFC 2439, 1998.
#pragma once

#include <map>
#include <set>
#include <vector>

#include "core/cluster/state/state.h"

namespace motet {

class FlapDamping {
  public:
    // The returns of a member within this time count together.
    static constexpr Nanos kWindow = 300 * kSecond;
    // How long the second return must last until it is reported. The time doubles with each further return.
    static constexpr Nanos kFirstHold = 2 * kSecond;

    // longest: how long a return has to last at most; 0: nothing is damped.
    explicit FlapDamping(Nanos longest) : longest_(longest) {}

    struct Hold {
        uint64_t uid;
        int returns;
        Nanos duration;
    };

    // Returns the members to report as unreachable: those that are, and those whose return has not lasted long enough.
    // begun: the holds that begin now.
    std::set<uint64_t> update(Nanos now, const State &state, const std::set<uint64_t> &unreachable,
                              std::vector<Hold> &begun);

    // Returns whether a member is held back. Then update() must be called again, even if nothing changes.
    bool holding() const;

  private:
    struct Seen {
        bool unreachable = false;
        int returns = 0;  // each within kWindow of the one before
        Nanos last_return = 0;
        Nanos held_until = 0;  // 0: it is not held back
    };

    void returned(Nanos now, uint64_t uid, Seen &seen, std::vector<Hold> &begun) const;

    const Nanos longest_;
    std::map<uint64_t, Seen> members_;  // those that were unreachable within kWindow
};

}  // namespace motet
