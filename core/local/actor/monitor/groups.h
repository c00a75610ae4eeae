// Groups gives each actor of a program one of a few names, which are the labels of its metrics. It also keeps the
// numbers of each group that need no meter. Any thread can use it.
// Knows: names, counters. Must never know: cells, messages.
#pragma once

#include <array>
#include <atomic>
#include <map>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/lock_check.h"
#include "core/local/actor/monitor/monitor_tag.h"
#include "core/local/actor/monitor/report.h"
#include "core/local/actor/name.h"

namespace motet {

// Returns a name or path up to the part that is a number or an id, and then "*": "worker-7" becomes "worker-*".
std::string name_pattern(std::string_view name);

class Groups {
  public:
    static constexpr size_t kMax = 100;        // with a name of their own
    static constexpr Group kOther = kMax + 1;  // all further ones

    // Returns the group with this name.
    Group named(const std::string &name);

    // Returns the group of a child of an actor in the group parent; 0 stands for "/user".
    Group below(Group parent, const ActorName &name);

    std::string name(Group group) const;

    // Returns one more than the highest group.
    size_t size() const { return size_.load(); }

    void count_start(Group group) { counters_[group].started.fetch_add(1, std::memory_order_relaxed); }
    void count_stop(Group group) { counters_[group].stopped.fetch_add(1); }
    void count_failure(Group group) { counters_[group].failures.fetch_add(1, std::memory_order_relaxed); }

    // Records the time of a handler, which stands for so many messages.
    void record(Group group, Nanos duration, uint64_t messages);

    // Returns a report for each group, by its number, with all that this class knows.
    std::vector<GroupReport> report() const;

  private:
    // Different threads start, stop and run actors.
    struct Counters {
        alignas(64) std::atomic<uint64_t> started{0};
        std::atomic<Group> of_unnamed{0};  // the group of children without a name
        alignas(64) std::atomic<uint64_t> stopped{0};
        std::atomic<uint64_t> failures{0};
        alignas(64) std::atomic<Nanos> busy{0};
        std::array<std::atomic<uint64_t>, kDurationBounds.size() + 1> durations = {};
    };

    std::array<Counters, kOther + 1> counters_;
    std::atomic<size_t> size_{1};
    mutable std::mutex mutex_;
    std::vector<std::string> names_ MOTET_GUARDED_BY(mutex_) = {"/user"};
    std::map<std::string, Group> numbers_ MOTET_GUARDED_BY(mutex_);
};

}  // namespace motet
