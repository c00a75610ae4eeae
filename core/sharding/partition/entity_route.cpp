#include "core/sharding/partition/entity_route.h"

#include "core/base/assertion.h"
#include "core/base/hash.h"
#include "core/durable/follow/follower.h"
#include "core/features/contract/contracts.h"
#include "core/local/actor/ask/call.h"
#include "core/local/actor/ask/open_asks.h"
#include "core/local/actor/lifecycle/drain.h"
#include "core/local/actor/path.h"
#include "core/local/actor/system.h"
#include "core/sharding/handover/remote_proxy.h"
#include "core/sharding/placement/partition_settings.h"

namespace motet {

// Returns about how much memory a waiting message takes, with its hop.
static int64_t waiting_size(const Envelope &message) { return static_cast<int64_t>(message.payload().size()) + 256; }

static Ref through_gateway(Peer &gateway, const std::string &name, std::string_view escaped_key) {
    const ActorPath path{gateway.address, {"entities", name, std::string(escaped_key)}};
    return Ref(make_counted<RemoteRef>(Ptr<Peer>(&gateway), path));
}

Code EntityRoute::deliver(Envelope *envelope, uint64_t hash) {
    System &system = *shared_.system;
    if (envelope->type() == types::follow && is_stream(envelope->sender())) [[unlikely]] {
        const std::string_view key = addressed_key(*envelope, name());
        durable::follow(make_counted<EntityRef>(system, Ptr<EntityGroup>(this), key), envelope);
        return Code::OK;
    }
    for (;;) {
        bool is_broken = false;
        if (const Snapshot<Way>::Reading way = way_.read(); is_open_.load()) [[likely]] {
            if (way->is_usable(hash)) [[likely]] {
                return send(*way, envelope, hash);
            }
            is_broken = true;
        }
        if (!shared_.can_have_cluster) {
            return refuse(
                envelope, Code::INVALID,
                "entities need a cluster, but this node can be in none: cluster.enabled or remote.enabled is off");
        }
        if (const Status callable = Contracts::of(system).check_not_tasks(name()); !callable.ok()) {
            return refuse(envelope, callable.code(), callable.message());
        }
        const bool closes = system.guardians().closing();
        const bool drains = Drain::has_begun(system);
        std::unique_lock lock(mutex_);
        if (is_open_.load() && !is_broken) {
            continue;  // it has just opened
        }
        if (is_closed_ || closes) {
            lock.unlock();
            return refuse(envelope, Code::STOPPED);
        }
        const bool has_room = !is_full();
        if (!has_room && !is_accepted(*envelope)) {
            lock.unlock();
            look_up();
            return refuse(envelope, Code::MAILBOX_FULL,
                          "the messages that wait for hosts of entities on this node fill actor.mailbox-size");
        }
        const std::string full_key(has_room ? "" : addressed_key(*envelope, name()));
        envelope->accepted = true;
        is_open_.store(false);
        const bool is_first = waiting_.empty();
        waits_since_close_ = is_first ? drains : waits_since_close_;
        hold_ask(*envelope);
        count(waiting_size(*envelope));
        waiting_.push_back(envelope);
        lock.unlock();
        if (is_first) {
            shared_.wake();
        }
        if (!has_room) {
            system.backpressure().note_full(*make_counted<EntityRef>(system, Ptr<EntityGroup>(this), full_key), {});
        }
        return Code::OK;
    }
}

Code EntityRoute::check_room(Room &room, std::string_view escaped_key) {
    if (const Ref next = next_receiver(escaped_key)) {
        return passed_back(next->check_room(room));
    }
    const std::lock_guard lock(mutex_);
    return is_full() && !is_closed_ ? room.is_full_at(stable_hash(name()), Code::MAILBOX_FULL) : Code::OK;
}

// A name without a host can fill the limit of the node. The others then still have a reserve, to find their ways.
bool EntityRoute::is_full() const {
    const int64_t limit = shared_.system->mailboxes().size();
    return shared_.waiting.load() >= (bytes_ < limit / 16 ? limit + limit / 2 : limit);
}

void EntityRoute::count(int64_t bytes) {
    bytes_ += bytes;
    MOTET_ASSERT(bytes_ >= 0);
    shared_.waiting += bytes;
}

Code EntityRoute::send(const Way &way, Envelope *envelope, uint64_t hash) {
    if (way.router) [[likely]] {
        return way.proxies[hash % way.proxies.size()]->deliver(envelope);
    }
    return through_gateway(*way.gateway.peer(), name(), addressed_key(*envelope, name()))->deliver(envelope);
}

Code EntityRoute::refuse(Envelope *envelope, Code cause, std::string_view why) {
    const std::string entity(addressed_entity(*envelope));
    return shared_.system->dead_letters().take(envelope, cause, entity, 0, why);
}

Ref EntityRoute::next_receiver(std::string_view escaped_key) const {
    const uint64_t hash = hash_of_entity(escaped_key);
    const Snapshot<Way>::Reading way = way_.read();
    if (!is_open_.load() || !way->is_usable(hash)) {
        return {};
    }
    return way->router ? Ref(way->proxies[hash % way->proxies.size()])
                       : through_gateway(*way->gateway.peer(), name(), escaped_key);
}

Ptr<Cell> EntityRoute::local_instance(std::string_view escaped_key) const {
    const uint64_t hash = hash_of_entity(escaped_key);
    const Snapshot<Way>::Reading way = way_.read();
    const Ptr<Cell> parent =
        way->router ? way->proxies[hash % way->proxies.size()]->children().find(kInstanceName) : Ptr<Cell>();
    return parent ? parent->children().find(escaped_key) : Ptr<Cell>();
}

void EntityRoute::look_up() {
    constexpr Nanos kDuration = 10 * kSecond;
    const Nanos now = shared_.system->clock().mono();
    if (shared_.can_have_cluster && look_up_until_.exchange(now + kDuration) <= now) {
        shared_.wake();
    }
}

void EntityRoute::take_back(std::vector<Envelope *> &messages) {
    const std::lock_guard lock(mutex_);
    for (; !messages.empty() && !is_closed_; messages.pop_back()) {
        is_open_.store(false);
        messages.back()->accepted = true;
        count(waiting_size(*messages.back()));
        waiting_.push_front(messages.back());
    }
}

bool EntityRoute::has_waiting() const {
    const std::lock_guard lock(mutex_);
    return !waiting_.empty();
}

EntityRoute::Way EntityRoute::way() const {
    const Snapshot<Way>::Reading way = way_.read();
    return *way;
}

void EntityRoute::set_way(Way way) {
    is_open_.store(false);
    way_.change([&](Way &present) { present = std::move(way); });
}

bool EntityRoute::open_if_idle() {
    const std::lock_guard lock(mutex_);
    is_open_.store(waiting_.empty() && !is_closed_);
    return is_open_.load();
}

Envelope *EntityRoute::pop() {
    Envelope *first = waiting_.pop_front();
    count(first ? -waiting_size(*first) : 0);
    return first;
}

bool EntityRoute::flush() {
    constexpr int kAtOnce = 1000;
    const Snapshot<Way>::Reading way = way_.read();
    for (int sent = 0; sent < kAtOnce; ++sent) {
        std::unique_lock lock(mutex_);
        if (waiting_.empty()) {
            is_open_.store(!is_closed_);
            shared_.system->backpressure().changed(stable_hash(name()));
            return false;
        }
        const uint64_t hash = hash_of_entity(addressed_key(*waiting_.front(), name()));
        if (!way->is_usable(hash)) {
            return false;
        }
        Envelope *next = pop();
        lock.unlock();
        if (is_ended_ask(*next)) {
            (void)refuse(next, Call::of(next->sender())->status(), "not sent: its ask has ended");
        } else {
            (void)send(*way, next, hash);
        }
    }
    return true;
}

// The order is that of the arrival, and asks mostly have the same timeout. So only the first messages are looked at,
// unless the queue is half full.
void EntityRoute::drop_ended_asks() {
    const bool is_crowded = shared_.waiting.load() >= shared_.system->mailboxes().size() / 2;
    EnvelopeList ended;
    {
        const std::lock_guard lock(mutex_);
        EnvelopeList kept;
        while (!waiting_.empty() && (is_crowded || is_ended_ask(*waiting_.front()))) {
            if (is_ended_ask(*waiting_.front())) {
                ended.push_back(pop());
            } else {
                kept.push_back(waiting_.pop_front());
            }
        }
        if (is_crowded) {
            waiting_ = std::move(kept);
        }
    }
    while (Envelope *message = ended.pop_front()) {
        (void)refuse(message, Call::of(message->sender())->status(), "not sent: its ask has ended");
    }
}

// Actors that never run dry go on sending when the hosts have gone, which must not fail the close.
void EntityRoute::close() {
    EnvelopeList left;
    bool are_lost = false;
    {
        const std::lock_guard lock(mutex_);
        is_closed_ = true;
        are_lost = !waits_since_close_;
        while (Envelope *message = pop()) {
            left.push_back(message);
        }
    }
    set_way({});
    while (Envelope *message = left.pop_front()) {
        if (are_lost) {
            Drain::note_stranded(*shared_.system, *message, addressed_entity(*message));
        }
        (void)refuse(message, Code::STOPPED, "this node has closed before it had found a host");
    }
}

}  // namespace motet
