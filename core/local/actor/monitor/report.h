// What the ActorMonitor of a system has seen, as plain values.
// Knows: numbers and texts. Must never know: actors, or how the values are shown.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <numeric>
#include <string>
#include <vector>

#include "core/base/clock.h"
#include "core/base/percent.h"
#include "core/base/problem_kind.h"
#include "core/base/status.h"

namespace motet {

// The upper bounds of the buckets for the time of handlers: 10 µs to 100 s. They must never change, because a query
// adds the buckets of all versions.
constexpr std::array<Nanos, 15> kDurationBounds = {
    10'000,      30'000,      100'000,       300'000,       1'000'000,      3'000'000,      10'000'000,     30'000'000,
    100'000'000, 300'000'000, 1'000'000'000, 3'000'000'000, 10'000'000'000, 30'000'000'000, 100'000'000'000};

using DurationCounts = std::array<uint64_t, kDurationBounds.size() + 1>;  // not cumulative

inline size_t bucket_of_time(Nanos time) {
    return static_cast<size_t>(std::ranges::lower_bound(kDurationBounds, time) - kDurationBounds.begin());
}

// Returns the bound of the bucket that has this quantile of the times in between; 0 if there are none.
inline Nanos p99_between(const DurationCounts &before, const DurationCounts &now) {
    const auto sum = [](const DurationCounts &counts) {
        return std::accumulate(counts.begin(), counts.end(), uint64_t{0});
    };
    const uint64_t all = sum(now) - sum(before);
    uint64_t below = 0;
    for (size_t i = 0; all > 0 && i < kDurationBounds.size(); ++i) {
        below += now[i] - before[i];
        if (below >= all - all / 100) {
            return kDurationBounds[i];
        }
    }
    return all > 0 ? kDurationBounds.back() : 0;
}

struct RunTimes {
    DurationCounts buckets = {};
    double seconds = 0;  // their sum
};

// How a run of a method has ended; see docs/metrics.md.
enum class RunOutcome : uint8_t { ok, refused, failed, timed_out, put_off, canceled };
constexpr std::array kOutcomeNames = {"ok", "refused", "failed", "timed_out", "put_off", "canceled"};
using RunCounts = std::array<uint64_t, kOutcomeNames.size()>;  // by outcome

// The runs of one method on this node.
struct MethodReport {
    std::string of_class;
    std::string name;  // as in the code
    bool runs_in_attempts = false;
    RunCounts runs = {};  // this and the next two: since the start of the system
    RunTimes durations = {};
    RunTimes waits = {};
    RunCounts of_last_minute = {};
    Nanos p99 = 0;  // this and the next: of the last minute
    Nanos wait_p99 = 0;
    std::string error = {};  // the last one, for some minutes
};

// The actors of a program that have the same place in the tree, such as all entities of "/user/accounts".
struct GroupReport {
    std::string name;
    int64_t actors = 0;
    uint64_t started = 0;  // this and the following counters: since the start of the system
    uint64_t messages = 0;
    uint64_t asks = 0;  // the messages among them that wait for a reply
    uint64_t failures = 0;
    DurationCounts durations = {};  // estimated from samples
    Nanos busy = 0;                 // their sum
    int64_t waiting = 0;            // messages for its actors that are slow or have a backlog
    int64_t longest = 0;            // the most for one of them
    Nanos oldest_handler = 0;       // the age of its oldest handler that runs, in whole seconds
    double message_rate = 0;        // this and the next: a second, over the last seconds
    double failure_rate = 0;
    Nanos p99 = 0;  // the bound of the bucket with that quantile, over the last seconds
};

// Names an actor.
struct ActorId {
    std::string path;   // without the address; see without_proxies()
    std::string group;  // the name of its group
    std::string key;    // of an entity; else empty

    // Returns "accounts/c17" for an entity, with the one spelling of its key, and the path for others.
    std::string text() const {
        return key.empty() ? path : group.substr(group.rfind('/') + 1) + '/' + percent_encoded_key(key);
    }
};

// An actor that is among the busiest, or has a backlog.
struct ActorReport {
    ActorId id;
    int64_t waiting = 0;
    double message_rate = 0;  // a second
    double busy = 0;          // the share of the time in which it has handled messages: 0 to 1
    Nanos backlog_age = 0;
};

// A handler that has run for a second or more.
struct HandlerReport {
    ActorId id;
    std::string type;   // of its message
    std::string trace;  // the id in hexadecimal; empty: none
    std::string dispatcher;
    Nanos age = 0;
    int64_t waiting = 0;  // messages behind it
    bool waits = false;   // in a call of Motet, so it blocks no thread of the node
    std::string stack;    // empty until it is slow, or if its runtime gives none
};

// Dead letters with the same cause, target and type.
struct LostReport {
    Code cause = Code::OK;
    std::string target;
    std::string type;
    uint64_t count = 0;
    int64_t first_ms = 0;  // since 1970
    int64_t last_ms = 0;
};

// The most problems that one source lists for a group of actors, so that one group cannot hide the others.
constexpr size_t kMaxProblemsOfGroup = 3;

// Something that an operator should look at.
struct Problem {
    ProblemKind kind = ProblemKind::unready;
    std::string text;  // one sentence, without the node
    ActorId actor = {};
    Nanos age = 0;
    std::string type = {};
    std::string trace = {};
    std::string stack = {};
    Code cause = Code::OK;     // of lost messages
    std::string subject = {};  // what tells it from others of its kind, on every node and at any time; empty: its actor

    Problem about(std::string its_subject) && {
        subject = std::move(its_subject);
        return std::move(*this);
    }
};

// The asks in a second, over the last seconds.
struct AskRates {
    struct Bucket {
        Nanos time = 0;  // about which they have taken
        double rate = 0;
    };

    // Those of this node, and those of clients that it has answered, with the time for which their callers have waited.
    std::vector<Bucket> ended = {};
    double failed = 0;  // among them

    // Those that its actors have begun, with the time of their handlers. Only these include the direct asks.
    std::vector<Bucket> handled = {};
};

// Each list is bounded.
struct MonitorReport {
    std::vector<GroupReport> groups;
    std::vector<MethodReport> methods;
    std::vector<ActorReport> actors;
    std::vector<HandlerReport> handlers;  // the oldest first
    std::vector<LostReport> lost;         // the latest first
    std::vector<Problem> problems;
    Nanos paused = 0;      // the time in which the process has not run, since the start of the system
    double lost_rate = 0;  // dead letters a second
    AskRates asks = {};
};

}  // namespace motet
