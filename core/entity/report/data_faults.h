// DataFaults remembers what is wrong with the data of single keys and tables. The rest of a store works meanwhile, so
// these are too small a share of the calls for any threshold. Any thread can use it.
// Knows: when a fault is a problem, and when it has ended. Must never know: actors, how the store is read.
#pragma once

#include <atomic>
#include <deque>
#include <map>
#include <mutex>
#include <set>
#include <string>
#include <vector>

#include "core/base/lock_check.h"
#include "core/local/actor/monitor/report.h"
#include "core/store/store.h"

namespace motet::durable {

class DataFaults {
  public:
    // ---- A state that the program cannot read, or would damage. It stays a problem until it is replaced or deleted

    void note_unreadable(const store::ActorId &actor, const store::State &state, std::string_view why, Nanos now);
    std::vector<store::ActorId> unreadable() const;
    // Takes what the store has for one of them; nullptr: nothing.
    void recheck(const store::ActorId &actor, const store::State *state);

    // ---- A table of rows that users have changed

    // why: REFUSAL if a constraint has rejected a step. With any other code, the table cannot be used at all.
    void note_rejected(const store::Table &table, const std::string &key, const Status &why, Nanos now);
    bool has_rejections() const { return has_rejections_.load(std::memory_order_relaxed); }
    // Call it for each stored step, but only while has_rejections(), so that a healthy node takes no lock.
    void note_written(const store::Table &table);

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
    // The steps of one table in a few seconds.
    struct Period {
        Nanos begin = 0;
        int64_t rejected = 0;
        int64_t written = 0;
        std::set<std::string> keys = {};  // of the first few that were rejected
    };
    // Of a table that has rejected a step in the last minute.
    struct Rejections {
        std::deque<Period> periods;  // of that minute, but none before the first rejection; never empty
        bool is_broken = false;      // until its next write
        store::ActorId actor;        // this and the next: of the last one
        std::string why;
        Nanos first = 0;
        Nanos last = 0;

        // Begins a new period if that is due, forgets the old ones, and returns the sum of the others.
        Period advance(Nanos now);
    };

    mutable std::mutex mutex_;
    std::map<store::ActorId, Unreadable> states_ MOTET_GUARDED_BY(mutex_);
    std::map<std::string, Rejections> tables_ MOTET_GUARDED_BY(mutex_);  // by name
    std::atomic<bool> has_rejections_{false};
};

}  // namespace motet::durable
