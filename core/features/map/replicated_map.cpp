#include "core/features/map/replicated_map.h"

#include <algorithm>

#include "core/base/config/cluster_use.h"
#include "core/base/json.h"
#include "core/base/text.h"
#include "core/cluster/state/available_nodes.h"
#include "core/features/map/copies.h"
#include "core/features/map/data_requests.h"
#include "core/features/map/entry_body.h"
#include "core/features/map/last_changes_actor.h"
#include "core/features/map/maps.h"
#include "core/features/map/replica.h"
#include "core/features/map/subscribers.h"
#include "core/local/actor/actor_timers.h"
#include "core/local/actor/context.h"
#include "core/local/message/decode.h"

namespace motet {

namespace {

constexpr int64_t kTick = 1;  // a timer

// The value in a PutEntry. Without a type, the request removes the entry.
struct PutValue {
    Field type;
    Field payload;
    Field ephemeral;

    static constexpr std::string_view names[] = {"type", "payload", "ephemeral"};
    static constexpr size_t kRequired = 0;
    auto fields(auto use) { return use(type, payload, ephemeral); }
};

bool is_change(TypeId type) {
    return type == types::put_entry || (DataRequests::handles(type) && !DataRequests::is_read(type));
}

class ReplicatedMap final : public Behavior {
  public:
    explicit ReplicatedMap(Cell &self)
        : self_(self), system_(self.system()), max_exchange_(system_.config().size("remote.max-message-size")),
          copies_(self, is_cluster_client(system_.config())),
          replica_(system_.uid(), system_.clock().now().wall, max_exchange_, copies_.is_client()), subscribers_(self),
          data_(self, copies_, replica_, subscribers_), maps_(system_.extensions().find<Maps>()) {}

    Code receive(Context &context, const Envelope &envelope) override;

  private:
    struct Asker {
        Ref ref;
        TraceContext trace;
        std::string key;
    };

    Code begin();
    void end();
    void tick();
    void forget(const ActorRef &stopped);
    bool needs_cluster() const;
    void follow();
    void on_cluster_event(const Envelope &event);
    void update_peers();
    void exchange(Context &context, const Envelope &envelope);
    bool ready() const { return !copies_.joined() || replica_.complete(); }
    bool can_serve(TypeId type) const {
        return copies_.is_untrusted() || (DataRequests::handles(type) ? data_.ready() : ready());
    }

    void serve(Context &context, const Envelope &envelope);
    Status handle_read(Context &context, const Envelope &envelope);
    Status select(Context &context, const std::string &prefix);
    Status put(Context &context, const Envelope &envelope);
    Result<Entry> read_value(Bytes body) const;
    void send_pending();

    Cell &self_;
    System &system_;
    const size_t max_exchange_;  // bytes
    Copies copies_;
    Replica replica_;
    Subscribers subscribers_;
    DataRequests data_;
    std::multimap<uint64_t, Asker> askers_;  // by the time of the entry that all nodes must have
    Maps *const maps_;                       // none in a system without a node
    bool is_awaited_ = false;                // by a shutdown
    std::set<TypeId> stashed_;               // the types of the requests that wait until the map can serve them
};

Code ReplicatedMap::receive(Context &context, const Envelope &envelope) {
    switch (envelope.type()) {
    case types::pre_start:
    case types::post_restart:
        if (const Code begun = begin(); begun != Code::OK) {
            return begun;
        }
        break;
    case types::pre_restart:
    case types::post_stop:
        end();
        if (maps_ && envelope.type() == types::post_stop) {
            maps_->remove(self_);
        }
        return Code::OK;
    case types::check:
        follow();
        if (envelope.payload().empty()) {
            tick();
        } else {
            is_awaited_ = maps_ != nullptr;
        }
        break;
    case types::actor_identity:
        if (const Ref there = copies_.handle_identity(envelope)) {
            (void)there->tell(types::map_exchange, encode_exchange({.kind = Exchange::Kind::begin}), &self_, {});
        }
        break;
    case types::map_exchange:
    case types::map_quorum:
        if (envelope.sender()) {
            exchange(context, envelope);
        } else {
            context.drop(Code::MALFORMED);
        }
        break;
    case types::post:
        context.drop(Code::UNHANDLED, "only a durable class accepts posts, and this is a replicated map");
        break;
    case types::terminated:
        forget(*envelope.sender());
        break;
    case types::put_entry:
    case types::get_entry:
    case types::get_entries:
    case types::subscribe_entries:
        serve(context, envelope);
        break;
    default:
        if (DataRequests::handles(envelope.type())) {
            serve(context, envelope);
            break;
        }
        if (!kClusterEvents.contains(envelope.type())) {
            return Code::UNHANDLED;
        }
        on_cluster_event(envelope);
    }
    send_pending();
    if (std::any_of(stashed_.begin(), stashed_.end(), [this](TypeId type) { return can_serve(type); })) {
        stashed_.clear();
        (void)context.unstash_all();
    }
    return Code::OK;
}

void ReplicatedMap::tick() {
    copies_.ask_again();
    subscribers_.try_again();
    replica_.tick(system_.clock().now().wall, copies_.all_there());
    data_.tick();
    if (maps_) {
        const Entries &entries = replica_.entries();
        maps_->set_report(self_, {entries.count(), entries.size(), replica_.peers().size(), askers_.size()});
    }
}

// A subscriber or another copy has stopped.
void ReplicatedMap::forget(const ActorRef &stopped) {
    subscribers_.remove(stopped);
    const auto copy = std::find_if(copies_.refs().begin(), copies_.refs().end(),
                                   [&](const auto &each) { return ActorRef::same(*each.second, stopped); });
    if (copy != copies_.refs().end()) {
        copies_.ended(copy->first);
        update_peers();
    }
}

// Returns whether the node must not leave its cluster yet: it has changes but does not know the other copies, or these
// still take the entries from it.
bool ReplicatedMap::needs_cluster() const {
    if (!copies_.is_joining() && copies_.standing() != Standing::up) {
        return false;
    }
    const bool knows_all = !copies_.is_joining() && copies_.all_known();
    return std::any_of(stashed_.begin(), stashed_.end(), is_change) ||
           (replica_.entries().size() > 0 && !replica_.has_complete_peer() && !(knows_all && copies_.refs().empty()));
}

// Sends everything that is new after a message was handled.
void ReplicatedMap::send_pending() {
    if (!replica_.complete() && copies_.joined() && copies_.all_known() && copies_.all_there()) {
        replica_.peers_are_all();
    }
    for (const Replica::Sending &sending : replica_.take_sendings()) {
        copies_.tell(sending.to, types::map_exchange, *sending.exchange);
    }
    if (ready()) {
        subscribers_.changed(replica_.take_changed(), replica_.entries());
        subscribers_.send_changes(replica_.entries());
    }
    data_.send_pending();
    while (!askers_.empty() && copies_.all_known() && replica_.all_peers_have(askers_.begin()->first)) {
        replica_.stop_awaiting(askers_.begin()->first);
        const Asker asker = std::move(askers_.extract(askers_.begin()).mapped());
        (void)asker.ref->tell(types::entry, encode_entry(asker.key, replica_.entries().find(asker.key)), &self_,
                              asker.trace);
    }
    if (is_awaited_ && !needs_cluster()) {
        is_awaited_ = false;
        maps_->release_hold(self_);
    }
}

Code ReplicatedMap::begin() {
    system_.events().subscribe(kClusterEvents, self_);
    follow();
    return self_.timers().start(kTick, {kSecond, kSecond}, types::check, {}, {}).code();
}

void ReplicatedMap::end() {
    follow();
    for (const auto &[node, copy] : copies_.refs()) {
        (void)copy->tell(types::map_exchange, encode_exchange({.kind = Exchange::Kind::end}), &self_, {});
    }
    send_last_changes(self_, replica_, copies_);
}

void ReplicatedMap::follow() {
    if (copies_.follow()) {
        update_peers();
    }
}

void ReplicatedMap::on_cluster_event(const Envelope &event) {
    follow();
    if (event.type() != types::member_removed) {
        return;
    }
    if (const auto node = decode_field<uint64_t>(event.payload(), "uid")) {
        copies_.removed(*node);
        replica_.node_removed(*node);
    }
}

// The other copies send no notice of their end to a node that has left.
void ReplicatedMap::update_peers() {
    std::set<uint64_t> nodes;
    for (const auto &[node, copy] : copies_.refs()) {
        nodes.insert(node);
        if (copies_.standing() == Standing::left) {
            self_.watch(*copy);
        }
    }
    replica_.set_peers(std::move(nodes));
}

void ReplicatedMap::exchange(Context &context, const Envelope &envelope) {
    follow();
    const uint64_t from = copies_.sender(envelope);
    if (from != 0 && !replica_.peers().contains(from)) {
        update_peers();
    }
    ByteVector answer;
    const Status taken = envelope.type() == types::map_exchange ? replica_.receive(from, envelope.payload(), answer)
                                                                : data_.receive(from, envelope.payload(), answer);
    if (!taken.ok()) {
        if (const std::optional<std::string> more = system_.log().admit("refused entries", system_.clock().mono())) {
            system_.log().warning(self_.path() + " has rejected a message from " + envelope.sender()->public_path() +
                                  ": " + taken.message() + *more);
        }
        context.drop(taken.code());
    }
    if (!answer.empty()) {
        (void)context.reply(envelope.type(), answer);
    }
    if (!replica_.peers().contains(from)) {
        copies_.ended(from);
    }
}

void ReplicatedMap::serve(Context &context, const Envelope &envelope) {
    follow();  // another node can send before this one receives the event that it is up
    const bool is_lost = copies_.is_excluded() && is_change(envelope.type());
    if (!is_lost && !can_serve(envelope.type())) {
        context.stash_or_drop();
        stashed_.insert(envelope.type());
        return;
    }
    const Status done =
        is_lost
            ? Status(Code::CLOSED, "this node was declared down or not admitted, so a change would reach no other copy")
        : copies_.is_untrusted() ? Status(Code::UNTRUSTED, "this node has only the rights of a client, so it gets no "
                                                           "copy of a replicated map; ask the map of a member")
        : DataRequests::handles(envelope.type()) ? data_.serve(context, envelope)
        : envelope.type() == types::put_entry    ? put(context, envelope)
                                                 : handle_read(context, envelope);
    if (!done.ok() && envelope.sender()) {
        (void)context.reply(types::failure, encode_failure(done.code(), done.message()));
    } else if (!done.ok()) {
        context.drop(done.code(), done.message());
    }
}

// Handles a request for entries: once, or with a subscription.
Status ReplicatedMap::handle_read(Context &context, const Envelope &envelope) {
    const std::string field = envelope.type() == types::get_entry ? "key" : "prefix";
    const std::optional<std::string> text = decode_field<std::string>(envelope.payload(), field);
    if (!text || !envelope.sender()) {
        return Status(Code::MALFORMED, std::string(system_.types().name(envelope.type())) + ": expected a map with a " +
                                           field + ", which is a text, and a sender");
    }
    if (envelope.type() == types::get_entries) {
        return select(context, *text);
    }
    if (envelope.type() == types::get_entry) {
        (void)context.reply(types::entry,
                            encode_entry(*text, is_part(*text) ? nullptr : replica_.entries().find(*text)));
    } else {
        if (const Status added = subscribers_.add(hold(envelope.sender()), *text, replica_.entries()); !added.ok()) {
            return Status(added.code(), "SubscribeEntries: " + added.message());
        }
        self_.watch(*hold(envelope.sender()));
    }
    return {};
}

Status ReplicatedMap::select(Context &context, const std::string &prefix) {
    const Entries::Selection selection = replica_.entries().select(prefix);
    size_t size = 0;
    for (const auto &[key, entry] : selection) {
        size += Entries::size_of(key, *entry);
    }
    if (size > kMaxSelection) {
        return Status(Code::TOO_LARGE, "GetEntries \"" + prefix + "\": " + std::to_string(size) +
                                           " bytes are below it, and " + std::to_string(kMaxSelection) +
                                           " can be sent at once; use a longer prefix, or SubscribeEntries");
    }
    (void)context.reply(types::entries, encode_entries(selection));
    return {};
}

// The reply follows when all nodes have the entry.
Status ReplicatedMap::put(Context &context, const Envelope &envelope) {
    const std::optional<std::string> key = decode_field<std::string>(envelope.payload(), "key");
    if (!key) {
        return Status(Code::MALFORMED, "PutEntry: expected a map with a key, which is a text");
    }
    if (key->empty() || key->size() > kMaxKey || !is_utf8(*key)) {
        return Status(Code::INVALID, "PutEntry: the key " + excerpt(*key) + " is not 1 to " + std::to_string(kMaxKey) +
                                         " bytes of UTF-8");
    }
    Result<Entry> entry = read_value(envelope.payload());
    if (!entry.ok()) {
        return Status(entry.status().code(), "PutEntry \"" + *key + "\": " + entry.status().message());
    }
    if (const size_t size = Entries::size_of(*key, entry.value()) + kMaxAround; size > max_exchange_) {
        return Status(Code::TOO_LARGE, "PutEntry \"" + *key + "\": to send it to other nodes takes " +
                                           std::to_string(size) + " bytes; remote.max-message-size is " +
                                           std::to_string(max_exchange_));
    }
    entry.value().trace = context.trace();
    const uint64_t time = replica_.put(system_.clock().now().wall, *key, std::move(entry.value()));
    if (envelope.sender()) {
        replica_.await(time);
        askers_.emplace(time, Asker{hold(envelope.sender()), context.trace(), *key});
    }
    return {};
}

Result<Entry> ReplicatedMap::read_value(Bytes body) const {
    const auto fields = decode<PutValue>(body);
    if (!fields) {
        return Status(Code::MALFORMED, "the map is not well formed");
    }
    const auto &[type, payload, ephemeral] = *fields;
    if (type.bytes.empty()) {
        return Entry();
    }
    if (Status valid = TypeTable::check(type.bytes); !valid.ok()) {
        return valid;
    }
    if (payload.bytes.size() > kMaxValue) {
        return Status(Code::TOO_LARGE, "a value of " + std::to_string(payload.bytes.size()) + " bytes; accepted are " +
                                           std::to_string(kMaxValue));
    }
    if (Status room = replica_.entries().check_room(payload.bytes.size()); !room.ok()) {
        return room;
    }
    if (askers_.size() >= kMaxWaitingForMap) {
        return Status(Code::QUEUE_FULL, std::to_string(askers_.size()) + " entries are being sent to other nodes");
    }
    if (ephemeral.integer != 0 && copies_.is_client()) {
        return Status(Code::INVALID_STATE,
                      "an ephemeral entry ends with the membership of this node, but a client of a "
                      "cluster is not a member");
    }
    return Entry{.type = std::string(type.bytes),
                 .payload = {payload.bytes.begin(), payload.bytes.end()},
                 .ephemeral = ephemeral.integer != 0,
                 .version = {}};
}

}  // namespace

std::unique_ptr<Behavior> make_replicated_map(Cell &self) { return std::make_unique<ReplicatedMap>(self); }

}  // namespace motet
