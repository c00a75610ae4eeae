#include "core/features/topic/audience.h"

#include "core/features/topic/topic_path.h"
#include "core/local/actor/cell.h"
#include "core/local/actor/system.h"

namespace motet {

// A subscriber is still listed for a moment after its end.
static bool has_stopped(const Ref &subscriber) {
    const Cell *actor = Cell::from(subscriber.get());
    return actor && actor->stopped();
}

Audience::Audience(System &system, const std::string &topic, const Subscriptions &own, const Directory::Peers &peers)
    : hop_(make_counted<Hop>(system.address().text() + topic)), is_service_(is_service(topic)) {
    for (const auto &[actor, group] : own.of(topic)) {
        if (Result<Ref> found = system.resolve(actor); found.ok() && Cell::from(found.value().get())) {
            add(std::move(found.value()), group);
        }
    }
    for (const auto &[address, peer] : peers) {
        bool needs_copy = false;
        for (const auto &[actor, group] : peer.subscriptions.of(topic)) {
            if (group.empty() && !is_service_) {
                needs_copy = true;
            } else if (Result<Ref> found = system.resolve(address.text() + actor); found.ok()) {
                add(std::move(found.value()), group);
            }
        }
        if (!needs_copy) {
            continue;
        }
        if (Result<Ref> there = system.resolve(address.text() + TopicPath{topic, TopicPath::Option::local}.text());
            there.ok()) {
            nodes_.push_back(std::move(there.value()));
        }
    }
    for (auto &[name, group] : groups_) {  // so that not all nodes begin with the same subscriber after each change
        group.turn = system.secret_number() % group.subscribers.size();
    }
}

void Audience::add(Ref subscriber, const std::string &group) {
    (group.empty() && !is_service_ ? here_ : groups_[group].subscribers).push_back(std::move(subscriber));
}

// A crashed node is still a member for some seconds. Its subscribers get a message only if there is no other.
ActorRef *Audience::Group::next() const {
    const uint64_t first = turn.fetch_add(1, std::memory_order_relaxed);
    ActorRef *last_resort = nullptr;
    for (size_t step = 0; step < subscribers.size(); ++step) {
        const Ref &subscriber = subscribers[(first + step) % subscribers.size()];
        if (subscriber->is_cut_off()) {
            last_resort = subscriber.get();
        } else if (!has_stopped(subscriber)) {
            return subscriber.get();
        }
    }
    return last_resort;
}

std::optional<Code> Audience::publish_here(const Envelope &message) const {
    std::optional<Code> result;
    for (const Ref &subscriber : here_) {
        if (!has_stopped(subscriber)) {
            send(message, *subscriber, result);
        }
    }
    return result;
}

std::optional<Code> Audience::publish(const Envelope &message) const {
    std::optional<Code> result = publish_here(message);
    for (const Ref &node : nodes_) {
        send(message, *node, result);
    }
    for (const auto &[name, group] : groups_) {
        if (ActorRef *subscriber = group.next()) {
            send(message, *subscriber, result);
        }
    }
    return result;
}

void Audience::send(const Envelope &message, ActorRef &receiver, std::optional<Code> &result) const {
    Code code = Code::NO_MEMORY;
    if (Envelope *copy = message.copy()) {
        copy->pass(hop_);
        code = receiver.deliver(copy);
    }
    result = result == Code::OK ? Code::OK : code;
}

}  // namespace motet
