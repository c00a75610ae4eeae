// IoTaskQueue holds the work for the thread of the transport: jobs of other threads, peers with something to send, and
// the next scan of all peers.
#pragma once

#include <functional>
#include <mutex>
#include <set>
#include <vector>

#include "core/base/clock.h"
#include "core/base/lock_check.h"
#include "core/base/ref_counted.h"
#include "core/base/status.h"

namespace motet {

class Peer;
class System;
class Transport;

class IoTaskQueue {
  public:
    using Job = std::function<void(Now)>;

    IoTaskQueue(System &system, Transport &transport);
    ~IoTaskQueue();

    // Any thread.

    // Queues a job for the thread of the transport. Returns false if remoting has ended.
    bool post(Job job);

    // Queues a job, and waits until it is done. The data of the job must stay valid after a timeout. Errors: CLOSED,
    // TIMEOUT.
    // REQUIRES: not on the thread of the transport.
    Status run(Job job);

    // Makes the thread of the transport send the queues of a peer.
    void send_soon(Peer &peer);

    // Does the same at a later time, so that further messages share the frame. A second call for a peer replaces the
    // time. All held peers send together, at the earliest of their times, or when a thread flushes (see SharedIo).
    void hold(Peer &peer, Nanos until);
    void end_hold(const Peer &peer);  // the caller sends instead

    // Drops the queued work, and accepts no further work.
    void close();

    // Thread of the transport.

    struct Waiting {
        std::vector<Job> jobs;
        std::vector<Ptr<Peer>> peers;
    };
    Waiting take();

    // The transport did not take a frame for a peer: sending is tried again after a pause.
    void retry(Peer &peer) { retried_.insert(&peer); }
    std::set<Peer *> take_retried() { return std::exchange(retried_, {}); }
    const std::set<Peer *> &retried() const { return retried_; }
    void forget(Peer &peer) { retried_.erase(&peer); }

    // Schedules a scan of all peers for this time at the latest.
    void scan_by(Nanos time) { next_scan_ = std::min(next_scan_, time); }
    void begin_scan(Nanos next) { next_scan_ = next; }
    Nanos next_scan() const { return next_scan_; }

    // Frames of peers are acknowledged a little later, several at a time.
    void acknowledge_soon(Nanos now) { acknowledge_at_ = std::min(acknowledge_at_, now + kAcknowledgeDelay); }
    void acknowledged() { acknowledge_at_ = INT64_MAX; }
    Nanos acknowledge_at() const { return acknowledge_at_; }

  private:
    static constexpr Nanos kAcknowledgeDelay = 200 * kMillisecond;

    struct Held {
        Ptr<Peer> peer;
        Nanos until;
    };

    void set_alarm() MOTET_REQUIRES(mutex_);

    System &system_;
    Transport &transport_;

    std::mutex mutex_;
    std::vector<Job> jobs_ MOTET_GUARDED_BY(mutex_);
    std::vector<Ptr<Peer>> ready_ MOTET_GUARDED_BY(mutex_);
    std::vector<Held> held_ MOTET_GUARDED_BY(mutex_);
    Nanos alarm_ MOTET_GUARDED_BY(mutex_) = INT64_MAX;
    bool closed_ MOTET_GUARDED_BY(mutex_) = false;

    // Thread of the transport.
    std::set<Peer *> retried_;
    Nanos next_scan_ = 0;
    Nanos acknowledge_at_ = INT64_MAX;
};

}  // namespace motet
