#include "core/remote/peer/frame_reader.h"

#include <algorithm>

#include "core/call/deferral.h"
#include "core/call/follow.h"
#include "core/call/post.h"
#include "core/local/actor/ask/ask.h"
#include "core/local/actor/cell.h"
#include "core/local/actor/entity_ref.h"
#include "core/local/actor/flow/admission.h"
#include "core/local/actor/path.h"
#include "core/local/actor/remote_family.h"
#include "core/local/actor/selection.h"
#include "core/local/message/decode.h"
#include "core/remote/lane/shared_payload.h"
#include "core/remote/peer/aliases.h"
#include "core/remote/peer/hold_requests.h"
#include "core/remote/peer/remoting_node.h"

namespace motet {

using wire::RecordKind;

FrameReader::FrameReader(RemotingNode &node, const Address &address, const std::string &text,
                         const PeerSettings &settings, Sink &sink)
    : node_(node), address_(address), text_(text), sink_(sink), hop_(make_counted<Hop>(text)),
      lanes_{InboundLane(settings.names), InboundLane(settings.names), InboundLane(settings.names)},
      learned_types_(node.system.types()), large_(settings.large_in) {}

InboundLane::Arrival FrameReader::arrive(const wire::FrameHeader &header) {
    const InboundLane::Arrival arrival = at(header.lane).arrived(header);
    const bool is_read = arrival == InboundLane::Arrival::in_order || arrival == InboundLane::Arrival::gap;
    if (is_read && header.reset && header.lane == wire::Lane::large) {
        drop_incomplete();
    }
    return arrival;
}

void FrameReader::restart() {
    calls_itself_client_ = false;
    drop_incomplete();
    for (InboundLane &lane : lanes_) {
        lane.restart();
    }
}

wire::Problem FrameReader::read(Now now, wire::Lane lane, Bytes records) {
    wire::RecordReader reader(records);
    wire::Record record;
    wire::Problem problem = nullptr;
    while (problem == nullptr && reader.next(record)) {
        problem = read_record(now, lane, record);
    }
    deliver_large(now, last_sequence(wire::Lane::ordinary));
    return problem != nullptr ? problem : reader.problem();
}

wire::Problem FrameReader::read_record(Now now, wire::Lane lane, const wire::Record &record) {
    switch (static_cast<RecordKind>(record.kind)) {
    case RecordKind::envelope:
    case RecordKind::resend:
        return read_envelope(lane, record);
    case RecordKind::define_type:
    case RecordKind::define_target:
    case RecordKind::define_sender:
        return read_definition(lane, record);
    case RecordKind::large:
        return lane == wire::Lane::large ? read_large(now, record.body) : "large message: not on the large lane";
    case RecordKind::piece:
        return lane == wire::Lane::large ? read_piece(now, record.body) : "piece: not on the large lane";
    case RecordKind::heartbeat:
    case RecordKind::heartbeat_ack:
    case RecordKind::ack:
    case RecordKind::reset_tables:
    case RecordKind::shutdown_notice:
    case RecordKind::hold:
    case RecordKind::full:
    case RecordKind::call:
    case RecordKind::place:
    case RecordKind::trail:
    case RecordKind::offer:
    case RecordKind::offer_reply:
    case RecordKind::system:
        return sink_.on_record(now, lane, record);
    }
    return record.kind >= wire::kMustUnderstand ? "record: of an unknown kind that must be understood" : nullptr;
}

wire::Problem FrameReader::read_definition(wire::Lane which, const wire::Record &record) {
    using Defined = InboundLane::Defined;
    InboundLane &lane = at(which);
    const bool is_type = record.kind == static_cast<uint8_t>(RecordKind::define_type);
    wire::Define define;
    if (const wire::Problem problem =
            wire::read_define(record.body, is_type ? wire::kMaxTypeName : wire::kMaxPath, define)) {
        return problem;
    }
    while (rights_ == Rights::client && lane.runs_short(define.text.size()) &&
           node_.peers.drop_names_of_client(2 * lane.names_size())) {
    }
    Defined defined = Defined::yes;
    if (is_type) {
        defined = lane.define_type(define.number, define.text);
    } else if (record.kind == static_cast<uint8_t>(RecordKind::define_target)) {
        defined = lane.define_target(define.number, define.text);
    } else {
        Ref sender = node_.deployment.aliases().replace(find_sender(define.text));
        if (!sender) {
            return "definition: a sender that is not a path";
        }
        defined = lane.define_sender(define.number, std::move(sender), define.text.size());
    }
    if (defined == Defined::refused || lane.is_crowded()) {
        request_tables(which);
    }
    return defined == Defined::before ? "definition: of a number that has a meaning already" : nullptr;
}

// The peer does not know the rules for the names of topics here. An invalid one is a path without an actor.
static Ref resolve_from_peer(System &system, const ActorPath &path) {
    Result<Ref> ref = system.resolve(path);
    if (ref.status().code() == Code::BAD_NAME) {
        return Ref(make_counted<Selection>(system, path.elements, path.incarnation));
    }
    return ref.ok() ? std::move(ref.value()) : Ref();
}

Ref FrameReader::find_target(std::string_view path) const {
    const Result<ActorPath> parsed = ActorPath::parse(path);
    if (!parsed.ok() || parsed.value().address) {
        return {};
    }
    return resolve_from_peer(node_.system, parsed.value());
}

// Returns the cached actor for a numbered path. A path without an incarnation is resolved again if its actor has
// stopped or did not exist.
const Ref &FrameReader::find_target(InboundLane::Target &target) const {
    const Cell *known = Cell::from(target.ref.get());
    if (known == nullptr || (known->stopped() && target.path.find('#') == std::string::npos)) {
        target.ref = find_target(target.path);
    }
    return target.ref;
}

// Returns the sender of an envelope, unless that has a number in the table. answered: the ask that it is for, if known.
Ref FrameReader::find_sender(const wire::Envelope &envelope, const Ask *answered) {
    const EntityRef *asked = answered ? EntityRef::from(&answered->target()) : nullptr;
    if (asked && asked->lasting_path() == envelope.sender.text()) {
        return hold(asked);
    }
    wire::CallTerms terms = envelope.call;
    if (rights_ == Rights::client) {
        terms.client = client_;  // only a member may say whose stream it forwards
    }
    return envelope.sender.is_ask() ? sink_.ask(envelope.sender.ask(), terms)
                                    : node_.deployment.aliases().replace(find_sender(envelope.sender.text(), terms));
}

Ref FrameReader::find_sender(std::string_view path, const wire::CallTerms &terms) {
    Result<ActorPath> parsed = ActorPath::parse(path);
    if (!parsed.ok()) {
        return {};
    }
    const bool is_named = parsed.value().address || parsed.value().is_entity();
    if (is_named && rights_ == Rights::client && !node_.trust.may_name(address_, path)) {
        parsed = ActorPath();  // the node itself, which why_untrusted() refuses
    }
    const bool is_forwarded = terms.time_left > 0 && parsed.value().address && parsed.value().ask() != 0;
    if (Ref ask = is_forwarded ? sink_.forwarded_ask(parsed.value(), terms) : Ref()) {
        return ask;
    }
    if (!parsed.value().address && !parsed.value().is_entity()) {
        return sink_.actor(parsed.value());
    }
    parsed.value().address = parsed.value().address.value_or(address_);
    return Selection::follow(resolve_from_peer(node_.system, parsed.value()), parsed.value());
}

// Returns the number of a type that the peer names. A name that is unknown here gets a number only if an actor takes
// the message.
Result<TypeId> FrameReader::learn_type(std::string_view name, const Ref &target, const std::string &path) {
    if (node_.system.types().find(name)) {
        return learned_types_.learn(name);
    }
    if (!target) {
        return Status(Code::MALFORMED, "");
    }
    if (rights_ == Rights::client && !node_.trust.is_open(path)) {
        node_.counters.untrusted.fetch_add(1, std::memory_order_relaxed);
        return Status(Code::UNTRUSTED, "");
    }
    const Cell *cell = Cell::from(target.get());
    const auto *selection = dynamic_cast<const Selection *>(target.get());
    if ((cell != nullptr && cell->stopped()) || (selection != nullptr && selection->receivers().empty())) {
        return Status(Code::STOPPED, "");
    }
    return learned_types_.learn(name);
}

// Returns the path of a target that has no number in the table.
static std::string target_path(const wire::Envelope &envelope) {
    const uint64_t ask = envelope.target.ask();
    return !envelope.selection.empty() ? "/" + std::string(envelope.selection)
           : ask != 0                  ? with_incarnation(ask_path(ask), ask)
                                       : std::string(envelope.target.text());
}

wire::Problem FrameReader::read_envelope(wire::Lane which, const wire::Record &record) {
    InboundLane &lane = at(which);
    if (const wire::Problem problem = lane.envelopes().read(record)) {
        return problem;
    }
    const wire::Envelope &read = lane.envelopes().envelope();
    lane.message_read();
    const std::optional<TraceContext> trace = lane.trace(read);
    if (!trace) {
        return "envelope: with the trace context of one before it, but none has one";
    }
    InboundLane::Type *const known_type = read.type.literal() ? nullptr : lane.type(read.type.number());
    InboundLane::Target *const known = read.target.is_numbered() ? lane.target(read.target.number()) : nullptr;
    const bool numbered = known != nullptr && read.selection.empty();
    // The reply of a member to an open ask needs no path. That of a client does, for the rules of Trust.
    const bool is_reply = read.target.is_ask() && read.selection.empty() && rights_ != Rights::client;
    const Ref ask = is_reply ? node_.system.asks().find(read.target.ask()) : Ref();
    const bool has_numbered_sender = read.has_sender && read.sender.is_numbered();
    const Ref resolved = read.has_sender && !has_numbered_sender ? find_sender(read, Ask::from(ask.get())) : Ref();
    const ActorRef *const sender = has_numbered_sender ? lane.sender(read.sender.number()) : resolved.get();
    if ((read.type.is_numbered() && known_type == nullptr) || (read.target.is_numbered() && known == nullptr) ||
        (read.has_sender && sender == nullptr)) {
        drop_unknown(which, read);
        return nullptr;
    }
    const std::string text = numbered ? std::string() : ask ? std::string(kAskPrefix) : target_path(read);
    const Ref found = numbered || ask ? Ref() : find_target(text);
    const std::string &path = numbered ? known->path : text;
    const Ref &target = numbered ? find_target(*known) : ask ? ask : found;
    TypeId type = known_type != nullptr ? known_type->id : 0;
    if (type >= TypeTable::kFirstLearned && !learned_types_.holds(type)) [[unlikely]] {
        type = 0;
    }
    std::string type_name;  // of a type without a number
    Status refused;
    if (type == 0) [[unlikely]] {
        type_name = known_type != nullptr ? known_type->name : read.type.text();
        const Result<TypeId> number = learn_type(type_name, target, path);
        type = number.ok() ? number.value() : 0;
        refused = number.status();
        if (known_type != nullptr) {
            known_type->id = type;
        }
    }
    Envelope *envelope = Envelope::make(type, read.payload, sender, *trace);
    if (envelope == nullptr) {
        node_.system.dead_letters().count(Code::NO_MEMORY, 1);
        return nullptr;
    }
    set_hops(*envelope, read.hops);
    if (type == 0) [[unlikely]] {
        node_.system.dead_letters().take(envelope, refused.code(), node_.text + path, 0, refused.message(),
                                         type_name.c_str());
    } else {
        deliver(envelope, target, path, &lane);
    }
    return nullptr;
}

// Notes the nodes that have forwarded a message. A client may not name any but itself, because some receivers prefer
// forwarded messages.
void FrameReader::set_hops(Envelope &envelope, std::string_view hops) const {
    if (!hops.empty() && rights_ == Rights::member) {
        envelope.read_hops(hops);
    }
    envelope.pass(hop_);
}

// Returns whether a limit for clients can apply to a message. Most messages need no further look.
static bool is_limited(const Envelope &envelope) {
    return envelope.type() == types::post || envelope.type() == types::follow || is_stream(envelope.sender());
}

static RemoteCalls::Page page_asked_by(const Envelope &envelope) {
    if (envelope.type() != types::follow) {
        return RemoteCalls::Page::none;
    }
    const std::optional<FollowFields> cursor = decode<FollowFields>(envelope.payload());
    return cursor && cursor->continues ? RemoteCalls::Page::further : RemoteCalls::Page::first;
}

// Returns whether a message comes from the proxy of a remote child to the child itself, or the other way. Both are one
// reference here; see Aliases.
static bool is_from_its_double(const Envelope &envelope, const Ref &target) {
    const Cell *actor = envelope.sender() == target.get() ? Cell::from(target.get()) : nullptr;
    return actor &&
           (envelope.type() == types::flush ? remote_parent_of(*actor) != nullptr : stand_in_of(*actor) != nullptr);
}

// Delivers a message if the peer may send it. path: of the target. lane: has its baggage; none for a large message.
void FrameReader::deliver(Envelope *envelope, const Ref &target, const std::string &path, InboundLane *lane) {
    // Only this thread writes the counter. An atomic addition would wait until the envelope has reached the cache.
    std::atomic<uint64_t> &count = node_.counters.envelopes_in;
    count.store(count.load(std::memory_order_relaxed) + 1, std::memory_order_relaxed);
    if (!target || !is_sendable(envelope->type())) {
        node_.system.dead_letters().take(envelope, Code::MALFORMED, node_.text + path);
    } else if (const std::string_view why = why_untrusted(*envelope, target, path); !why.empty()) {
        refuse_untrusted(envelope, *target, path, why);
    } else if (const Status charged = is_limited(*envelope) ? charge_client(*envelope) : Status(); !charged.ok()) {
        node_.system.dead_letters().take(envelope, charged.code(), node_.text + path, 0, charged.message());
    } else if (const Status marked = rights_ == Rights::client ? sign_post(envelope) : Status(); !marked.ok()) {
        node_.system.dead_letters().take(envelope, marked.code(), node_.text + path, 0, marked.message());
    } else {
        if (lane != nullptr && lane->has_waiting_baggage() && !envelope->trace().none()) [[unlikely]] {
            envelope->set_trace(lane->store_baggage(node_.system.recorder().baggage()));
        }
        if (envelope->type() == types::entities_question) [[unlikely]] {
            calls_itself_client_ = decode_field<bool>(envelope->payload(), "client").value_or(false);
        }
        if (path.starts_with(kAskPrefix) && deliver_to_stream(envelope, *target)) {
            return;
        }
        if (envelope->type() == types::flush && is_from_its_double(*envelope, target)) [[unlikely]] {
            return HostedActors::catch_up(*Cell::from(target.get()), envelope);
        }
        if (is_tell(*envelope)) {
            accept_tell(*envelope, *target, path);
        }
        const bool heavy = envelope->heavy();
        target->deliver(envelope);
        if (heavy) [[unlikely]] {
            Cell *actor = Cell::from(target.get());
            if (actor != nullptr && HoldRequests::is_needed(*actor)) {
                sink_.hold_back(*actor, path);
            }
        }
    }
}

// The tell has returned OK on the peer, so no queue may refuse it. But a peer that ignores the reports must not use up
// the memory, and a client not even that of the mailboxes. The protocols of the engine repeat what they lose.
void FrameReader::accept_tell(Envelope &message, ActorRef &target, const std::string &path) {
    message.accepted = !path.starts_with("/system/");
    if (node_.system.backpressure().is_strained() && message.accepted) [[unlikely]] {
        const Mailboxes &memory = node_.system.mailboxes();
        message.accepted = rights_ == Rights::client ? !memory.is_filled(2) : !memory.is_overdrawn();
        if (is_held_back(message.type())) {
            sink_.report_if_full(target, path, message);
        }
    }
}

void FrameReader::refuse_untrusted(Envelope *envelope, const ActorRef &target, const std::string &path,
                                   std::string_view why) {
    if (why == Trust::kOpenInOtherRelease && defer_call(*envelope, deferral(Code::UNHANDLED, why), target)) {
        return envelope->destroy();
    }
    const bool for_members = is_protocol(envelope->type()) && rights_needed(envelope->type()) > rights_;
    node_.counters.untrusted.fetch_add(1, std::memory_order_relaxed);
    node_.system.dead_letters().take(envelope, Code::UNTRUSTED, node_.text + path, 0, why);
    if (for_members) {
        sink_.refuse_client();
    }
}

// Returns false if the target is not a stream. An item that is in flight when its reader leaves is just dropped.
bool FrameReader::deliver_to_stream(Envelope *envelope, const ActorRef &target) {
    if (Ask *ask = Ask::from(&target)) {
        if (ask->is_stream()) {
            sink_.pass_to_stream(*ask, envelope);
        }
        return ask->is_stream();
    }
    const bool has_left = node_.system.asks().was_given_up(target.incarnation(), true, node_.system.clock().mono());
    if (has_left) {
        envelope->destroy();
    }
    return has_left;
}

// Returns why the peer may not send a message; empty: it may.
std::string_view FrameReader::why_untrusted(const Envelope &envelope, const Ref &target,
                                            const std::string &path) const {
    const TypeId type = envelope.type();
    const ActorRef *sender = envelope.sender();
    if (type < types::first_user && is_protocol(type) && sender && !sender->path().starts_with(text_ + "/")) {
        return "its sender is an actor of another node than the one that sent it";
    }
    // Without keys, a client has the rights of a member. But it says what it is, so that a method that was not opened
    // fails in a first test, and not only in production.
    if (rights_ != Rights::client) {
        return calls_itself_client_ ? node_.trust.why_closed(type, envelope.payload(), path) : "";
    }
    if (type == types::flushed && is_from_its_double(envelope, target)) {
        return "";  // this node has asked for it
    }
    // find_sender() has replaced a sender that the client may not name by the root of the client.
    const bool has_open_sender = !sender || (sender != target.get() && sender->path() != text_ + "/");
    return node_.trust.why_refused(address_, type, envelope.payload(), path, has_open_sender);
}

// A post counts on the node that the client sends it to. A stream counts on each node that holds it, also if a member
// has forwarded it, because the first node does not learn when it ends.
Status FrameReader::charge_client(const Envelope &envelope) {
    Call *call = Call::of(envelope.sender());
    if (Status open = call && call->is_stream() ? node_.system.asks().admit_stream(call->start()) : Status();
        !open.ok()) {
        return open;
    }
    Status admitted = call ? node_.calls.admit(*call, page_asked_by(envelope)) : Status();
    if (!admitted.ok() || rights_ != Rights::client || envelope.type() != types::post) {
        return admitted;
    }
    return node_.post_quota.charge(client_, envelope.payload().size(), node_.system.clock().mono());
}

// Writes the client into its post, so that no other client can read the reply by guessing the id. In the payload, that
// outlives each forward. Clients with a login count as one, because they must get their replies after a restart too.
Status FrameReader::sign_post(Envelope *&post) const {
    if (post->type() != types::post) {
        return {};
    }
    std::optional<PostFields> fields = decode<PostFields>(post->payload());
    if (!fields) {
        return {Code::MALFORMED, "a Post needs a message, and its id is a text"};
    }
    fields->client = has_login_ ? client_with_key({}) : client_;
    fields->carried = {};  // only the work of members has such replies
    Envelope *made = post->copy_with(encode_post(*fields));
    if (made == nullptr) {
        return Status(Code::NO_MEMORY);
    }
    std::exchange(post, made)->destroy();
    return {};
}

// The frame that defined a number of this message was lost.
void FrameReader::drop_unknown(wire::Lane lane, const wire::Envelope &envelope) {
    if (Envelope *lost = Envelope::make(0, envelope.payload, nullptr, {})) {
        const std::string target = envelope.target.is_numbered() ? "/number-" + std::to_string(envelope.target.number())
                                                                 : target_path(envelope);
        node_.system.dead_letters().take(lost, Code::TRANSPORT, node_.text + target);
    }
    request_tables(lane);
}

void FrameReader::request_tables(wire::Lane lane) {
    if (at(lane).ask_for_tables()) {
        sink_.request_tables({lane, at(lane).epoch()});
    }
}

void FrameReader::set_rights(Rights rights, std::string_view key) {
    rights_ = rights;
    const std::optional<std::string> login = node_.transport->login_of(std::string(key));
    client_ = login ? client_with_login(*login) : client_with_key(key);
    has_login_ = login.has_value();
    for (InboundLane &lane : lanes_) {
        lane.set_client(rights == Rights::client);
    }
}

size_t FrameReader::lane_with_most_names() const {
    return static_cast<size_t>(std::ranges::max_element(lanes_, {}, &InboundLane::names_size) - lanes_.begin());
}

void FrameReader::drop_names() {
    const auto lane = static_cast<wire::Lane>(lane_with_most_names());
    at(lane).forget();
    request_tables(lane);
}

wire::Problem FrameReader::read_large(Now now, Bytes body) {
    wire::Large large;
    if (const wire::Problem problem = wire::read_large(body, large)) {
        return problem;
    }
    at(wire::Lane::large).message_read();
    const wire::Envelope &read = large.envelope;
    const std::string path = target_path(read);
    const std::string type_name(read.type.text());
    const Ref target = find_target(path);
    const Result<TypeId> type = learn_type(type_name, target, path);
    const Code size_admitted = large_.admits(large.size);
    const bool untrusted = type.ok() && rights_ == Rights::client && !node_.trust.admits(type.value(), path);
    const Code refused = size_admitted != Code::OK ? size_admitted : untrusted ? Code::UNTRUSTED : type.status().code();
    const Ref sender = read.has_sender ? find_sender(read, nullptr) : Ref();
    const TraceContext trace = TraceContext::from_bytes(read.trace.data(), read.trace.size());
    const size_t size =
        refused == Code::OK && LargeReceiver::earns_memory(read.payload.size(), large.size) ? large.size : 0;
    LargeReceiver::Arrived message{Envelope::make_unfilled(type.ok() ? type.value() : 0, size, sender.get(), trace),
                                   path};
    if (message.envelope == nullptr) {
        node_.system.dead_letters().count(Code::NO_MEMORY, 1);
        return nullptr;
    }
    set_hops(*message.envelope, read.hops);
    if (size_admitted != Code::OK) {
        refuse_large(message, large.size, size_admitted, type.ok() ? target : Ref(), type_name.c_str());
        return nullptr;
    }
    if (refused != Code::OK) {
        node_.counters.untrusted.fetch_add(untrusted ? 1 : 0, std::memory_order_relaxed);
        node_.system.dead_letters().take(message.envelope, refused, node_.text + path, 0, type.status().message(),
                                         type_name.c_str());
        return nullptr;
    }
    if (target) {
        message.envelope->set_trace(node_.system.recorder().baggage().receive(trace, read.baggage));
    }
    make_space(read.payload.size());
    return large_.begin(now, large, std::move(message));
}

// target: none if the type of the message has no number.
void FrameReader::refuse_large(const LargeReceiver::Arrived &message, size_t size, Code cause, const Ref &target,
                               const char *type_name) {
    const LargeReceiver::Settings &settings = node_.peers.settings().large_in;
    node_.log.warn("refused large messages",
                   "a message of " + std::to_string(size) + " bytes from " + text_ + " to " + message.target +
                       " was dropped: at most " + std::to_string(settings.max_message) + " are taken, and " +
                       std::to_string(settings.max_announced) + " of all that are in flight from one node");
    const uint64_t limit = cause == Code::TOO_LARGE ? settings.max_message : 0;
    if (target) {
        node_.system.dead_letters().take(message.envelope, cause, *target, limit);
    } else {
        node_.system.dead_letters().take(message.envelope, cause, node_.text + message.target, limit, {}, type_name);
    }
}

wire::Problem FrameReader::read_piece(Now now, Bytes body) {
    wire::Piece piece;
    if (const wire::Problem problem = wire::read_piece(body, piece)) {
        return problem;
    }
    make_space(piece.bytes.size());
    return large_.add(now, piece);
}

bool FrameReader::take_offer(Now now, int process, const wire::Offer &offer) {
    const auto awaited = large_.awaited(offer.number);
    if (!awaited) {
        return false;
    }
    const auto [type, size] = *awaited;
    const char *name = node_.system.types().name(type);
    const bool shares = name != nullptr && can_share(type, name) && large_.has_space(size);
    Message *message = shares ? take_payload(process, offer, type, size) : nullptr;
    if (message == nullptr) {
        return false;
    }
    const bool complete = large_.complete(now, offer.number, *message);
    message->release();
    node_.counters.shared_in.fetch_add(complete ? 1 : 0, std::memory_order_relaxed);
    return complete;
}

void FrameReader::make_space(size_t size) {
    while (!large_.has_space(size) && node_.peers.drop_large_messages()) {
    }
}

void FrameReader::deliver_large(Now now, uint64_t ordinary) {
    while (const std::optional<LargeReceiver::Arrived> message = large_.next(now, ordinary)) {
        if (message->is_lost) {
            node_.system.dead_letters().take(message->envelope, Code::NO_MEMORY, node_.text + message->target);
        } else {
            deliver(message->envelope, find_target(message->target), message->target, nullptr);
        }
    }
    node_.io_tasks.scan_by(large_.deadline());
}

void FrameReader::drop_incomplete() {
    for (const LargeReceiver::Arrived &message : large_.incomplete()) {
        node_.system.dead_letters().take(message.envelope, Code::TRANSPORT, node_.text + message.target);
    }
}

void FrameReader::drop_large(Code cause) {
    for (const LargeReceiver::Arrived &message : large_.take_all()) {
        node_.system.dead_letters().take(message.envelope, cause, node_.text + message.target);
    }
}

}  // namespace motet
