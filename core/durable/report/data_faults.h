// DataFaults remembers the keys whose states the program cannot read, or would damage. The rest of a class works
// meanwhile, so these are too small a share of its runs for any threshold. Any thread can use it.
// Knows: when a fault is a problem, and when it has ended. Must never know: actors, how the store is read.
#pragma once

#include <map>
#include <mutex>
#include <string>
#include <vector>

#include "core/base/lock_check.h"
#include "core/local/actor/monitor/report.h"
#include "core/store/store.h"

namespace motet::durable {

class DataFaults {
  public:
    // It stays a problem until it is replaced or deleted. Returns whether that problem is new.
    bool note_unreadable(const store::ActorId &actor, const store::State &state, std::string_view why, Nanos now);
    std::vector<store::ActorId> unreadable() const;
    // Takes what the store has for one of them; nullptr: nothing.
    void recheck(const store::ActorId &actor, const store::State *state);

    // Forgets the states of a path, which the program may be able to read now.
    void forget(const std::string &path);

    // Adds the problems that last until now, and forgets the faults that have not happened for long.
    void add_problems(Nanos now, std::vector<Problem> &problems);

  private:
    struct Unreadable {
        uint64_t digest = 0;
        std::string type;
        std::string why;
        Nanos first = 0;
        Nanos last = 0;
    };

    mutable std::mutex mutex_;
    std::map<store::ActorId, Unreadable> states_ MOTET_GUARDED_BY(mutex_);
};

}  // namespace motet::durable
