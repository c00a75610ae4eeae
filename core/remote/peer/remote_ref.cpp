#include "core/remote/peer/remote_ref.h"

#include <algorithm>

#include "core/local/actor/ask/ask.h"
#include "core/local/actor/flow/admission.h"
#include "core/local/actor/remote_family.h"
#include "core/remote/peer/aliases.h"
#include "core/remote/peer/remoting_node.h"

namespace motet {

namespace {

wire::Lane lane_of(const ActorPath &path) {
    return !path.elements.empty() && path.elements[0] == "system" ? wire::Lane::control : wire::Lane::ordinary;
}

}  // namespace

RemoteRef::RemoteRef(Ptr<Peer> peer, const ActorPath &path)
    : peer_(std::move(peer)), incarnation_(path.incarnation), local_path_(path.ask() != 0 ? "" : path.local_text()),
      path_(local_path_, 0, incarnation_ == 0 ? std::string::npos : local_path_.rfind('#')), selection_(!path.exact()),
      lane_(lane_of(path)) {
    if (path.ask() != 0) {
        await_answer();
    } else if (path.elements.size() > 3 && path.elements[1] == kRemoteGuardian) {
        const ActorPath child{path.address, {path.elements.begin(), path.elements.begin() + 3}};
        ancestor_ = peer_->node.deployment.aliases().find(peer_->text + child.local_text());
    }
}

RemoteRef::RemoteRef(Ptr<Peer> peer, uint64_t ask) : peer_(std::move(peer)), incarnation_(ask) { await_answer(); }

OutboundMessage RemoteRef::describe(TypeId type, Bytes payload, const ActorRef *sender, const TraceContext &trace) {
    OutboundMessage message;
    if (selection_) {
        message.target = "/";
        message.selection = std::string_view(path_).substr(1);
    } else {
        message.target = local_path_;
    }
    message.target_number = &number_;
    message.target_ask = is_ask() ? incarnation_ : 0;
    message.sender = sender;
    message.type = type;
    message.type_name = peer_->system->types().name(type);
    message.trace = &trace;
    message.payload = payload;
    message.of_ask = is_ask() || (sender != nullptr && sender->is_ask());
    if (Call *call = Call::of(sender)) {
        const Ask *ask = Ask::from(sender);
        ask = ask ? ask : dynamic_cast<const Ask *>(call);  // a ref such as FirstReply can stand for it
        message.sender_ask = ask && &ask->system() == &system() ? ask->incarnation() : 0;
        const Nanos left = call->time_left();
        if (left > 0 || call->status() != Call::kReplied) {
            const Credit credit = call->credit();
            message.call = {static_cast<uint64_t>(std::max<Nanos>(left, 1)), credit.items, credit.bytes,
                            RemoteCalls::pass_on(*call)};
        }
    }
    return message;
}

// A client need not have called this node, if another one has forwarded its ask. The terms of the call then name it.
// They count even if this node would give it the rights of a member, or the order of connections would decide.
bool RemoteRef::is_ask_of_client() const {
    return is_ask() && (call() ? peer_->is_client() || RemoteCalls::client_of(*call()) != 0 : !peer_->is_member);
}

bool RemoteRef::goes_in_pieces(size_t size) {
    return lane_ == wire::Lane::ordinary && peer_->queue.large().wants(path_, size, large_);
}

Code RemoteRef::give_up(Envelope *envelope, Code cause) {
    return peer_->queue.give_up(envelope, *this, cause,
                                cause == Code::UNREACHABLE ? "no node answers at " + peer_->text : "");
}

// Records that the reply to an ask may come from this peer. Returns false if the peer is absent, so that the ask fails
// at once. counted: the ask has already counted the message.
bool RemoteRef::may_answer(const ActorRef *sender, bool counted) const {
    if (!sender || !sender->awaits_answer()) [[likely]] {
        return true;
    }
    if (!counted) {
        sender->add_holder();
    }
    if (Call *call = sender->call()) {
        call->place().note(CallPlace::Stage::sent);
    }
    Ask *ask = Ask::from(sender);
    if (ask) {
        ask->sent_to(*peer_, peer_->times_lost, peer_->node.transport->shared_io());
    } else if (sender->call() && dynamic_cast<const RemoteRef *>(sender)) {
        peer_->node.forwarded.add(*sender, *peer_);
    }
    return !peer_->absent;
}

Code RemoteRef::deliver(Envelope *envelope) {
    bool in_pieces = false;
    const Code code = transmit(envelope, in_pieces);
    if (code == Code::OK && is_ask()) {
        answered();
    }
    return code;
}

Code RemoteRef::transmit(Envelope *envelope, bool &in_pieces) {
    if (envelope->type() == types::failure && is_ask_of_client()) [[unlikely]] {
        envelope = peer_->node.hidden_failures.for_client(system(), envelope, peer_->node.text);
    }
    if (!may_answer(envelope->sender(), envelope->question)) {
        return give_up(envelope, Code::UNREACHABLE);
    }
    if (is_reported_full() && !envelope->accepted && is_tell(*envelope) && is_held_back(envelope->type()))
        [[unlikely]] {
        return peer_->queue.give_up(envelope, *this, Code::QUEUE_FULL, "its node has reported that it is full");
    }
    OutboundMessage message = describe(envelope->type(), envelope->payload(), envelope->sender(), envelope->trace());
    std::string hops;
    if (envelope->passed_on()) {
        hops = envelope->write_hops(wire::kMaxHops);
        message.hops = wire::is_printable(hops) ? hops : std::string_view();
    }
    const std::string baggage = peer_->system->recorder().baggage().get(envelope->trace());
    message.baggage = baggage;
    const bool large = in_pieces || goes_in_pieces(message.payload.size() + baggage.size());
    const auto append = [&] {
        return large ? peer_->queue.append_large(Ref(this), path_, message, envelope) : peer_->send(lane_, message);
    };
    Code code = append();
    // A client that does not read its replies must not take the memory of a member.
    if (code == Code::QUEUE_FULL && is_accepted(*envelope) && !is_ask() && !peer_->is_client()) [[unlikely]] {
        system().backpressure().note_full(*this, {message.payload.size()});
        message.overdraft = system().mailboxes().overdraft();
        code = append();
    }
    if (code != Code::OK) {
        return give_up(envelope, code);
    }
    in_pieces = large;
    if (!large) {
        envelope->destroy();
    }
    return Code::OK;
}

// A message that fits in a frame and has no baggage is written into it without an envelope.
Code RemoteRef::tell(TypeId type, Bytes payload, const ActorRef *sender, const TraceContext &trace) {
    if (trace.baggage() != 0 || goes_in_pieces(payload.size()) || is_reported_full() || type == types::failure) {
        return ActorRef::tell(type, payload, sender, trace);
    }
    const Code code =
        may_answer(sender, false) ? peer_->send(lane_, describe(type, payload, sender, trace)) : Code::UNREACHABLE;
    if (code == Code::OK) {
        if (is_ask()) {
            answered();
        }
        return code;
    }
    Envelope *lost = Envelope::make(type, payload, sender, trace);
    return lost == nullptr ? Code::NO_MEMORY : give_up(lost, code);
}

void RemoteRef::notify_writable(size_t bytes, WritableWaiters::Callback callback) {
    peer_->queue.notify_writable(
        {path_, bytes, [self = Ptr<RemoteRef>(this), callback = std::move(callback)](Code code) { callback(code); }});
}

void RemoteRef::deliver_system(SystemMessage *message) {
    const std::shared_ptr<SystemMessage> shared(message);
    peer_->node.io_tasks.post(
        [self = Ptr<RemoteRef>(this), shared](Now now) { self->peer().messenger.send(now, *self, *shared); });
}

}  // namespace motet
