#include "core/remote/peer/peer.h"

#include <algorithm>

#include "core/local/actor/system.h"
#include "core/remote/peer/association.h"

namespace motet {

namespace {

// Publishes and logs the events of an association.

// Returns whether a peer is a member, or messages of actors wait for it. Otherwise only protocols of the engine try the
// address, such as that of a removed member, and they report what matters themselves.
bool is_needed(const Peer &peer) {
    return peer.node.watcher.is_member(peer.address) || peer.messenger.unacknowledged().waiting() > 0 ||
           !peer.connection.is_flushed(wire::Lane::ordinary) || !peer.connection.is_flushed(wire::Lane::large);
}

// A peer that was not needed and does not answer causes no warning.
void publish_event(const Peer &peer, const Association::Effect &effect, bool was_needed) {
    const RemotingEvent event{{}, peer.text, peer.association.uid(), effect.inbound, effect.reason};
    RemotingLog &log = peer.node.log;
    switch (effect.kind) {
    case Association::Effect::Kind::associated:
        return log.publish(LogLevel::info, types::associated,
                           "associated with " + peer.text + (effect.inbound ? ", which began" : ""), event);
    case Association::Effect::Kind::disassociated:
        return log.publish(LogLevel::info, types::disassociated,
                           "no longer associated with " + peer.text + ": " + effect.reason, event);
    case Association::Effect::Kind::association_error:
        return log.publish(was_needed || peer.association.is_refused() ? LogLevel::warning : LogLevel::debug,
                           types::association_error, "cannot associate with " + peer.text + ": " + effect.reason,
                           event);
    case Association::Effect::Kind::quarantined:
        return log.publish(LogLevel::warning, types::quarantined,
                           "ended the session with " + peer.text + ": " + effect.reason, event);
    default:
        return log.publish(LogLevel::warning, types::this_system_quarantined,
                           peer.text + " has ended the session with this node: " + effect.reason, event);
    }
}

}  // namespace

using EffectKind = Association::Effect::Kind;
using State = Association::State;
using wire::Lane;

static ByteBuffer write_quarantine_reject(const RemotingNode &node, const std::string &reason) {
    return wire::write_reject({node.id(), node.address, wire::RejectCode::quarantined, reason}, Lane::control, 0);
}

Peer::Peer(RemotingNode &its_node, const Address &its_address, const PeerSettings &settings,
           uint64_t its_session_generation)
    : system(&its_node.system), node(its_node), address(its_address), text(its_address.text()),
      secret(system->secret_number()), session_generation(its_session_generation), association(settings.association),
      queue(*this, settings), messenger(*this, settings),
      connection(*this, association, queue, messenger.unacknowledged(), settings), receiver(*this, settings) {}

Peer::~Peer() = default;

Code Peer::send(Lane lane, const OutboundMessage &message) {
    bool first = false;
    const Code code = queue.append(lane, message, first);
    if (first || (message.of_ask && code == Code::OK)) {
        connection.on_queued(lane, message, first);
    }
    return code;
}

// Association.

// This is the only loop that carries out effects. Sending can cause further effects, which the next round carries out.
void Peer::apply(Now now, Association::Effects effects, const Cause &hello) {
    while (!effects.empty()) {
        carry_out(now, effects, hello);
        effects = connection.send_waiting(now);
        node.io_tasks.scan_by(deadline(now));
    }
    messenger.send_notices(now);
    queue.notify_waiters();
}

void Peer::carry_out(Now now, const Association::Effects &effects, const Cause &hello) {
    const bool was_needed = is_needed(*this);  // before a reset drops what waits
    bool was_reset = false;
    for (const Association::Effect &effect : effects) {
        switch (effect.kind) {
        case EffectKind::connect:
            connection.open();
            break;
        case EffectKind::send_hello:
            connection.expect_hello();
            break;
        case EffectKind::ask:
            connection.challenge(hello.secret);
            break;
        case EffectKind::send_welcome:
            node.transport->reply(hello.connection, wire::write_welcome({node.id(), node.address, session_generation},
                                                                        Lane::control, association.uid()));
            break;
        case EffectKind::send_reject:
            node.transport->reply(hello.connection, write_quarantine_reject(node, effect.reason));
            break;
        case EffectKind::renew:
            connection.renew();
            break;
        case EffectKind::close:
            connection.close();
            queue.reset_tables();  // the next node that answers may be another instance
            break;
        case EffectKind::reset:
            reset(effect.reason);
            was_reset = true;
            break;
        case EffectKind::new_instance:
            on_new_instance(now, was_reset);
            break;
        case EffectKind::new_session:
            begin_session();
            break;
        case EffectKind::associated:
        case EffectKind::disassociated:
        case EffectKind::association_error:
        case EffectKind::quarantined:
        case EffectKind::quarantined_by_peer:
            publish_event(*this, effect, was_needed);
            break;
        }
    }
    connection.refuse_messages();
    if (association.state() == State::active) {
        node.peers.set_uid(association.uid(), *this);
        activity.begin(now.mono);
        messenger.unacknowledged().link_renewed();
    }
}

// A watch that the peer has not acknowledged may be meant for its successor, so a restarted node gets it. The same
// process gets it only together with the messages that have followed it.
//
// A peer also ends a session that was unused for long. That is not a quarantine, and such a session has no watches.
void Peer::on_new_instance(Now now, bool was_reset) {
    const bool continues = association.state() == State::active;
    const bool is_ended_by_peer = continues && node.peers.with_uid(association.uid()) == this;
    const bool had_watches = messenger.has_acknowledged_watches();
    end_session(now, continues && !(is_ended_by_peer && was_reset));
    activity.begin(now.mono);
    if (is_ended_by_peer && had_watches) {
        publish_event(*this, {EffectKind::quarantined_by_peer, "it had lost contact with this node"}, true);
    }
}

// The messages in flight to the peer are lost, and it cannot reply to asks. If it has shut down, replies that it has
// sent before may still arrive.
void Peer::reset(const std::string &reason) {
    constexpr Nanos kLastReplies = 2 * kSecond;
    connection.close();
    receiver.reader().drop_incomplete();
    queue.set_reason(reason);
    connection.refuse_messages();
    const Code refusal = queue.refusal();
    connection.drop(refusal == Code::OK ? Code::UNREACHABLE : refusal);
    node.calls.node_lost(*this);
    const uint64_t time = times_lost.fetch_add(1);
    if (!association.is_over()) {
        return fail_calls(time, text + " was lost: " + reason, false);
    }
    const auto end = [](RefCounted &object, int64_t has_crashed, uint64_t until) {
        auto &ended = static_cast<Peer &>(object);
        ended.fail_calls(until, ended.text + " has closed", has_crashed == 0);
    };
    system->timers().cancel(last_replies_);
    system->timers().schedule(last_replies_, kLastReplies, {end, Ptr<RefCounted>(this), has_crashed_ ? 1 : 0, time});
}

void Peer::fail_calls(uint64_t time, const std::string &reason, bool has_closed) {
    system->asks().node_lost(*this, time, reason, has_closed);
    node.forwarded.node_lost(*this, time, reason, has_closed);
}

// This node has forgotten the numbers of frames and system messages, but the peer has not. A greater generation in the
// next HELLO or WELCOME makes the peer restart them too.
void Peer::begin_session() {
    if (connection.frames() > 0 || activity.last_received() > 0) {  // otherwise no number was used
        session_generation = node.peers.next_session_generation();
        connection.expect_hello();
    }
}

void Peer::end_session(Now now, bool repeats) {
    node.peers.forget_uid(*this);
    receiver.reader().drop_large(Code::TRANSPORT);  // they wait for frames that will not arrive
    forget_received(now);
    receiver.connections().end_session();
    connection.restart();
    queue.expire_full(INT64_MAX);
    messenger.end_session(now, repeats);
}

void Peer::forget_received(Now now) {
    node.holds.forget(*this);
    node.full_reports.forget(*this);
    resets_ = 0;
    messenger.forget_received(now);
    receiver.restart();
}

// Watches can also wait for a session that has not begun.
void Peer::lose_contact(Now now, const std::string &reason) {
    if (association.has_session()) {
        apply(now, association.lose_contact(now, reason));
    } else {
        messenger.end_session(now, false);
    }
}

void Peer::quarantine(Now now, uint64_t uid, const std::string &reason) {
    const uint64_t current = association.uid();
    apply(now, association.quarantine(uid != 0 ? uid : current, reason));
    if (current == 0) {
        lose_contact(now, reason);
    }
}

void Peer::expect(uint64_t uid) {
    if (association.expect(uid)) {
        connection.close();
        session_generation = node.peers.next_session_generation();
    }
    connection.refuse_messages();
    if (!messenger.is_flushed()) {
        node.io_tasks.send_soon(*this);
    }
}

void Peer::on_ack(Now now, Lane lane, uint64_t sequence) {
    activity.on_ack(now.mono);
    connection.probe().on_frame_received();
    if (connection.on_ack(lane, sequence)) {
        pump(now);
    }
}

void Peer::on_link_lost(Now now, Lane lane, const std::string &reason, bool is_mistrusted) {
    connection.on_link_lost(lane);
    apply(now, is_mistrusted ? association.link_mistrusted(now, reason) : association.link_lost(now, reason));
    if (association.state() == State::handshaking) {  // messages wait for the node to start, asks do not
        absent = true;
        queue.refuse_asks("no node answers at " + text + ": " + reason);
        fail_calls(times_lost, "no node answers at " + text + ": " + reason, false);
    }
}

// Handshake.

void Peer::on_hello(Now now, Lane lane, const wire::Hello &hello, const Caller &caller) {
    InboundConnections &inbound = receiver.connections();
    const bool known = association.uid() == hello.from.uid;
    const Association::Caller sender{hello.secret, hello.echo == secret};
    const bool replaced =
        known ? inbound.has_replaced(lane, caller.connection) : inbound.has_replaced(caller.connection);
    if (replaced && (association.is_proved() || !sender.there)) {
        return;  // it is from a connection that the peer has replaced, or of an earlier instance
    }
    const uint64_t last_secret = association.secret();
    Association::Effects effects = association.hello(now, hello.from.uid, hello.session_generation, sender);
    const bool accepted = !effects.empty() && effects.back().kind == EffectKind::send_welcome;
    if (connection.set_identity(caller.identity, accepted) && known) {  // the running peer has changed its key
        std::ranges::move(association.link_outdated(now), std::back_inserter(effects));
    }
    if (accepted && !is_member && !is_client_) {  // the subscribers of Associated need the rights
        (caller.rights == Rights::client ? is_client_ : is_member) = true;
    }
    apply(now, std::move(effects), {caller.connection, hello.secret});
    if (!accepted || hello.resets < resets_) {  // from before the peer gave up all its connections
        return;
    }
    const bool same_sender = hello.secret == last_secret;
    if (known && last_secret != 0 && !same_sender) {  // the previous sender was an impostor
        forget_received(now);
        node.hosted.stop_all(*this);
    }
    const bool same_identity = inbound.identity() == caller.identity;
    inbound.set_identity(caller.identity);
    grant(caller.rights);
    const bool has_given_up = std::exchange(resets_, hello.resets) != hello.resets;
    if (has_given_up) {
        receiver.reader().deliver_large(now, UINT64_MAX);  // the frames before them are lost
    }
    if (has_given_up || !same_sender || !same_identity) {
        // Frames in flight on other lanes are older than the next frames on this lane, but could arrive after them. Or
        // they are from another sender.
        inbound.drop_all();
    }
    const bool is_of_session = !names_ended_session(hello);
    const bool new_connection = inbound.accept(lane, caller.connection, is_of_session);
    if (known && new_connection && lane == Lane::control) {
        connection.probe_link(now.mono);
    }
    if (known && is_of_session && hello.known_peer_uid == system->uid()) {
        count_lost(lane, hello.sent);
    }
    // The peer needs a HELLO if it has the secret of an impostor, or may have ignored a HELLO that had no proof.
    const bool mistaken = hello.echo != 0 && !sender.there;
    const bool unanswered = !same_sender && !association.is_confirmed() && connection.is_connected();
    if (mistaken || unanswered) {
        connection.resend_hello();
    }
}

// A session ends when either node raises its generation.
bool Peer::names_ended_session(const wire::Hello &hello) const {
    const auto is_past = [](uint64_t named, uint64_t present) { return named != 0 && named < present; };
    return is_past(hello.session_generation, association.session_generation()) ||
           (hello.known_peer_uid == system->uid() && is_past(hello.known_generation, session_generation));
}

// Messages of earlier connections that have not arrived by now are lost.
void Peer::count_lost(Lane lane, uint64_t sent) {
    const uint64_t lost = receiver.reader().count_lost(lane, sent);
    if (lost > 0 && lane != Lane::control) {  // the control lane has only messages of the engine, and may lose them
        system->dead_letters().count(Code::TRANSPORT, lost);
        node.log.warn("lost messages", std::to_string(lost) + " messages of " + text +
                                           " were lost with the connection on which they came");
    }
}

void Peer::on_welcome(Now now, const wire::Welcome &welcome) {
    if (welcome.from.uid == association.uid()) {
        connection.set_identity(receiver.connections().identity(), false);
    }
    connection.probe().answered();
    messenger.unacknowledged().link_renewed();
    apply(now, association.welcome(now, welcome.from.uid, welcome.session_generation));
    pump(now);  // sends the messages that have waited for the WELCOME
}

std::optional<Code> Peer::on_reject(Now now, const wire::Reject &reject) {
    const std::optional<Code> refusal = Handshake::refusal(reject.code, association.state() == State::active);
    if (reject.code != wire::RejectCode::client) {  // that code does not affect the association
        apply(now, association.rejected(now, reject.code, reject.reason));
    }
    return refusal;
}

void Peer::grant(Rights rights) {
    is_client_ = rights == Rights::client;
    is_member = !is_client_;
    receiver.reader().set_rights(rights, receiver.connections().identity());
    queue.set_client(is_client_);
}

void Peer::set_rights(Now now, std::optional<Rights> rights) {
    if (receiver.connections().identity().empty()) {
        return;  // it has sent no HELLO, and gets its rights with the first one
    }
    grant(rights.value_or(Rights::client));
    if (!rights) {
        receiver.connections().drop_all();
        apply(now, association.link_mistrusted(
                       now, "its key " + receiver.connections().identity() +
                                " was removed from the table of members or remote.curve.authorized-keys-file"));
    }
}

// Time.

void Peer::scan(Now now) {
    const bool is_due = association.deadline().value_or(INT64_MAX) <= now.mono;
    apply(now, association.tick(now, is_due && connection.is_lossless()));
    connection.refuse_messages();  // the end of a backoff has no other effect
    if (const std::string reason = messenger.unacknowledged().give_up_reason(now); !reason.empty()) {
        lose_contact(now, reason);
    }
    if (receiver.reader().has_given_up(now)) {
        receiver.reader().drop_incomplete();
    }
    receiver.reader().deliver_large(now, receiver.reader().last_sequence(Lane::ordinary));
    node.io_tasks.scan_by(queue.large().release(now.mono));
    queue.expire_full(now.mono);
    if (connection.unacknowledged() > 0) {
        connection.check_silence(now.mono);
    }
    if (connection.has_stalled_lane(now.mono)) {
        apply(now, association.link_silent(now));
    }
    pump(now);
    if (node.hosted.forget_stopped(*this)) {
        messenger.update_heartbeats(now);
    }
}

Nanos Peer::deadline(Now now) const {
    constexpr Nanos kWritableCheck = 100 * kMillisecond;  // the queues to other peers may free shared memory
    const Nanos idle_timeout = node.peers.settings().idle_timeout;
    Nanos next = std::min(receiver.reader().deadline(), association.deadline().value_or(INT64_MAX));
    if (association.state() == State::active) {
        next = std::min(next, idle_timeout == 0 ? INT64_MAX : activity.unused_since() + idle_timeout);
        next = std::min(next,
                        std::max(messenger.unacknowledged().deadline().value_or(INT64_MAX), now.mono + kMillisecond));
    }
    next =
        std::min(next, connection.unacknowledged() > 0 || queue.full_targets().any() ? now.mono + kSecond : INT64_MAX);
    return std::min(next, queue.has_waiters() ? now.mono + kWritableCheck : INT64_MAX);
}

// Shutdown. A node that closes sends what waits, then a notice as the last message on the ordinary lane. The notice
// contains the last frames that the node has read, and the node reads no further ones. So the peer knows which messages
// are lost. It acknowledges the notice at once.

bool Peer::flush(Now now) {
    const State state = association.state();
    const bool others_wait = !messenger.is_flushed() || !connection.is_flushed(Lane::large);
    const bool waits = others_wait || !connection.is_flushed(Lane::ordinary);
    if (state == State::handshaking) {
        return connection.is_unreachable() || !waits;
    }
    if (state != State::active || queue.refusal() == Code::CLOSED || others_wait) {
        return state != State::active || !waits;
    }
    ByteBuffer notice;
    wire::write_shutdown_notice(notice, {receiver.reader().last_sequence(Lane::ordinary),
                                         receiver.reader().last_sequence(Lane::large), "the system there closes"});
    if (queue.append_record(Lane::ordinary, notice.view())) {
        queue.refuse(Code::CLOSED);
        receiver.acknowledge(Lane::ordinary);  // the notice may never leave, if the peer closes too
        receiver.acknowledge(Lane::large);
        pump(now);
    }
    return false;
}

// Unacknowledged messages become dead letters, although the peer may still handle them.
void Peer::close(bool has_waited) {
    queue.refuse(Code::CLOSED);
    const uint64_t messages = connection.unacknowledged_messages();
    if (has_waited && messages > 0) {
        system->log().warning(std::to_string(messages) + " messages to " + text +
                              " are dead letters: it had not acknowledged them when this system closed");
    }
    connection.drop(Code::CLOSED);
    queue.notify_waiters();
    messenger.close();
    receiver.restart();  // it holds refs to this peer
}

void Peer::on_process_ended(Now now) {
    has_crashed_ = true;
    apply(now, association.on_shutdown_notice(now, "its process has ended"));
    messenger.end_session(now, false);
}

void Peer::on_shutdown(Now now, const wire::ShutdownNotice &notice) {
    has_crashed_ = false;
    (void)connection.on_ack(Lane::ordinary, notice.ordinary);
    (void)connection.on_ack(Lane::large, notice.large);
    apply(now, association.on_shutdown_notice(now, std::string(notice.reason)));
    messenger.end_session(now, false);
}

}  // namespace motet
