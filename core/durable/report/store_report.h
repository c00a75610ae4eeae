// What a node knows about its store, for health, the metrics and the console.
// Knows: plain values, and when they are a problem. Must never know: how they are shown.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/base/clock.h"
#include "core/base/recent_times.h"
#include "core/local/actor/monitor/report.h"
#include "core/store/store.h"

namespace motet::durable {

// How long the rounds of requests to a store usually take. Each round weighs as much as it lasts, because that is the
// chance that a step has to wait for it. So quick rounds in between do not hide the slow ones.
class StoreLatency {
  public:
    void add(Nanos time, Nanos now);
    Nanos usual() const { return seconds_.usual(); }

  private:
    RecentTimes seconds_;
    Nanos second_ends_ = 0;
    double sum_ = 0;  // this and the next: of the present second
    double sum_of_squares_ = 0;
};

// The errors of the requests that run beside the commits.
struct FailedJobs {
    std::string error;  // the last one
    Nanos since = 0;
    Nanos last = 0;

    void note(const std::string &its_error, Nanos now) { *this = {its_error, recent(now).empty() ? now : since, now}; }

    // Returns the error, or an empty text if there has been none for some seconds.
    std::string recent(Nanos now) const { return now - last < 10 * kSecond ? error : ""; }
};

// Returns a clause about what keeps requests from going on. deed: what the first of them does, such as "holds a lock".
std::string describe_blockers(std::span<const store::Holder> blockers, const std::string &deed);

struct StoreReport {
    static constexpr Nanos kSlowAfter = 5 * kSecond;  // a wait is worth a report from then on

    std::string name;   // empty: this node uses no store
    std::string id;     // empty until it was open once
    std::string error;  // of the last request; empty: it has succeeded
    std::string rival;  // a sentence about another cluster that runs a path of this node; empty: there is none
    Problem tables;     // about work on the tables of rows that the store rejects; without a text: there is none
    std::vector<Problem> findings;  // about the paths that no node hosts, and an old snapshot
    Nanos failing_since = 0;
    int failures = 0;                 // rounds of requests in a row
    Nanos patience = 0;               // of a commit with rows that runs now, or has just failed
    std::optional<Nanos> busy_since;  // of the requests that run now
    int64_t unconfirmed_bytes = 0;
    int64_t parked = 0;  // messages in the whole store
    ActorId first_parked;
    Nanos lag = 0;  // how late it has read reminders recently, at most

    std::string lost_claim;  // a sentence about the last one; empty: there was none
    Nanos lost_claim_at = 0;
    StoreLatency latency;

    // The due posts and reminders of this node's partitions, at the last survey.
    struct Waiting {
        int64_t count = 0;
        int64_t size = 0;
        Nanos age = 0;  // of the oldest
        ActorId oldest = {};
        std::vector<Problem> problems = {};
    } waiting;

    // Steps or reads that wait for the same tables of rows.
    struct TableWait {
        std::string tables;    // such as "the table rows_chats_lines"
        store::ActorId actor;  // one of those that wait
        int64_t others = 0;
        std::string why;
        bool is_lock = false;
        Nanos since = 0;

        std::string describe(Nanos now) const;
    };
    std::vector<TableWait> waits;

    FailedJobs jobs;

    struct Tasks {  // in the whole store, at the last survey
        int64_t waiting = 0;
        int64_t running = 0;
        std::vector<store::TasksOfKind> kinds = {};
        store::Millis counted_at = 0;
        uint64_t surveys = 0;
    } tasks;

    // Since the start of the node.
    uint64_t commits = 0;
    uint64_t steps = 0;
    uint64_t task_changes = 0;
    Nanos commit_time = 0;
    uint64_t errors = 0;
    uint64_t lost_claims = 0;

    // Returns for how long the store has failed, or has not answered.
    Nanos wait(Nanos now) const;

    // Returns a sentence if the store fails, has not answered for some seconds, or is used by another cluster;
    // otherwise an empty text.
    std::string trouble(Nanos now) const;

    // blocker: a clause about what keeps the store from answering, if that is known.
    void add_problems(Nanos now, std::vector<Problem> &problems, const std::string &blocker = {}) const;
};

}  // namespace motet::durable
