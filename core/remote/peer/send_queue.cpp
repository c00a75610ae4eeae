#include "core/remote/peer/send_queue.h"

#include "core/base/hash.h"
#include "core/local/actor/ask/ask.h"
#include "core/local/actor/lifecycle/drain.h"
#include "core/local/actor/path.h"
#include "core/remote/peer/peer.h"
#include "core/remote/peer/remote_ref.h"

namespace motet {

static bool is_way_lost(Code cause) {
    return cause == Code::GATED || cause == Code::QUARANTINED || cause == Code::UNREACHABLE;
}

// A close of this node reports the accepted messages that it gives up. A peer that has closed too has no receivers
// left.
static void note_if_closed(const Peer &peer, const Envelope *message, std::string_view path) {
    if (Drain::has_begun(*peer.system) && (!peer.association.is_over() || peer.has_crashed())) {
        Drain::note_unsent(*peer.system, message, peer.text + std::string(path));
    }
}

// Returns the cause of a message that the peer has not read. An ask fails with it, and may be repeated.
static Code cause_of_unsent(const ActorRef *sender, Code cause) {
    return is_way_lost(cause) && sender && sender->is_ask() ? Code::GATED : cause;
}

// Returns the cause of an ask that is taken out of the queue.
static Code cause_of_withdrawn(const ActorRef &sender) {
    const Code status = sender.call()->status();
    return status == Code::OK ? Code::GATED : status == Code::TIMEOUT ? Code::TIMEOUT : Code::CANCELED;
}

constexpr std::string_view kAskHasEnded = "not sent: its ask has ended";

SendQueue::SendQueue(Peer &peer, const PeerSettings &settings)
    : peer_(peer), lanes_{OutboundLane(settings.lane, peer.node.text), OutboundLane(settings.lane, peer.node.text),
                          OutboundLane(settings.lane, peer.node.text)},
      large_(settings.large_out, peer.node.text) {}

// Every message needs a peer that accepts messages, and a type with a name.
Code SendQueue::admit(const OutboundMessage &message) {
    const Code refusal = refusal_.load(std::memory_order_acquire);
    if (refusal != Code::OK) {
        if (refusal != Code::CLOSED && !wanted_.exchange(true)) {
            peer_.node.io_tasks.send_soon(peer_);
        }
        return refusal;
    }
    return message.type_name == nullptr ? Code::INVALID : Code::OK;
}

Code SendQueue::append(wire::Lane which, const OutboundMessage &message, bool &first) {
    const Code code = admit(message);
    return code == Code::OK ? lane(which).append(message, first) : code;
}

Code SendQueue::append_large(const Ref &target, std::string_view path, const OutboundMessage &message,
                             Envelope *envelope) {
    Code code = admit(message);
    if (code == Code::OK) {
        code = large_.append(target, path, message, envelope);
    }
    if (code == Code::OK) {
        peer_.node.io_tasks.send_soon(peer_);
    }
    return code;
}

bool SendQueue::append_record(wire::Lane which, Bytes record) {
    bool first = false;
    if (lane(which).append_record(record, first) != Code::OK) {
        return false;
    }
    if (first) {
        peer_.node.io_tasks.send_soon(peer_);
    }
    return true;
}

Code SendQueue::writable(const WritableWaiters::Waiter &waiter) const {
    const Code refusal = refusal_.load(std::memory_order_acquire);
    LargeSender::TargetCache looked_up{0};
    const bool is_large = large_.wants(waiter.target, waiter.bytes, looked_up);
    const bool has_space =
        is_large ? large_.has_space(waiter.bytes) : lane(wire::Lane::ordinary).has_space(waiter.bytes);
    return refusal != Code::OK                            ? refusal
           : waiter.bytes > large_.settings().max_message ? Code::TOO_LARGE
           : has_space                                    ? Code::OK
                                                          : Code::QUEUE_FULL;
}

// Returns the number under which the end of a report of the peer is passed to Backpressure.
uint64_t SendQueue::number_of(std::string_view full_target) const { return peer_.secret + stable_hash(full_target); }

Code SendQueue::check_room(Room &room, const RemoteRef &target) {
    if (room.waits) {
        is_awaited_ = true;
    }
    if (const Code refusal = refusal_.load(); refusal != Code::OK || room.size > large_.settings().max_message) {
        return refusal != Code::OK ? refusal : Code::TOO_LARGE;
    }
    const std::string &path = target.name();
    if (full_targets_.any() && !target.is_ask()) {
        for (const std::string &name : {path, std::string(kEntitiesPrefix).append(room.entity)}) {
            if (full_targets_.has(name)) {
                return room.is_full_at(number_of(name), Code::QUEUE_FULL);
            }
        }
    }
    LargeSender::TargetCache looked_up{0};
    const bool has_space = large_.wants(path, room.size, looked_up)
                               ? large_.has_space(room.size, path)
                               : lane(target.lane()).has_space(room.size, target.is_ask() ? "" : target.local_path());
    return has_space ? Code::OK : room.is_full_at(peer_.secret, Code::QUEUE_FULL);
}

void SendQueue::set_full(std::string_view path, Nanos until) {
    full_targets_.set(path, until);
    Backpressure &backpressure = peer_.system->backpressure();
    until == 0 ? backpressure.changed(number_of(path)) : backpressure.strain_until(until);
}

void SendQueue::notify_writable(const WritableWaiters::Waiter &waiter) {
    if (!waiters_.add(waiter)) {
        waiter.callback(Code::QUEUE_FULL);
        return;
    }
    notify_waiters();
    if (waiters_.any()) {
        peer_.node.io_tasks.send_soon(peer_);
    }
}

void SendQueue::notify_waiters() {
    if (is_awaited_.load(std::memory_order_relaxed) && is_awaited_.exchange(false)) {
        peer_.system->backpressure().changed(peer_.secret);
    }
    if (waiters_.any()) {
        waiters_.notify([this](const WritableWaiters::Waiter &waiter) { return writable(waiter); });
    }
}

size_t SendQueue::queued() const {
    size_t queued = large_.queued();
    for (const OutboundLane &lane : lanes_) {
        queued += lane.queued();
    }
    return queued;
}

bool SendQueue::has_frames() const {
    return std::any_of(lanes_.begin(), lanes_.end(), [](const OutboundLane &lane) { return lane.queued() > 0; });
}

void SendQueue::refuse(Code refusal) {
    refusal_ = refusal;
    if (refusal == Code::OK) {
        wanted_ = false;
    }
}

void SendQueue::set_reason(const std::string &reason) {
    const std::lock_guard lock(reason_mutex_);
    reason_ = reason;
}

std::string SendQueue::explain(Code cause) const {
    if (cause != Code::GATED && cause != Code::QUARANTINED) {
        return {};
    }
    const std::lock_guard lock(reason_mutex_);
    return reason_.empty() ? "" : std::string(code_text(cause)) + ": " + reason_;
}

void SendQueue::set_client(bool is_client) {
    for (OutboundLane &lane : lanes_) {
        lane.set_client(is_client);
    }
    large_.set_client(is_client);
}

void SendQueue::reset_tables() {
    for (OutboundLane &lane : lanes_) {
        lane.reset_tables();
    }
}

void SendQueue::drop(wire::Lane which, const OutboundLane::Frame *taken, Code cause) {
    if (cause == Code::CLOSED) {
        lane(which).close();
    }
    lane(which).drop(taken,
                     [&](const OutboundLane::Dropped &message) { drop_message(message, cause, explain(cause)); });
}

void SendQueue::drop_large(Code cause) {
    const auto unsent = [&](Envelope *envelope, const ActorRef &target) {
        note_if_closed(peer_, envelope, static_cast<const RemoteRef &>(target).name());
        (void)give_up(envelope, static_cast<const RemoteRef &>(target), cause);
    };
    const auto offered = [&](Envelope *envelope, const ActorRef &target) {
        note_if_closed(peer_, envelope, static_cast<const RemoteRef &>(target).name());
        peer_.system->dead_letters().take(envelope, is_way_lost(cause) ? Code::UNREACHABLE : cause, target);
    };
    large_.drop(unsent, offered);
}

Code SendQueue::give_up(Envelope *unsent, const RemoteRef &target, Code cause, std::string_view why) {
    if (send_to_next_host(unsent, target.name(), cause)) {
        return Code::OK;
    }
    const uint64_t limit = cause == Code::TOO_LARGE ? large_.settings().max_message : 0;
    return peer_.system->dead_letters().take(unsent, cause_of_unsent(unsent->sender(), cause), target, limit,
                                             why.empty() ? explain(cause) : std::string(why));
}

// The dead letters follow later, because a subscriber to them could make this thread send the same frame.
void SendQueue::before_sending(wire::Lane which, OutboundLane::Frame &frame) {
    if (frame.asks.update_times(frame.bytes)) [[likely]] {
        return;
    }
    if (which == wire::Lane::large) {
        return large_.withdraw(frame, [this](Envelope *envelope, const ActorRef &target) {
            const auto held = std::make_shared<ReturnedMessages>();
            held->list.push_back(envelope);
            peer_.node.io_tasks.post([target = hold(&target), held](Now) {
                Envelope *const ask = std::exchange(held->list, {}).front();
                target->system().dead_letters().take(ask, cause_of_withdrawn(*ask->sender()), *target, 0, kAskHasEnded);
            });
        });
    }
    const auto withdrawn =
        std::make_shared<OutboundLane::Withdrawn>(lane(which).withdraw(QueuedAsks::Which::failed, &frame));
    peer_.node.io_tasks.post([peer = Ptr<Peer>(&peer_), withdrawn](Now) {
        for (const OutboundLane::Dropped &message : withdrawn->asks) {
            peer->queue.drop_message(message, cause_of_withdrawn(*message.ask), kAskHasEnded);
        }
    });
}

// before_sending() alone would let failed asks fill the queue of a slow peer. A sweep reads the whole queue, so one
// serves all the asks that end at about the same time.
void SendQueue::note_ended_ask() {
    constexpr Nanos kSweepDelay = 100 * kMillisecond;
    if (queued() == 0 || is_sweep_due_.exchange(true)) {
        return;
    }
    const auto due = [](RefCounted &object, int64_t, uint64_t) {
        auto &of = static_cast<Peer &>(object);
        of.node.io_tasks.post([peer = Ptr<Peer>(&of)](Now) {
            peer->queue.is_sweep_due_ = false;
            peer->queue.withdraw_asks(QueuedAsks::Which::failed, {});
            peer->node.io_tasks.send_soon(*peer);  // for the senders and notices that have waited behind them
        });
    };
    peer_.system->timers().schedule(sweep_, kSweepDelay, {due, Ptr<RefCounted>(&peer_)});
}

void SendQueue::refuse_asks(std::string_view why) { withdraw_asks(QueuedAsks::Which::failed_or_open, why); }

// why: for the asks that are still open.
void SendQueue::withdraw_asks(QueuedAsks::Which which, std::string_view why) {
    for (OutboundLane &each : lanes_) {
        const OutboundLane::Withdrawn withdrawn = each.withdraw(which);
        for (const OutboundLane::Dropped &message : withdrawn.asks) {
            const Code cause = cause_of_withdrawn(*message.ask);
            drop_message(message, cause, cause == Code::GATED ? why : kAskHasEnded);
        }
    }
    large_.withdraw(which, [&](Envelope *envelope, const ActorRef &target) {
        const Code cause = cause_of_withdrawn(*envelope->sender());
        (void)give_up(envelope, static_cast<const RemoteRef &>(target), cause,
                      cause == Code::GATED ? why : kAskHasEnded);
    });
}

// Takes an unread ask if its receiver has a next host. path: of the receiver, on the peer.
// The message is delivered later, because the caller can hold locks, and its proxy may not know of the loss yet.
bool SendQueue::send_to_next_host(Envelope *unsent, std::string_view path, Code cause) {
    const ActorRef *const sender = unsent->sender();
    const Ref next = is_way_lost(cause) && sender && sender->awaits_answer()
                         ? peer_.system->extensions().find_next_host(*unsent, path.substr(0, path.find('#')))
                         : Ref();
    if (!next) {
        return false;
    }
    Ask *const own = Ask::from(sender);
    const Ref call = own ? hold(own) : peer_.node.forwarded.take_back(*sender, peer_);
    Envelope *const again =
        call ? Envelope::make(unsent->type(), unsent->payload(), call.get(), unsent->trace()) : nullptr;
    if (!again) {
        return false;
    }
    if (own) {
        own->came_back();
    }
    again->set_hops(unsent->hops());
    again->question = !own;  // then it is the holder that was counted for the peer
    unsent->destroy();
    const auto held = std::make_shared<ReturnedMessages>();
    held->list.push_back(again);
    peer_.node.io_tasks.post([next, held](Now) { (void)next->deliver(std::exchange(held->list, {}).front()); });
    return true;
}

void SendQueue::drop_sent(wire::Lane which, const SentFrames::Frame &frame, Code cause, bool is_unread) {
    uint64_t in_pieces = frame.messages;
    lane(which).read(frame.bytes->view(), [&](const OutboundLane::Dropped &message) {
        drop_message(message, cause, explain(cause), is_unread);
        --in_pieces;
    });
    if (in_pieces > 0) {
        note_if_closed(peer_, nullptr, "");
        peer_.system->dead_letters().count(cause, in_pieces);
    }
}

void SendQueue::drop_message(const OutboundLane::Dropped &message, Code cause, std::string_view why, bool is_unread) {
    System &system = *peer_.system;
    const Result<TypeId> type = system.types().learn(message.type);  // a peer may have chosen the name
    const Result<Ref> sender =
        message.ask || message.sender.empty() ? Result<Ref>(message.ask) : system.resolve(message.sender);
    Envelope *envelope =
        Envelope::make(type.ok() ? type.value() : 0, message.payload, sender.ok() ? sender.value().get() : nullptr,
                       TraceContext::from_bytes(message.trace.data(), message.trace.size()));
    if (!message.sender.contains(kAskPrefix)) {  // of an ask that has ended, only the path is left
        note_if_closed(peer_, envelope, message.target);
    }
    if (envelope != nullptr) {
        envelope->read_hops(message.hops);
        if (!is_unread || !send_to_next_host(envelope, message.target, cause)) {
            system.dead_letters().take(envelope, is_unread ? cause_of_unsent(envelope->sender(), cause) : cause,
                                       peer_.text + message.target, 0, why);
        }
    } else {
        system.dead_letters().count(cause, 1);
    }
    if (type.ok()) {
        system.types().release(type.value());
    }
}

}  // namespace motet
