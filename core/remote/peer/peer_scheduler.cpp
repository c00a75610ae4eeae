#include "core/remote/peer/peer_scheduler.h"

#include <algorithm>
#include <condition_variable>
#include <memory>
#include <mutex>

#include "core/remote/peer/peer.h"
#include "core/remote/peer/remoting_node.h"

namespace motet {

Nanos PeerScheduler::work(Now now) {
    constexpr Nanos kFullRetry = kMillisecond;        // if a connection is full
    constexpr Nanos kHelloRetry = 10 * kMillisecond;  // if it does not take a HELLO yet
    const IoTaskQueue::Waiting waiting = node_.io_tasks.take();
    for (const IoTaskQueue::Job &job : waiting.jobs) {
        job(now);
    }
    for (const Ptr<Peer> &peer : waiting.peers) {
        peer->ready.store(false);
        peer->pump(now);
    }
    for (Peer *peer : node_.io_tasks.take_retried()) {
        peer->pump(now);
    }
    if (now.mono >= node_.io_tasks.next_scan()) {
        scan(now);
    }
    if (now.mono >= node_.holds.deadline()) {
        node_.holds.renew(now);
    }
    if (now.mono >= node_.full_reports.deadline()) {
        node_.full_reports.renew(now);
    }
    if (flushed_) {
        continue_flush(now);
    }
    if (now.mono >= node_.io_tasks.acknowledge_at()) {
        node_.io_tasks.acknowledged();
        for (const auto &[uid, peer] : node_.peers.by_uid()) {
            peer->receiver.acknowledge_all();
        }
    }
    Nanos next = std::min({node_.io_tasks.next_scan(), node_.io_tasks.acknowledge_at(), node_.holds.deadline(),
                           node_.full_reports.deadline()});
    for (const Peer *peer : node_.io_tasks.retried()) {
        const bool active = peer->association.state() == Association::State::active;
        next = std::min(next, now.mono + (active ? kFullRetry : kHelloRetry));
    }
    return next;
}

// Handles all timeouts that are due.
void PeerScheduler::scan(Now now) {
    constexpr Nanos kAtLeast = 10 * kSecond;
    node_.io_tasks.begin_scan(now.mono + kAtLeast);
    const RemoteWatcher::Outcome outcome = node_.watcher.tick(now);
    for (const Address &address : outcome.heartbeat) {
        if (const Result<Ptr<Peer>> found = node_.peers.at(address); found.ok()) {
            ByteBuffer record;
            wire::write_number(record, wire::RecordKind::heartbeat, static_cast<uint64_t>(now.mono));
            found.value()->connection.send_control(record.view());
        }
    }
    for (const Address &address : outcome.lost) {
        if (const Result<Ptr<Peer>> found = node_.peers.at(address); found.ok()) {
            found.value()->lose_contact(now, "it does not answer heartbeats");
        }
    }
    const std::vector<Ptr<Peer>> peers = node_.peers.all();
    expiry_.begin(now, peers);
    for (const Ptr<Peer> &peer : peers) {
        peer->scan(now);
        expiry_.check(now, *peer);
        node_.io_tasks.scan_by(peer->deadline(now));
    }
    node_.io_tasks.scan_by(node_.watcher.deadline());
}

void PeerScheduler::flush(Nanos most) {
    struct Shared {
        std::mutex mutex;
        std::condition_variable changed;
        bool done = false;
    };
    const auto shared = std::make_shared<Shared>();
    const bool posted = node_.io_tasks.post([this, shared](Now) {
        flushed_ = [shared] {
            const std::lock_guard lock(shared->mutex);
            shared->done = true;
            shared->changed.notify_all();
        };
    });
    std::unique_lock lock(shared->mutex);
    (void)(posted && node_.system.await(lock, shared->changed, most, [&] { return shared->done; }));
}

void PeerScheduler::continue_flush(Now now) {
    bool all = true;
    for (const Ptr<Peer> &peer : node_.peers.all()) {
        all = peer->flush(now) && all;
    }
    if (all) {
        has_flushed_ = true;
        std::exchange(flushed_, nullptr)();
    }
}

}  // namespace motet
