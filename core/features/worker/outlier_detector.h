// OutlierDetector finds the workers of a pool that fail far more often than their peers. Pure.
//
// Counting failures is not enough. Bad requests fail quickly, so the one worker that is idle can take a hundred in a
// row while its peers finish good ones. That looks exactly like a broken device. The two differ in what happens if the
// next requests go elsewhere, so the detector tries that:
//
//  1. A worker whose failures run ahead of the pool's becomes a suspect. The others are trusted.
//  2. Whenever the pool has given out a few jobs, the next one goes to the suspect, as a probe. The number is
//     random, so the probes are a fair sample of the requests. Its other jobs are not: in a round robin of four, one
//     worker can get every fourth request, and those may be the bad ones.
//  3. After a failure, the suspect is avoided until its next probe. That limits what a sick one can spoil.
//  4. It is an outlier when its probes fail so much more often than the other jobs that chance is ruled out.
//
// A broken worker is often the first to be ready, because it has loaded nothing. So a suspect also pauses after each
// failure while its only peers still start.
//
// A router that chooses by keys gives all requests of one bad caller to one worker. So a key counts for one failure,
// and again only after it has succeeded on another worker. But a worker on which several keys fail and none succeeds
// has no such excuse.
//
// Knows: numbers of jobs and their outcomes. Must never know: processes, routers.
#pragma once

#include <cstdint>
#include <deque>
#include <limits>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/base/clock.h"
#include "core/base/random.h"
#include "core/local/actor/ask/call_outcome.h"
#include "core/local/actor/preference.h"

namespace motet {

struct JobOutcome {
    int64_t number;  // jobs count from 1 in each process
    CallOutcome outcome;
    std::optional<uint64_t> key = {};  // by which the router has chosen the worker
};

class OutlierDetector {
  public:
    using Id = uintptr_t;
    static constexpr Nanos kNever = std::numeric_limits<Nanos>::max();

    struct Sample {
        bool runs = false;
        bool has_room = false;
        int64_t given = 0;                      // jobs since the start of its process
        std::vector<JobOutcome> outcomes = {};  // since the last sample
        bool starts = false;
    };

    struct Standing {
        Preference preference = Preference::normal;
        Nanos review_at = kNever;  // when that can end by time alone
        bool has_peer = false;     // another worker runs, and is trusted
        bool is_suspect = false;
        std::string evidence = {};  // empty unless it is an outlier
    };

    explicit OutlierDetector(uint64_t seed) : random_(seed) {}

    // The worker has a new process. on_probation: the last one was sick. The new one has the same device, so it begins
    // as a suspect, and less evidence is enough.
    void renew(Id id, bool on_probation);
    void remove(Id id);

    Standing update(Id id, const Sample &sample, Nanos now);

    // Returns the workers whose preference has changed since their last update.
    std::vector<Id> outdated(Nanos now) const;

  private:
    // All jobs of the pool but the probes. Those of suspects belong here too, or they could hide the bad requests.
    struct Totals {
        int64_t given = 0;
        int64_t failed = 0;
        int64_t ended_by_trusted = 0;
    };

    // A round is a probe, with what the pool has done since the one before.
    struct Evidence {
        int64_t rounds = 0;
        int64_t failed = 0;
        std::set<int64_t> open = {};  // its part of Trial::probes
        double peer_jobs = 0;
        double peer_failures = 0;
    };

    struct Trial {
        bool is_probation = false;
        bool gets_keys = false;         // its jobs are chosen by a hash, so each one is a fair sample
        int64_t given_before = 0;       // to the suspect
        std::set<int64_t> probes = {};  // the numbers of those without an outcome, also if they are not in a round
        Evidence evidence = {};
        Totals before_round = {};
        int64_t probe_due = 0;  // at this total of given jobs
        int doublings = 0;      // of the distance between two probes
        int64_t probe = 0;      // the number of the last one, until it has ended
        Nanos probe_at = 0;
        Nanos fails_within = 0;   // the time that a probe has last taken to fail
        Nanos failing_since = 0;  // 0: its last job has succeeded
        Nanos held_at = 0;        // its last failure, or the begin of its probe
        Nanos held_for = 0;       // see preference()
    };

    struct Member {
        bool runs = false;
        bool starts = false;
        bool has_room = false;
        Preference preference = Preference::normal;  // at its last update
        int64_t given = 0;
        double suspicion = 0;
        std::set<uint64_t> failing_keys;  // the first few since its last success
        std::optional<Trial> trial;       // of a suspect
    };

    void count_trusted(const Member &member, int by);
    void note_given(Member &member, int64_t given, Nanos now);
    void begin_probe(Trial &trial, int64_t number, Nanos now);
    void plan_probe(Trial &trial);
    CallOutcome discount_key(Id id, Member &member, const JobOutcome &job);
    void record_of_trusted(Member &member, CallOutcome outcome, Nanos now);
    void record_of_suspect(Member &member, const JobOutcome &job, CallOutcome outcome, Nanos now);
    void hold_back(Trial &trial, Nanos now);
    Preference preference(const Member &member, Nanos now) const;
    Nanos end_of_hold(const Trial &trial) const;
    static std::string verdict(const Trial &trial);

    Random random_;
    std::map<Id, Member> members_;
    std::set<Id> suspects_;  // that run
    Totals totals_;
    Nanos trusted_given_at_ = 0;
    double usual_rate_ = 0;  // of failures among the last jobs of trusted workers
    int trusted_ = 0;        // that run
    int trusted_with_room_ = 0;
    int trusted_starting_ = 0;
    std::deque<std::pair<uint64_t, Id>> failed_keys_;  // and where; the latest last
};

}  // namespace motet
