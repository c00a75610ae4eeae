#include "core/remote/peer/peer_connection.h"

#include <algorithm>

#include "core/remote/peer/peer.h"
#include "core/remote/peer/remoting_node.h"

namespace motet {

using State = Association::State;
using wire::Lane;

PeerConnection::PeerConnection(Peer &peer, Association &association, SendQueue &queue, ReliableSender &system_messages,
                               const PeerSettings &settings)
    : peer_(peer), node_(peer.node), association_(association), queue_(queue), system_messages_(system_messages),
      lanes_{LaneSender(Lane::control, settings.sent), LaneSender(Lane::ordinary, settings.sent),
             LaneSender(Lane::large, settings.sent)} {}

// Frames.

// The sender of a single message sends it itself, which saves the time to wake the thread of the transport. A message
// counts as single if its lane was quiet, or the peer has sent a frame on it since. In a stream of messages, that
// thread sends many in one frame, which costs less. A worker sends its asks and replies when it has nothing more to
// run.
void PeerConnection::on_queued(Lane which, const OutboundMessage &message, bool is_first) {
    using Step = FrameFiller::Step;
    constexpr Nanos kQuiet = 20 * kMicrosecond;  // without a frame
    const Nanos now = node_.system.clock().mono();
    const bool may_wait = message.of_ask && which == Lane::ordinary;
    const Step step = may_wait   ? peer_.filler.add(is_first, message.payload.size(), now)
                      : is_first ? Step::start
                                 : Step::none;
    if (step == Step::none) {
        return;
    }
    if (step == Step::send) {
        node_.io_tasks.end_hold(peer_);  // first, because another thread may hold the next frame at once
    }
    const bool is_due = step == Step::send || (step == Step::start && now - lane(which).last_frame() >= kQuiet);
    if (is_due && node_.transport->try_enter()) {
        const bool open = association_.state() == State::active && association_.is_confirmed() &&
                          lane(which).connection() != 0 && !lane(which).needs_hello();
        const bool sent = open && !queue_.has_waiters() && send_frame(which) == Sent::yes;
        node_.transport->leave();
        if (sent && queue_.lane(which).frames() == 0) {
            return;
        }
    }
    const bool is_worker = may_wait && step != Step::send && LateFlush::request(node_.transport->shared_io());
    if (step == Step::hold || is_worker) {
        node_.io_tasks.hold(peer_, now + FrameFiller::kLinger);
    } else {
        node_.io_tasks.send_soon(peer_);
    }
}

void PeerConnection::on_records(Nanos now, Lane which, Bytes records) {
    lane(which).set_last_frame(0);
    if (which == Lane::ordinary) {
        if (const size_t count = wire::count_asks(records); count > 0) {
            peer_.filler.expect(count, now);
        }
    }
}

void PeerConnection::send_control(Bytes record) {
    if (queue_.refusal() == Code::OK) {
        (void)queue_.append_record(Lane::control, record);
    }
}

Association::Effects PeerConnection::send_waiting(Now now) {
    // A gated peer becomes idle by itself, but a watch of a quarantined one must look for its successor.
    const bool is_quarantined = association_.state() == State::quarantined;
    if (queue_.is_wanted() || (is_quarantined ? peer_.messenger.is_watching() : association_.must_inform(now))) {
        Association::Effects effects = association_.wanted(now);
        if (!effects.empty()) {
            queue_.clear_wanted();
            return effects;
        }
    }
    switch (association_.state()) {
    case State::active: {
        if (probe_.overdue(now.mono)) {
            probe_ = {};
            return association_.link_silent(now);
        }
        if (association_.deadline()) {  // it waits for a WELCOME, also if no frame does
            send_hellos();
        }
        ByteBuffer system;
        system_messages_.collect(now, system);
        wire::Record record;
        for (wire::RecordReader reader(system.view()); reader.next(record);) {
            send_control({record.body.data() - wire::kRecordHeaderSize, record.body.size() + wire::kRecordHeaderSize});
        }
        for (const Lane which : {Lane::control, Lane::ordinary}) {
            Sent sent = Sent::yes;
            while (sent == Sent::yes) {
                sent = send_frame(which);
            }
            if (sent == Sent::not_now) {
                node_.io_tasks.retry(peer_);
            }
        }
        send_pieces();
        break;
    }
    case State::idle: {
        const bool waits = system_messages_.waiting() > 0 || !queue_.large().is_empty() || queue_.has_frames();
        return waits ? association_.wanted(now) : Association::Effects();
    }
    case State::gated:
    case State::quarantined:
        drop(queue_.refusal());  // messages that a sender was appending when the refusal began
        [[fallthrough]];
    case State::handshaking:
        send_hellos();
    }
    return {};
}

// Sends a few pieces of large messages, so that small messages do not wait for all of them.
void PeerConnection::send_pieces() {
    constexpr int kAtOnce = 4;
    Sent sent = Sent::yes;
    for (int i = 0; i < kAtOnce && sent == Sent::yes; ++i) {
        sent = send_frame(Lane::large);
    }
    if (sent == Sent::yes) {
        node_.io_tasks.send_soon(peer_);
    } else if (sent == Sent::not_now) {
        node_.io_tasks.retry(peer_);
    }
}

// Takes the next frame of a lane from the queue, if none is taken yet. Returns false if none is to be sent.
bool PeerConnection::take_frame(Lane which) {
    LaneSender &sender = lane(which);
    if (sender.taken() != nullptr) {
        return true;
    }
    if (sender.is_full()) {
        return false;  // until the peer has acknowledged some
    }
    OutboundLane::Frame frame;
    const bool waits = which == Lane::large ? take_piece(frame) : queue_.lane(which).take(frame);
    if (waits) {
        sender.take(std::move(frame));
    }
    // The peer may hold back a large message or a notice for frames that were given up. An empty frame ends that wait.
    return waits ||
           (which != Lane::control && sender.take_reset(which == Lane::large ? 1 : queue_.lane(which).epoch()));
}

// Only a peer on this machine gets offers. Their replies can be lost, like all records on the control lane.
bool PeerConnection::take_piece(OutboundLane::Frame &frame) {
    const bool offers = queue_.large().queued() >= kLargePayload && std::ranges::any_of(lanes_, [this](auto &sender) {
                            return node_.transport->is_local(sender.connection());
                        });
    const Nanos reply_by = offers ? node_.system.clock().mono() + kSecond : 0;
    node_.io_tasks.scan_by(offers ? reply_by : INT64_MAX);
    return queue_.large().take(last_sequence(Lane::ordinary), frame, reply_by);
}

void PeerConnection::on_offer_reply(const wire::OfferReply &reply) {
    queue_.large().on_reply(reply);
    if (reply.taken) {
        node_.transport->expect_small_frames(lane(Lane::large).connection());
    }
    node_.io_tasks.send_soon(peer_);
}

// Sends the oldest frame of a lane.
PeerConnection::Sent PeerConnection::send_frame(Lane which) {
    LaneSender &sender = lane(which);
    if (!sender.is_resending() && !take_frame(which)) {
        return Sent::nothing;
    }
    if (association_.is_renewing()) {
        if (which == Lane::control) {
            clear_control();  // these records would be outdated on the new connection
        }
        check_silence(node_.system.clock().mono());
        return Sent::nothing;
    }
    open(which);
    if (!send_hello(which)) {
        return Sent::not_now;
    }
    if (!association_.is_confirmed()) {
        association_.confirm(node_.system.clock().now());
        node_.io_tasks.scan_by(*association_.deadline());
        return Sent::nothing;
    }
    if (sender.is_resending()) {
        const bool sent = sender.resend(*node_.transport);
        frames_ += sent ? 1 : 0;
        return sent ? Sent::yes : Sent::not_now;
    }
    queue_.before_sending(which, *sender.taken());
    const size_t size = sender.send(*node_.transport, node_.system.uid(), association_.uid());
    if (size == 0) {
        return Sent::not_now;
    }
    const Nanos now = node_.system.clock().mono();
    sender.set_last_frame(now);
    node_.counters.frames_out.fetch_add(1, std::memory_order_relaxed);
    ++frames_;
    check_silence(now);
    if (which == Lane::large) {
        queue_.large().sent();
    } else {
        queue_.lane(which).sent(size);
    }
    return Sent::yes;
}

bool PeerConnection::on_ack(Lane which, uint64_t sequence) { return lane(which).acknowledge(sequence); }

// HELLO.

// Sends a HELLO if one is needed. Returns false if the transport does not take it yet.
bool PeerConnection::send_hello(Lane which, uint64_t echo) {
    LaneSender &sender = lane(which);
    if (sender.needs_hello()) {
        wire::Hello hello = node_.handshake.hello(peer_.address);
        hello.known_peer_uid = association_.uid();
        hello.known_generation = association_.session_generation();
        hello.sent = sender.settled_messages();
        hello.session_generation = peer_.session_generation;
        hello.resets = peer_.times_lost;
        hello.secret = peer_.secret;
        hello.echo = echo != 0 ? echo : association_.secret();
        const auto frame = make_counted<SharedBytes>(wire::write_hello(hello, which));
        sender.set_needs_hello(node_.transport->send(sender.connection(), frame) == Transport::Sent::full);
    }
    return !sender.needs_hello();
}

void PeerConnection::send_hellos() {
    for (const Lane which : {Lane::control, Lane::ordinary, Lane::large}) {
        if (lane(which).connection() != 0 && !send_hello(which)) {
            node_.io_tasks.retry(peer_);
        }
    }
}

void PeerConnection::resend_hello() {
    if (!is_connected()) {
        open();
    }
    expect_hello();
    send_hellos();
}

void PeerConnection::challenge(uint64_t secret) {
    const Lane which = first_lane();
    open(which);
    lane(which).set_needs_hello(true);
    if (!send_hello(which, secret)) {
        node_.io_tasks.retry(peer_);
    }
}

void PeerConnection::expect_hello() {
    for (LaneSender &sender : lanes_) {
        sender.set_needs_hello(true);
    }
}

void PeerConnection::check_silence(Nanos now) {
    if (probe_.on_frame_sent(now)) {
        probe_link(now);
    } else if (probe_.overdue(now)) {
        node_.io_tasks.send_soon(peer_);
    }
}

void PeerConnection::probe_link(Nanos now) {
    if (association_.state() == State::active && association_.is_confirmed()) {
        resend_hello();
        probe_.asked(now);
    }
}

bool PeerConnection::has_stalled_lane(Nanos now) {
    return association_.state() == State::active && association_.is_confirmed() &&
           std::any_of(lanes_.begin(), lanes_.end(), [now](LaneSender &sender) { return sender.is_stalled(now); });
}

bool PeerConnection::is_lossless() const {
    return is_connected() && std::ranges::all_of(lanes_, [this](const LaneSender &sender) {
               return sender.connection() == 0 || node_.transport->is_lossless(sender.connection());
           });
}

// Connections.

// Returns a lane that is needed anyway, so that a peer with few messages has few connections.
Lane PeerConnection::first_lane() const {
    const auto is_needed = [this](Lane which) {
        const LaneSender &sender = lane(which);
        return sender.connection() != 0 || !sender.sent().empty() || sender.taken() != nullptr ||
               queue_.lane(which).queued() > 0;
    };
    const bool control = system_messages_.waiting() > 0 || is_needed(Lane::control);
    return !control && is_needed(Lane::ordinary) ? Lane::ordinary : Lane::control;
}

void PeerConnection::open() { open(first_lane()); }

void PeerConnection::open(Lane which) {
    LaneSender &sender = lane(which);
    if (sender.connection() == 0) {
        sender.open(node_.transport->connect(peer_.address, which, identity_));
        node_.peers.add_connection(sender.connection(), peer_, which);
        unreachable_ = false;
    }
}

static void close_lane(RemotingNode &node, LaneSender &sender) {
    if (const ConnectionId connection = sender.close(); connection != 0) {
        node.transport->disconnect(connection);
        node.peers.remove_connection(connection);
    }
}

void PeerConnection::renew() {
    node_.system.log().debug("connects to " + peer_.text + " again");
    const Lane first = first_lane();
    for (LaneSender &sender : lanes_) {
        close_lane(node_, sender);
    }
    clear_control();
    open(first);
}

void PeerConnection::close() {
    for (LaneSender &sender : lanes_) {
        close_lane(node_, sender);
    }
    probe_ = {};
}

// The messages on the control lane use numbers that the next instance or connection does not know. They belong to the
// engine, which sends them again if it still needs them.
void PeerConnection::clear_control() {
    lane(Lane::control).drop_taken();
    queue_.lane(Lane::control).drop(nullptr, [](const OutboundLane::Dropped &) {});
}

void PeerConnection::on_link_lost(Lane which) {
    // The transport tries again by itself, and another node may answer then.
    lane(which).set_needs_hello(true);
    unreachable_ = true;
}

bool PeerConnection::set_identity(const std::string &identity, bool accepted) {
    const std::string expected = node_.transport->expected(peer_.address, std::exchange(identity_, identity));
    if (accepted && is_connected() && expected != node_.transport->expected(peer_.address, identity)) {
        close();
        return true;
    }
    return false;
}

// The end of an association.

void PeerConnection::refuse_messages() {
    const State state = association_.state();
    if (queue_.refusal() != Code::CLOSED) {  // CLOSED is final
        queue_.refuse(state == State::gated ? Code::GATED : state == State::quarantined ? Code::QUARANTINED : Code::OK);
    }
    if (state != State::handshaking) {
        peer_.absent = false;
    }
}

void PeerConnection::restart() {
    for (LaneSender &sender : lanes_) {
        sender.restart();
    }
    clear_control();
}

void PeerConnection::drop(Code cause) {
    constexpr Lane kLanes[] = {Lane::control, Lane::ordinary, Lane::large};
    // Only a peer that has shut down has said what it has read. Any other may have handled these messages, so their
    // cause must not allow a retry. If it returns, it counts those that have not arrived.
    const bool is_final = association_.is_over() || cause == Code::CLOSED;
    const bool is_unread = is_final && !peer_.has_crashed();
    for (const Lane which : kLanes) {
        for (const SentFrames::Frame &frame : lane(which).sent()) {
            queue_.drop_sent(which, frame, is_unread || cause == Code::CLOSED ? cause : Code::UNREACHABLE, is_unread);
        }
        if (is_final) {
            lane(which).forget_sent();
        }
    }
    for (const Lane which : kLanes) {
        const std::optional<OutboundLane::Frame> taken = lane(which).reset();
        queue_.drop(which, taken ? &*taken : nullptr, cause);
    }
    queue_.drop_large(cause);
}

bool PeerConnection::is_connected() const {
    return std::any_of(lanes_.begin(), lanes_.end(), [](const LaneSender &lane) { return lane.connection() != 0; });
}

uint64_t PeerConnection::unacknowledged() const {
    uint64_t frames = 0;
    for (const LaneSender &sender : lanes_) {
        frames += sender.sent().size();
    }
    return frames;
}

bool PeerConnection::is_flushed(Lane which) const {
    const bool waits = which == Lane::large ? !queue_.large().is_empty() : queue_.lane(which).queued() > 0;
    return !waits && lane(which).taken() == nullptr && lane(which).sent().empty();
}

uint64_t PeerConnection::last_sequence(Lane which) const {
    return lane(which).last_sequence(queue_.lane(which).frames());
}

uint64_t PeerConnection::last_in_flight(Lane which) const {
    return lane(which).sent().empty() ? 0 : lane(which).sent().back().sequence;
}

bool PeerConnection::has_sent(uint64_t sequence) const {
    const LaneSender &sender = lane(Lane::ordinary);
    return sender.taken() != nullptr ? sender.last_sequence(0) > sequence
                                     : sender.last_sequence(0) >= sequence || queue_.lane(Lane::ordinary).queued() == 0;
}

uint64_t PeerConnection::unacknowledged_messages() const {
    uint64_t messages = 0;
    for (const LaneSender &sender : lanes_) {
        for (const SentFrames::Frame &frame : sender.sent()) {
            messages += frame.messages;
        }
    }
    return messages;
}

}  // namespace motet
