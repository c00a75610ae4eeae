// SendQueue holds the outgoing data for one peer: frames for each lane, and large messages. It also has the senders
// that wait until it is writable. While the peer cannot be reached, it refuses messages at once.
//
// An ask that fails while it waits here is never sent. One that is given up here fails with GATED, which is retriable.
//
// Any thread, unless stated otherwise.
// Knows: limits, whether messages are refused. Must never know: connections.
#pragma once

#include <array>
#include <atomic>
#include <mutex>

#include "core/base/lock_check.h"
#include "core/local/dispatch/timers.h"
#include "core/remote/lane/large_sender.h"
#include "core/remote/lane/outbound_lane.h"
#include "core/remote/lane/sent_frames.h"
#include "core/remote/peer/full_targets.h"
#include "core/remote/peer/peer_settings.h"
#include "core/remote/peer/writable_waiters.h"

namespace motet {

class Peer;
class RemoteRef;

class SendQueue {
  public:
    SendQueue(Peer &peer, const PeerSettings &settings);

    // Appends a message to a lane, or returns why it is refused. first: the queue of the lane was empty, so the caller
    // must start the sending.
    Code append(wire::Lane lane, const OutboundMessage &message, bool &first);

    // Appends a message that is sent in pieces, and wakes the transport. Takes the envelope if the result is OK. path:
    // of the target, without incarnation.
    Code append_large(const Ref &target, std::string_view path, const OutboundMessage &message, Envelope *envelope);

    // Appends an encoded record, and wakes the transport. Returns false if the queue is full.
    bool append_record(wire::Lane lane, Bytes record);

    // Notifies a sender once, when its message fits or cannot be sent. See RemoteRef::notify_writable().
    void notify_writable(const WritableWaiters::Waiter &waiter);
    Code writable(const WritableWaiters::Waiter &waiter) const;  // what the waiter would get now, or QUEUE_FULL
    bool has_waiters() const { return waiters_.any() || is_awaited_.load(std::memory_order_relaxed); }
    void notify_waiters();

    // Answers ActorRef::check_room() for an actor of the peer.
    Code check_room(Room &room, const RemoteRef &target);
    const FullTargets &full_targets() const { return full_targets_; }

    OutboundLane &lane(wire::Lane which) { return lanes_[static_cast<size_t>(which)]; }
    const OutboundLane &lane(wire::Lane which) const { return lanes_[static_cast<size_t>(which)]; }
    LargeSender &large() { return large_; }
    const LargeSender &large() const { return large_; }
    size_t queued() const;    // bytes
    bool has_frames() const;  // whether anything waits that is not large

    // Makes a dead letter of a message that the peer has certainly not read, and returns its cause. But an ask waits
    // instead if its receiver can move to another node, as an entity does; then the result is OK.
    Code give_up(Envelope *unsent, const RemoteRef &target, Code cause, std::string_view why = {});

    // Notes that an ask has ended which may still wait here. Its place in the queue is freed soon.
    void note_ended_ask();

    // Thread of the transport.

    // The peer reports that an actor is full until then; 0: it has room again.
    void set_full(std::string_view path, Nanos until);
    void expire_full(Nanos now) { full_targets_.expire(now); }

    // The frame is about to be sent for the first time. Gives its asks the time that they have left, and takes out
    // those that have failed.
    void before_sending(wire::Lane lane, OutboundLane::Frame &frame);

    // Gives up the asks that wait. Other messages stay.
    void refuse_asks(std::string_view why);

    // Sets why messages are refused; OK: they are accepted.
    void refuse(Code refusal);
    Code refusal() const { return refusal_; }

    // Notes why the association has ended. explain() returns more detail than the cause of a dead letter, or nothing.
    void set_reason(const std::string &reason);
    std::string explain(Code cause) const;

    // Whether a message was refused, so that the association must probe for the peer.
    bool is_wanted() const { return wanted_; }
    void clear_wanted() { wanted_ = false; }

    // Sets whether the peer is a client; see SharedBuffer.
    void set_client(bool is_client);

    // The next frames define all names again.
    void reset_tables();

    // Makes dead letters of what waits. taken: a frame of the lane that was taken, but not sent; nullptr: none.
    void drop(wire::Lane lane, const OutboundLane::Frame *taken, Code cause);
    void drop_large(Code cause);

    // Makes dead letters of a frame that was sent, but will not be acknowledged. is_unread: the peer has said so.
    void drop_sent(wire::Lane lane, const SentFrames::Frame &frame, Code cause, bool is_unread);

  private:
    Code admit(const OutboundMessage &message);
    uint64_t number_of(std::string_view full_target) const;
    void withdraw_asks(QueuedAsks::Which which, std::string_view why);
    bool send_to_next_host(Envelope *unsent, std::string_view path, Code cause);
    void drop_message(const OutboundLane::Dropped &message, Code cause, std::string_view why, bool is_unread = true);

    Peer &peer_;
    std::array<OutboundLane, wire::kLanes> lanes_;
    LargeSender large_;
    WritableWaiters waiters_;
    FullTargets full_targets_;
    std::atomic<bool> is_awaited_{false};  // see Room::waits
    std::atomic<Code> refusal_{Code::OK};
    std::atomic<bool> wanted_{false};
    std::atomic<bool> is_sweep_due_{false};
    Timer sweep_;  // used only by the thread that has set is_sweep_due_
    mutable std::mutex reason_mutex_;
    std::string reason_ MOTET_GUARDED_BY(reason_mutex_);
};

}  // namespace motet
