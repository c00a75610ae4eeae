// Events: publish and subscribe within one system, for events of the engine and of the program.
//
//     system.events().subscribe<OrderPlaced>(packer);
//     system.events().publish(OrderPlaced{"tea"});
#pragma once

#include <motet/error.hpp>
#include <motet/event_families.hpp>
#include <motet/message.hpp>
#include <motet/ref.hpp>
#include <motet/system.h>
#include <motet/text.hpp>
#include <motet/trace.hpp>

#include <cstdint>
#include <string>

namespace motet {

// The events of a system: System::events(). It can be copied, and is valid as long as its system.
class Events {
  public:
    explicit Events(motet_system_t *system) : system_(system) {}

    // Subscribes an actor of this system to events. event: the name of a message type; or a topic: "cluster",
    // "members", "remoting", "dead-letters" or "mailboxes".
    void subscribe(const Ref &subscriber, const std::string &event) const {
        detail::check(motet_system_subscribe(system_, subscriber.get(), detail::to_text(event)));
    }
    void unsubscribe(const Ref &subscriber, const std::string &event) const {
        detail::check(motet_system_unsubscribe(system_, subscriber.get(), detail::to_text(event)));
    }

    // Subscribes an actor of this system to events of one type: system.events().subscribe<OrderPlaced>(ref).
    template <Sendable Event> void subscribe(const Ref &subscriber) const {
        (void)detail::check_number(detail::type_of<Event>(system_), message_name<Event>::value);
        subscribe(subscriber, message_name<Event>::value);
        for (const char *former : detail::options_of<Event>.was) {
            subscribe(subscriber, former);
        }
    }
    template <Sendable Event> void unsubscribe(const Ref &subscriber) const {
        unsubscribe(subscriber, message_name<Event>::value);
        for (const char *former : detail::options_of<Event>.was) {
            unsubscribe(subscriber, former);
        }
    }

    // The same for all events of a family: system.events().subscribe<motet::cluster::AnyMemberEvent>(ref).
    template <EventFamily Family> void subscribe(const Ref &subscriber) const { subscribe(subscriber, Family::topic); }
    template <EventFamily Family> void unsubscribe(const Ref &subscriber) const {
        unsubscribe(subscriber, Family::topic);
    }

    // Sends an event to every actor of this system that subscribes to its type. Returns the number of actors that
    // accepted it.
    template <Sendable Event>
    std::int64_t publish(const Event &event, const Ref &sender = {}, const Trace &trace = {}) const {
        const motet_type_t type = detail::check_number(detail::type_of<Event>(system_), message_name<Event>::value);
        const detail::InTrace within(trace);
        return detail::encode_message(event, [&](Bytes bytes) {
            return detail::check_number(motet_system_publish(system_, sender.get(), type, bytes.data(), bytes.size()),
                                        message_name<Event>::value);
        });
    }

  private:
    motet_system_t *system_;
};

}  // namespace motet
