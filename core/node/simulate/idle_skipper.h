// IdleSkipper lets a simulation jump over the time in which its nodes would only exchange heartbeats.
//
// The wall clock jumps while the monotonic clock stands still, as if all machines were suspended together. Reminders
// and tasks follow the wall clock. Leases and failure detectors follow the monotonic one, so they notice nothing and
// keep their real periods. The timers of the program's actors, and those that passivate entities, are brought forward
// by the length of the jump. No other deadline is, so there is no jump while anything else of the program waits.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "core/node/simulate/simulation.h"

namespace motet {

class IdleSkipper {
  public:
    // The year 2200. No jump passes it, which leaves room before the clock overflows in 2262.
    static constexpr Nanos kLastDate = 7'258'118'400 * kSecond;

    explicit IdleSkipper(Simulation &simulation);
    IdleSkipper(const IdleSkipper &) = delete;
    ~IdleSkipper() { simulation_.scheduler.set_jump(nullptr); }

    bool is_on = true;

    // Returns why time passes in full at present.
    std::string explain() const;

  private:
    struct Survey;

    Nanos jump(Nanos pause, Nanos most);
    bool has_faults() const;
    bool has_settled(const std::vector<Ptr<Node>> &nodes);
    std::string find_trouble(const std::vector<Ptr<Node>> &nodes) const;
    Survey survey(const std::vector<Ptr<Node>> &nodes) const;

    Simulation &simulation_;
    Nanos check_at_ = 0;
    Nanos settled_at_ = 0;
    // Sums of counters at the last check, which show what has happened between two checks.
    uint64_t cluster_changes_ = 0;
    std::optional<uint64_t> handled_;
};

}  // namespace motet
