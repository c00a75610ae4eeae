// Router: an actor that distributes its messages over other actors, its routees. See motet/router.h and
// docs/routers.md.
//
//     motet::Props props = motet::pool(motet::actor<Worker>(), motet::routing::RoundRobin{}, 5);
//     motet::Ref workers = system.spawn(props, "workers");
//     workers.tell(Job{1});                                        // to one of the 5 workers
//     workers.tell(motet::router::Broadcast(motet::PoisonPill{})); // to all of them
//
// A pool creates its routees. A group sends to existing actors, on any node.
#pragma once

#include <motet/message.hpp>
#include <motet/property_text.hpp>
#include <motet/props.hpp>
#include <motet/router.h>
#include <motet/routing.hpp>
#include <motet/signals.hpp>

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

namespace motet {

namespace detail {
template <class Logic> Props pool(Props routee, const Logic &logic) {
    if (*routee.kind_ != '\0') {
        throw Error(Code::bad_value,
                    "the routee of a pool must be a plain actor, but these props have the property \"" +
                        std::string(routee.kind_) +
                        "\"; for more routees, raise the size of one pool; to run a pool as a singleton or in "
                        "partitions, put the pool inside");
    }
    routee.set("router", std::string(Logic::name) + "-pool");
    logic.describe(routee);
    return routee;
}
}  // namespace detail

// Creates props for a pool with a fixed number of routees: motet::pool(motet::actor<Worker>(),
// motet::routing::RoundRobin{}, 5). The pool creates the routees and supervises them.
template <class Logic> Props pool(Props routee, const Logic &logic, int instances) {
    return detail::pool(std::move(routee), logic).set("router.instances", std::to_string(instances));
}

// Creates props for a pool with a resizer: motet::pool(motet::actor<Worker>(), motet::routing::Balancing{},
// motet::routing::Pressure{.upper_bound = 20}).
template <class Logic, class Resizer>
    requires requires { Resizer::resizer; }
Props pool(Props routee, const Logic &logic, const Resizer &resizer) {
    Props props = detail::pool(std::move(routee), logic).set("router.resizer", Resizer::resizer);
    resizer.describe(props);
    return props;
}

// Creates props for a group: motet::group(motet::routing::Random{}, {"/user/a", "motet.tcp://Other@host:2551/user/b"}).
template <class Logic> Props group(const Logic &logic, const std::vector<std::string> &paths) {
    Props props = Props::none();
    props.set("router", std::string(Logic::name) + "-group").set("router.paths", detail::property_text(paths));
    logic.describe(props);
    return props;
}

namespace router {

// Contains a message for all routees of a router, whatever its logic: motet::router::Broadcast(motet::PoisonPill{}).
struct Broadcast {
    Broadcast() = default;
    template <Sendable T> explicit Broadcast(const T &message) : type(message_name<T>::value) {
        detail::encode_message(message, [this](Bytes bytes) {
            payload.assign(bytes.begin(), bytes.end());
            return 0;
        });
    }

    std::string type;
    std::vector<std::uint8_t> payload;
    MOTET_FIELDS(type, payload)
};

// Contains a message and its key, by which the router chooses the routee. The key is a string or an integer.
template <class Key> struct ConsistentHashableEnvelope {
    ConsistentHashableEnvelope() = default;
    template <Sendable T> ConsistentHashableEnvelope(Key of, const T &message) : key(std::move(of)) {
        Broadcast wrapped(message);
        type = std::move(wrapped.type);
        payload = std::move(wrapped.payload);
    }

    Key key{};
    std::string type;
    std::vector<std::uint8_t> payload;
    MOTET_FIELDS(key, type, payload)
};
template <class T> ConsistentHashableEnvelope(const char *, const T &) -> ConsistentHashableEnvelope<std::string>;
template <class Key, class T> ConsistentHashableEnvelope(Key, const T &) -> ConsistentHashableEnvelope<Key>;

}  // namespace router

template <class Key> struct message_name<router::ConsistentHashableEnvelope<Key>> {
    static constexpr const char *value = "motet.ConsistentHashableEnvelope";
};
template <class Key> struct message_type<router::ConsistentHashableEnvelope<Key>> {
    static constexpr motet_type_t value = MOTET_TYPE_CONSISTENT_HASHABLE_ENVELOPE;
};

namespace partition {

// Contains a message for an actor inside a partition: the one with this path below the actor of the key.
template <class Key> struct ChildEnvelope : router::ConsistentHashableEnvelope<Key> {
    ChildEnvelope() = default;
    template <Sendable T>
    ChildEnvelope(Key of, std::string below, const T &message)
        : router::ConsistentHashableEnvelope<Key>(std::move(of), message), path(std::move(below)) {}

    using router::ConsistentHashableEnvelope<Key>::key;
    using router::ConsistentHashableEnvelope<Key>::type;
    using router::ConsistentHashableEnvelope<Key>::payload;
    std::string path;
    MOTET_FIELDS(key, path, type, payload)
};
template <class T> ChildEnvelope(const char *, std::string, const T &) -> ChildEnvelope<std::string>;
template <class Key, class T> ChildEnvelope(Key, std::string, const T &) -> ChildEnvelope<Key>;

}  // namespace partition

template <class Key> struct message_name<partition::ChildEnvelope<Key>> {
    static constexpr const char *value = "motet.ChildEnvelope";
};
template <class Key> struct message_type<partition::ChildEnvelope<Key>> {
    static constexpr motet_type_t value = MOTET_TYPE_CHILD_ENVELOPE;
};

}  // namespace motet

MOTET_DETAIL_MESSAGE(motet::router::Broadcast, "motet.Broadcast", MOTET_TYPE_BROADCAST);
