// ActorMonitor watches the actors of one system. Once a second it reads the meters, and names the handlers that are
// stuck and the actors that are overloaded. It never waits for a handler, and never visits all actors. Any thread can
// use it. Knows: meters, groups, the busiest actors, faults. Must never know: other nodes, how its report is shown.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <vector>

#include "core/base/lock_check.h"
#include "core/local/actor/monitor/ask_counts.h"
#include "core/local/actor/monitor/faults.h"
#include "core/local/actor/monitor/groups.h"
#include "core/local/actor/monitor/meter.h"
#include "core/local/actor/monitor/overruns.h"
#include "core/local/actor/monitor/report.h"
#include "core/local/actor/monitor/runs.h"
#include "core/local/actor/monitor/top_actors.h"
#include "core/local/dispatch/timers.h"

namespace motet {

class AskWatch;
class RecentCalls;
class System;
struct Props;

class ActorMonitor {
  public:
    // A handler that has awaited an ask for a second or more.
    struct Awaiting {
        Ptr<Cell> actor;
        Ptr<PolledDispatcher> dispatcher;  // of the correlation number; nullptr on a thread of the engine
        uint64_t ask = 0;
        Nanos age = 0;
    };
    using Source = std::function<void(std::vector<Problem> &)>;

    ActorMonitor(System &system, bool is_simulated);
    ~ActorMonitor();

    // Begins and ends the ticks. In a simulation they follow the simulated clock.
    void start();
    void close();

    // Looks at the meters. REQUIRES: one thread at a time.
    void tick();

    // ---- What the system tells it

    MonitorTag tag_of_child(const Cell &parent, const ActorName &name, const Props &props);
    void note_start(const Cell &actor);
    void note_stop(const Cell &actor);
    void note_failure(const Cell &actor, std::string_view text, const Envelope *message = nullptr);
    void note_lost(Code cause, const std::string &target, const std::string &type);
    void record(Meter &meter, Cell &actor, Nanos duration);

    // A handler has failed or has declined its message. Only a class without a store needs this for its runs.
    void note_error(const ActorRef &actor, const Envelope &message, Code code, std::string_view text) noexcept;

    Meters &meters() { return *meters_; }
    RecentCalls &calls() { return *calls_; }
    Runs &runs() { return runs_; }
    AskWatch &asks() { return *asks_; }
    Overruns &overruns() { return overruns_; }
    TopActors &top_actors() { return top_actors_; }

    // Lists a problem for some time, in place of the last one with this source and subject; a time of 0 removes that.
    // A source can name only a few groups at once, each in a few problems, so that none can crowd out the others.
    void note_problem(const char *source, const std::string &subject, Problem problem, Nanos listed_for);

    // Adds a function that each tick calls for further problems. It must not block.
    void add_source(Source source);

    // The handlers in the group of this actor run attempts, which are slow by design and have a timeout of their own.
    // So one counts as stuck only while it blocks a dispatcher that has other work.
    void allow_slow_handlers(const Cell &actor);

    // ---- What it has seen. The counters are those of this moment, and all else is from the last tick

    MonitorReport report() const;
    std::vector<Awaiting> awaiting() const;

    // Returns for how long handlers have blocked while none has ended. Those that wait in a call of Motet do not count,
    // nor do those of the dispatchers "blocking" and "pinned", nor methods, which have a limit of their own.
    Nanos hang_time() const;

    // Returns "has handled bank.Pay for 4 s, and 8412 messages wait"; empty if the actor is not slow and nothing waits.
    std::string describe(const Cell &actor) const;

    static ActorId id_of(const Cell &actor);

  private:
    // The counters at one tick.
    struct Totals {
        Nanos time = 0;
        std::vector<GroupReport> groups;
        uint64_t lost = 0;
        AskCounts asks = {};
    };
    struct Findings {
        MonitorReport report;
        std::vector<Awaiting> awaiting;
        Nanos hang_time = 0;
    };

    void schedule();
    Runs::Method *method_without_store(const Cell &actor, TypeId type) const;
    std::vector<GroupReport> count_groups() const;
    void add_rates(MonitorReport &report);
    bool is_method(const Meters::Running &running, const std::set<std::string> &slow_groups) const;
    void add_handlers(const Meters::Sample &sample, const std::set<std::string> &slow_groups, Findings &findings);
    void cancel_overdue(const Meters::Sample &sample, const std::set<std::string> &slow_groups);
    void add_actors(const Meters::Sample &sample, Nanos elapsed, MonitorReport &report);
    void log_slow_handlers(const std::vector<HandlerReport> &handlers);

    System &system_;
    const Nanos slow_after_;
    const Ptr<Meters> meters_;
    Groups groups_;
    TopActors top_actors_;
    Faults faults_;
    Runs runs_;
    Overruns overruns_;
    const std::unique_ptr<AskWatch> asks_;
    const std::unique_ptr<RecentCalls> calls_;
    Timer timer_;

    // Only for ticks. Their time stands still while the process is paused.
    Nanos time_ = 0;
    Nanos ticked_at_ = 0;
    Nanos progress_at_ = 0;
    Nanos paused_ = 0;
    Nanos last_pause_ = 0;
    Nanos last_pause_at_ = 0;
    std::deque<Totals> history_;
    std::map<std::string, HandlerReport> logged_;  // the slow handlers that the log has named, by path

    mutable std::mutex mutex_;
    Findings findings_ MOTET_GUARDED_BY(mutex_);
    std::vector<Source> sources_ MOTET_GUARDED_BY(mutex_);
    std::set<std::string> slow_groups_ MOTET_GUARDED_BY(mutex_);
};

}  // namespace motet
