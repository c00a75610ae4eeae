// GivenJobs has the messages that one worker process has been given and has not finished, and the asks that it can
// still answer. When the process has ended, each of them fails or becomes a dead letter. Any thread can use it.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <vector>

#include "core/base/lock_check.h"
#include "core/features/worker/outlier_detector.h"
#include "core/features/worker/report_ring.h"
#include "core/local/message/actor_ref.h"

namespace motet {

// Returns whether the sender of a message is an ask that has no answer, and whose caller still waits.
bool is_waiting_ask(const ActorRef *sender);

class GivenJobs {
  public:
    // Keeps a copy of a message that is about to be sent, under the next number. Returns false after close(), and if
    // there is no memory.
    bool add(const Envelope &message);

    // Takes back the last job, which could not be sent.
    void withdraw();

    // Begins to read the reports of the worker from this file. Errors: IO.
    Status open(const Descriptor &reports);

    // Takes note of the reports that wait. Unknown numbers have no effect.
    void read_reports();

    // See ReportRing.
    bool request_signal();

    int64_t given() const;     // since the start
    int64_t finished() const;  // the same
    int64_t unfinished() const;
    int64_t unfinished_bytes() const;  // at least what they count for in a mailbox
    bool has_open_asks();

    // Returns how jobs have ended since the last call.
    std::vector<JobOutcome> take_outcomes();

    // Returns the number of the restart of the actor that is under way, from 1; 0: none is.
    int64_t restart() const;

    struct Streams {
        int64_t producing;  // their handlers have returned
        int64_t all;        // also the unfinished jobs that request one
    };
    Streams streams() const;

    // Adds the senders of the asks that the process has not answered.
    void list_asks(std::vector<Ref> &asks) const;

    // Returns whether an ask of this node waits for a reply of the process, which may be under way.
    bool is_awaited() const;

    // The process has ended. reason: for the errors. was_orderly: its system has closed, so it has sent all its
    // replies.
    void close(const ActorRef &proxy, const std::string &reason, bool was_orderly);

  private:
    // A reply to another node does not pass this one, and can be lost with the process after it was reported.
    static constexpr size_t kMaxAnswered = 1024;
    static constexpr size_t kMaxKept = 100'000;  // further asks end by their timeouts

    struct Destroy {
        void operator()(Envelope *envelope) const { envelope->destroy(); }
    };
    struct Job {
        std::unique_ptr<Envelope, Destroy> message;
        bool has_begun = false;
    };

    void on_report(JobReport report) MOTET_REQUIRES(mutex_);
    void note_outcome(const JobReport &report) MOTET_REQUIRES(mutex_);
    void note_answered(Ref ask) MOTET_REQUIRES(mutex_);

    mutable std::mutex mutex_;
    ReportRing reports_ MOTET_GUARDED_BY(mutex_);
    int64_t given_ MOTET_GUARDED_BY(mutex_) = 0;
    int64_t restarts_ MOTET_GUARDED_BY(mutex_) = 0;
    bool is_restarting_ MOTET_GUARDED_BY(mutex_) = false;
    bool is_closed_ MOTET_GUARDED_BY(mutex_) = false;
    std::map<int64_t, Job> unfinished_ MOTET_GUARDED_BY(mutex_);
    std::map<int64_t, Ref> kept_ MOTET_GUARDED_BY(mutex_);  // asks whose handler has returned without an answer
    std::deque<Ref> answered_ MOTET_GUARDED_BY(mutex_);
    std::set<int64_t> producing_ MOTET_GUARDED_BY(mutex_);
    int64_t unfinished_streams_ MOTET_GUARDED_BY(mutex_) = 0;
    int64_t unfinished_bytes_ MOTET_GUARDED_BY(mutex_) = 0;
    std::map<int64_t, uint64_t> keys_ MOTET_GUARDED_BY(mutex_);  // of the jobs without an outcome; see KeyedHop
    std::vector<JobOutcome> outcomes_ MOTET_GUARDED_BY(mutex_);
};

}  // namespace motet
