// Topics and services: publish and subscribe in a cluster, and actors that are found by a name. docs/topics.md has the
// guarantees and limits, and motet/handle.hpp what all handles share.
//
//     motet::topic::Topic orders = system.topic("orders");
//     orders.subscribe(packer, "packers").get();
//     orders.publish(Order{"tea"});
#pragma once

#include <motet/handle.hpp>
#include <motet/signals.hpp>
#include <motet/system.hpp>
#include <motet/topic.h>

#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace motet::topic {

// What topics and services share.
template <class Self> class Listed : public Handle<Self> {
  public:
    // The topic or the service that a reference refers to, such as one of another node.
    Listed(SystemView system, Ref receiver) : Handle<Self>({system, std::move(receiver)}) {}

    // Returns its actors on all reachable nodes, in the order of their paths.
    [[nodiscard]] Future<std::vector<Ref>> actors() const {
        return this->requests_.template ask<Listing>(GetListing{}).read_with(+[](const Message &reply) {
            return reply.as<Listing>().actors;
        });
    }

    // Calls a function with its actors now, and after each change.
    Subscription changes(OnChange<std::vector<Ref>> on_change) const {
        return motet::detail::ChangeReader<Listing, std::vector<Ref>>::spawn(
            this->requests_.system,
            {this->ref().path(),
             [source = this->ref()](Context &context) { return source.tell(WatchListing{context.self()}); },
             [](const Listing &listing) { return listing.actors; }, std::move(on_change)});
    }
};

// Sends each message to its subscribers on all nodes: SystemView::topic().
class Topic : public Listed<Topic> {
  public:
    using Listed::Listed;

    // Sends a message to each subscriber without a group, and to one of each group. Does not wait. The result is that
    // of Ref::tell().
    template <Sendable T> Code publish(const T &message) const { return ref().tell(message, requests_.trace); }

    // Subscribes an actor of this node until it stops. Completes when all reachable members have stored that. group: up
    // to 255 bytes. The subscribers of one group share the messages. A second call replaces the group.
    template <class = void>
    [[nodiscard]] Future<Subscribed> subscribe(const Ref &subscriber, std::optional<std::string> group = {}) const {
        return requests_.ask<Subscribed>(Subscribe{subscriber, std::move(group)});
    }

    // Ends a subscription. Completes when all reachable members have removed it.
    template <class = void> [[nodiscard]] Future<Unsubscribed> unsubscribe(const Ref &subscriber) const {
        return requests_.ask<Unsubscribed>(Unsubscribe{subscriber});
    }
};

// Sends each message to one of its actors: SystemView::service(). Tell or ask its ref(). An ask goes to the actor with
// the fewest open ones, and a tell to each in turn. Without actors, a message is a dead letter with the cause
// Code::stopped.
class Service : public Listed<Service> {
  public:
    using Listed::Listed;

    // Adds an actor of this node until it stops. Completes when all reachable members have stored that.
    template <class = void> [[nodiscard]] Future<Subscribed> add(const Ref &provider) const {
        return requests_.ask<Subscribed>(Subscribe{provider, {}});
    }

    // Removes an actor. Completes when all reachable members have removed it.
    template <class = void> [[nodiscard]] Future<Unsubscribed> remove(const Ref &provider) const {
        return requests_.ask<Unsubscribed>(Unsubscribe{provider});
    }
};

}  // namespace motet::topic

namespace motet {

namespace detail {
inline Ref find_topic(motet_system_t *system, const std::string &name, bool required) {
    motet_ref_t *found = nullptr;
    check(motet_system_topic(system, to_text(name), required ? 1 : 0, &found));
    return Ref(found);
}
}  // namespace detail

inline topic::Topic SystemView::topic(const std::string &name) const {
    return {*this, detail::find_topic(get(), name, false)};
}

inline topic::Topic SystemView::required_topic(const std::string &name) const {
    return {*this, detail::find_topic(get(), name, true)};
}

inline topic::Service SystemView::service(const std::string &name) const {
    motet_ref_t *found = nullptr;
    detail::check(motet_system_service(get(), detail::to_text(name), &found));
    return {*this, Ref(found)};
}

}  // namespace motet
