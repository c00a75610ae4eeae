// JobReports is the worker's side of GivenJobs. It numbers the messages of the proxy, passes them to the actor, and
// reports when each begins and ends. It needs nothing from the language of the actor.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <set>

#include "core/base/clock.h"
#include "core/base/lock_check.h"
#include "core/features/worker/channel.h"
#include "core/features/worker/report_ring.h"
#include "core/local/actor/cell.h"

namespace motet {

// Stall measures for how long something has had work, but has made no progress. Pure.
class Stall {
  public:
    // Returns the time since the first of the ticks in a row that have seen work and this count of progress.
    Nanos tick(Nanos now, bool has_work, uint64_t progress) {
        if (!has_work || !had_work_ || progress != progress_) {
            since_ = now;
        }
        had_work_ = has_work;
        progress_ = progress;
        return now - since_;
    }

  private:
    Nanos since_ = 0;
    uint64_t progress_ = 0;
    bool had_work_ = false;
};

class JobReports final : public RefCounted {
  public:
    JobReports(Channel channel, ReportRing ring) : channel_(std::move(channel)), ring_(std::move(ring)) {}

    const Channel &channel() const { return channel_; }

    // Makes the actor of these props report its handlers, and its failures to start.
    void observe(Props &actor);

    // Returns the props of the actor at kWorkerIntake, which passes each message on as a job.
    Ptr<const Props> intake_props(Cell &actor);

    // Also reports the asks that have ended since the last one.
    void send_heartbeat();

    // Releases the asks, which keep the system in memory.
    void close();

  private:
    class Job;
    class Observer;
    class Intake;

    static constexpr size_t kMaxKept = 100'000;  // further asks count as answered

    void send(JobReport::Kind kind, int64_t number, CallOutcome outcome = CallOutcome::neutral);
    void report_end(int64_t number, const Envelope &message, Code code);
    void report_answer(int64_t number);
    Nanos longest_standstill() MOTET_REQUIRES(mutex_);

    const Channel channel_;
    const SystemClock clock_{};
    std::atomic<int64_t> arrived_{0};
    std::atomic<uint64_t> handled_{0};  // messages, also those that are not jobs
    std::mutex ring_mutex_;
    ReportRing ring_ MOTET_GUARDED_BY(ring_mutex_);
    std::mutex mutex_;
    std::set<const Observer *> observers_ MOTET_GUARDED_BY(mutex_);
    std::map<int64_t, Ref> kept_ MOTET_GUARDED_BY(mutex_);
    uint64_t earlier_items_ MOTET_GUARDED_BY(mutex_) = 0;  // of the streams that have left kept_, and their ends
    Stall messages_ MOTET_GUARDED_BY(mutex_);
    Stall streams_ MOTET_GUARDED_BY(mutex_);
};

}  // namespace motet
