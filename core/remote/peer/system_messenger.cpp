#include "core/remote/peer/system_messenger.h"

#include "core/base/trace/wire_context.h"
#include "core/remote/peer/peer.h"
#include "core/remote/peer/remote_ref.h"
#include "core/remote/peer/remoting_node.h"

namespace motet {

SystemMessenger::SystemMessenger(Peer &peer, const PeerSettings &settings)
    : peer_(peer), node_(peer.node), sender_(settings.reliable), death_watch_(settings.max_watchers) {}

void SystemMessenger::send(Now now, wire::System message) {
    if (peer_.association.state() == Association::State::quarantined) {
        return;
    }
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
    if (!death_watch_.receive(now, {remote, local, system.flags, trace, system.after, system.after_large})) {
        return "system message: more terminated notices than there are watchers";
    }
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
        carry_out(now, death_watch_.watch(actor, message.subject, message.trace,
                                          peer_.association.state() == Association::State::quarantined));
        update_heartbeats(now);
        node_.io_tasks.scan_by(0);
        break;
    case SystemKind::unwatch:
        carry_out(now, death_watch_.unwatch(actor, message.subject, message.trace));
        update_heartbeats(now);
        break;
    case SystemKind::terminated:
        death_watch_.terminated(actor, message, peer_.queue.large().appended());
        send_notices(now);
        break;
    default:
        node_.system.log().debug("a system message for " + receiver.public_path() +
                                 " was dropped: its kind does not leave the node");
    }
}

void SystemMessenger::carry_out(Now now, RemoteDeathWatch::Effects effects) {
    for (RemoteDeathWatch::Effect &effect : effects) {
        std::visit([&](auto &one) { carry_out(now, one); }, effect);
    }
}

void SystemMessenger::carry_out(Now, RemoteDeathWatch::Deliver &deliver) {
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
        message.after = peer_.connection.last_sequence(wire::Lane::ordinary);
        message.after_large = peer_.connection.last_sequence(wire::Lane::large);
    }
    this->send(now, message);
}

void SystemMessenger::carry_out(Now, const RemoteDeathWatch::Refuse &refuse) {
    node_.log.warn("refused watchers",
                   "refused to have " + refuse.watchee->public_path() + " watched by " + refuse.watcher->public_path() +
                       ": " + std::to_string(node_.peers.settings().max_watchers) + " actors of its node do already");
}

void SystemMessenger::send_notices(Now now) {
    if (death_watch_.has_unsent()) {
        carry_out(now,
                  death_watch_.send_notices([this](uint64_t after) { return peer_.queue.large().finished(after); }));
    }
}

void SystemMessenger::deliver_notices(Now now) {
    RemoteDeathWatch::Effects effects =
        death_watch_.deliver_notices(now, peer_.receiver.reader().last_sequence(wire::Lane::ordinary),
                                     peer_.receiver.reader().last_sequence(wire::Lane::large));
    if (!effects.empty()) {
        carry_out(now, std::move(effects));
        update_heartbeats(now);
    }
    node_.io_tasks.scan_by(death_watch_.deadline());
}

void SystemMessenger::restart(Now now, const std::vector<ByteBuffer> &unreceived, bool restarted) {
    std::vector<wire::System> messages;
    std::unordered_set<std::string> watches;
    for (const ByteBuffer &bytes : unreceived) {
        wire::Record record;
        wire::System message;
        if (wire::RecordReader(bytes.view()).next(record) && wire::read_system(record.body, message) == nullptr) {
            messages.push_back(message);
            if (message.kind == wire::SystemKind::watch) {
                watches.insert(RemoteDeathWatch::name(peer_.text + std::string(message.watchee),
                                                      node_.text + std::string(message.watcher)));
            }
        }
    }
    node_.hosted.stop_all(peer_);
    node_.deployment.restart(peer_, now, messages);
    carry_out(now, death_watch_.restart(watches, restarted));
    update_heartbeats(now);
}

void SystemMessenger::lose_actors(Now now) {
    carry_out(now, death_watch_.lose());
    node_.deployment.forget_children_at(peer_);
    node_.hosted.stop_all(peer_);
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
