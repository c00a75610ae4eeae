// Runs counts how the runs of each method end, whatever has caused them. It also
// has the one rule by which work that keeps failing, or keeps being put off, is a problem. Any thread can use it.
// Knows: the names of methods, counters. Must never know: actors, the store.
#pragma once

#include <atomic>
#include <deque>
#include <list>
#include <mutex>
#include <string>

#include "core/base/lock_check.h"
#include "core/local/actor/monitor/report.h"
#include "core/local/message/message.h"

namespace motet {

// A run that has not succeeded.
struct Setback {
    RunOutcome outcome = RunOutcome::failed;
    ActorId actor = {};  // for an attempt, the entity that has started the work
    std::string_view error = {};
    std::string trace = {};       // the id in hexadecimal; empty: none
    int32_t times = 1;            // that the same stored work has now ended in this way
    bool is_of_database = false;  // a constraint or a trigger has refused its step
};

// Returns the outcome of a run that has ended with an error.
RunOutcome outcome_of_run(Code error);

class Runs {
  public:
    class Method;

    static constexpr size_t kMaxMethods = 2000;

    // Stands for all of a class that is not one of its methods, such as its hooks. It has the type of the class.
    static constexpr std::string_view kOther = "(other)";

    Runs();
    ~Runs();

    // Adds a method, unless its type is known or there are too many. name: as it is spelled in the code.
    void add(TypeId type, std::string_view of_class, std::string_view name, bool runs_in_attempts);

    // Returns nullptr if the type was not added. It takes no lock.
    Method *find(TypeId type) const;

    // Returns the method, or else kOther of that class. That can be nullptr too.
    Method *find(TypeId type, TypeId of_class) const;

    // Returns "accounts.get_balance" for accounts.getbalance, and the name of any other type; empty if it has none.
    std::string spell(TypeId type) const;

    static bool runs_in_attempts(const Method &method);

    // Counts runs that have ended in any way, after their setback has been noted. A negative time is not known.
    static void count(Method &method, Nanos duration, Nanos waited, uint64_t runs = 1);
    void note(Method &method, Setback setback, Nanos now);

    // Adds the problems that last until now. REQUIRES: it is called about once a second.
    void tick(Nanos now, std::vector<Problem> &problems);

    std::vector<MethodReport> report(Nanos now) const;

    // A test kit has jumped over this time, in which the monotonic clock has stood still. Problems age by it.
    void skip(Nanos time) { skipped_ += time; }

  private:
    // Open addressing. A slot is written once, under the lock.
    std::array<std::atomic<Method *>, 4096> slots_ = {};
    std::atomic<Nanos> skipped_{0};
    mutable std::mutex mutex_;
    mutable std::list<Method> methods_ MOTET_GUARDED_BY(mutex_);
};

}  // namespace motet
