#include "core/remote/peer/system_messenger.h"

#include "core/base/trace/wire_context.h"
#include "core/local/actor/cell.h"
#include "core/local/actor/lifecycle/system_messages.h"
#include "core/remote/peer/peer.h"
#include "core/remote/peer/remote_ref.h"
#include "core/remote/peer/remoting_node.h"

namespace motet {

SystemMessenger::SystemMessenger(Peer &peer, const PeerSettings &settings)
    : peer_(peer), node_(peer.node), sender_(settings.reliable), death_watch_(settings.max_watchers) {}

void SystemMessenger::send(Now now, wire::System message) {
    message.sequence = sender_.next_sequence();
    ByteBuffer record;
    wire::write_system(record, message);
    sender_.add(now, std::move(record));
    node_.io_tasks.scan_by(0);
    node_.io_tasks.send_soon(peer_);
}

std::optional<uint64_t> SystemMessenger::take_acknowledgement() {
    return std::exchange(has_received_, false) ? std::optional(receiver_.acknowledgement()) : std::nullopt;
}

void SystemMessenger::forget_received(Now now) {
    receiver_.restart();
    carry_out(now, death_watch_.forget_received());
}

wire::Problem SystemMessenger::receive(Now now, Bytes body) {
    wire::System system;
    if (const wire::Problem problem = wire::read_system(body, system)) {
        return problem;
    }
    has_received_ = true;
    if (receiver_.accept(system.sequence) != ReliableReceiver::Verdict::deliver) {
        return nullptr;
    }
    if (system.kind == wire::SystemKind::create || system.kind == wire::SystemKind::order ||
        system.kind == wire::SystemKind::report) {
        receive_deployment(now, system);
        return nullptr;
    }
    const TraceContext trace = system.context();
    const bool watching = system.kind == wire::SystemKind::watch || system.kind == wire::SystemKind::unwatch;
    if (watching && peer_.receiver.reader().rights() != Rights::member) {
        node_.counters.untrusted.fetch_add(1, std::memory_order_relaxed);
        node_.system.dead_letters().count(Code::UNTRUSTED, 1);
        node_.system.log().debug("a system message of " + peer_.text + " was dropped: clients watch nothing here");
        return nullptr;  // it is acknowledged: to send it again would not help
    }
    const std::string_view theirs = watching ? system.watcher : system.watchee;
    const Ref local = peer_.receiver.reader().find_target(watching ? system.watchee : system.watcher);
    const Ref remote = theirs.starts_with('/') ? peer_.receiver.reader().find_sender(theirs) : Ref();
    if (!local || !remote) {
        return "system message: about what is not a path of its own node";
    }
    if (system.kind == wire::SystemKind::watch) {
        carry_out(now, death_watch_.add_watcher(local, remote, trace));
        return nullptr;
    }
    if (system.kind == wire::SystemKind::unwatch) {
        carry_out(now, death_watch_.remove_watcher(local, remote, trace));
        return nullptr;
    }
    if (system.kind != wire::SystemKind::terminated) {
        return nullptr;  // of a later version; it is acknowledged, so that later messages are delivered
    }
    death_watch_.receive({remote, local, system.flags, trace, system.after, system.after_large});
    deliver_notices(now);
    return nullptr;
}

void SystemMessenger::receive_deployment(Now now, const wire::System &message) {
    if (message.kind == wire::SystemKind::create) {
        node_.hosted.on_create(peer_, now, message);
    } else if (message.kind == wire::SystemKind::order) {
        node_.hosted.on_order(peer_, message);
    } else {
        node_.deployment.on_report(peer_, message);
    }
    update_heartbeats(now);
}

void SystemMessenger::send(Now now, RemoteRef &receiver, const SystemMessage &message) {
    const Ref actor(&receiver);
    switch (message.kind) {
    case SystemKind::watch:
        watch(now, actor, message.subject, message.trace);
        update_heartbeats(now);
        node_.io_tasks.scan_by(0);
        break;
    case SystemKind::unwatch:
        carry_out(now, death_watch_.unwatch(actor, message.subject, message.trace));
        update_heartbeats(now);
        break;
    case SystemKind::terminated:
        hold_notice(now, receiver, message);
        break;
    default:
        node_.system.log().debug("a system message for " + receiver.public_path() +
                                 " was dropped: its kind does not leave the node");
    }
}

void SystemMessenger::watch(Now now, Ref watchee, Ref watcher, const TraceContext &trace) {
    carry_out(now, death_watch_.watch({std::move(watchee), std::move(watcher), sender_.next_sequence()}, trace));
}

void SystemMessenger::hold_notice(Now now, RemoteRef &watcher, const SystemMessage &message) {
    if (!peer_.association.has_session()) {
        return;  // the watch has ended with its session
    }
    peer_.queue.large().set_barrier(death_watch_.terminated(Ref(&watcher), message), *message.subject, watcher.name());
    send_notices(now);
    node_.io_tasks.send_soon(peer_);  // for the frames that it waits for
}

void SystemMessenger::carry_out(Now now, RemoteDeathWatch::Effects effects) {
    for (RemoteDeathWatch::Effect &effect : effects) {
        std::visit([&](auto &one) { carry_out(now, one); }, effect);
    }
}

// A busy actor would queue Terminated only after its handler, and so behind messages that have arrived later.
void SystemMessenger::carry_out(Now, RemoteDeathWatch::Deliver &deliver) {
    if (Cell *watcher = Cell::from(deliver.receiver.get()); watcher && deliver.message.kind == SystemKind::terminated) {
        return queue_terminated(*watcher, deliver.message);
    }
    deliver.receiver->deliver_system(SystemMessage::certain(std::move(deliver.message)));
}

void SystemMessenger::carry_out(Now now, const RemoteDeathWatch::Send &send) {
    const bool is_notice =
        send.kind == wire::SystemKind::terminated;  // then the watchee is local, otherwise the watcher
    const std::string here = node_.own_path(is_notice ? *send.watchee : *send.watcher);
    const std::string there = static_cast<RemoteRef &>(is_notice ? *send.watcher : *send.watchee).local_path();
    if (here.empty()) {
        return;
    }
    uint8_t trace[wire::kTraceSize];
    write_wire_context(send.trace, trace);
    wire::System message;
    message.kind = send.kind;
    message.flags = send.flags;
    message.trace = {trace, sizeof(trace)};
    message.watchee = is_notice ? here : there;
    message.watcher = is_notice ? there : here;
    if (is_notice) {  // the frames up to these contain all that the actor has sent
        message.after = peer_.connection.last_in_flight(wire::Lane::ordinary);
        message.after_large = peer_.connection.last_in_flight(wire::Lane::large);
    }
    this->send(now, message);
}

void SystemMessenger::carry_out(Now, const RemoteDeathWatch::Refuse &refuse) {
    node_.log.warn("refused watchers",
                   "refused to have " + refuse.watchee->public_path() + " watched by " + refuse.watcher->public_path() +
                       ": " + std::to_string(node_.peers.settings().max_watchers) + " actors of its node do already");
}

// A large message waits at the peer for the ordinary frames that were queued before its first piece left. So the notice
// chooses its ordinary frame only after the large messages have left.
void SystemMessenger::send_notices(Now now) {
    if (!death_watch_.has_unsent()) {
        return;
    }
    for (const uint64_t notice : peer_.queue.large().take_passed_barriers()) {
        death_watch_.release(notice, peer_.connection.last_sequence(wire::Lane::ordinary));
    }
    carry_out(now, death_watch_.send_notices([this](uint64_t frame) { return peer_.connection.has_sent(frame); }));
}

void SystemMessenger::deliver_notices(Now now) {
    RemoteDeathWatch::Effects effects =
        death_watch_.deliver_notices(peer_.receiver.reader().last_sequence(wire::Lane::ordinary),
                                     peer_.receiver.reader().last_sequence(wire::Lane::large));
    if (!effects.empty()) {
        carry_out(now, std::move(effects));
        update_heartbeats(now);
    }
}

void SystemMessenger::end_session(Now now, bool repeats) {
    const uint64_t acknowledged = sender_.last_acknowledged();
    const std::vector<ByteBuffer> records = sender_.restart();
    std::vector<wire::System> unacknowledged;
    std::vector<RemoteDeathWatch::Watch> watches;
    if (repeats) {
        watches = death_watch_.take_unacknowledged(acknowledged);
        for (const ByteBuffer &bytes : records) {
            wire::Record record;
            wire::System message;
            if (wire::RecordReader(bytes.view()).next(record) && wire::read_system(record.body, message) == nullptr) {
                unacknowledged.push_back(message);
            }
        }
    }
    carry_out(now, death_watch_.lose(acknowledged));
    node_.hosted.stop_all(peer_);
    node_.deployment.restart(peer_, now, unacknowledged);
    for (RemoteDeathWatch::Watch &again : watches) {
        watch(now, std::move(again.watchee), std::move(again.watcher), {});
    }
    node_.watcher.forget(peer_.address);  // the silence of the last session does not count
    update_heartbeats(now);
}

void SystemMessenger::update_heartbeats(Now now) {
    if (death_watch_.is_watching() || node_.hosted.has_any(peer_)) {
        node_.watcher.watch(now, peer_.address);
    } else {
        node_.watcher.forget(peer_.address);
    }
}

}  // namespace motet
