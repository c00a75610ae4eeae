#include "core/local/actor/event_stream.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "core/local/actor/cell.h"

namespace motet {

// An actor of the engine that misses an event does not look again. So messages of users must not crowd it out.
static bool must_get_event(const Cell &subscriber, TypeId type) {
    return type < types::first_user && type != types::dead_letter &&
           (subscriber.is_proxy() || subscriber.routing() || subscriber.tree().is_system_actor());
}

// "a, b and c"
static std::string topic_names() {
    std::string names;
    std::string_view previous;
    for (const Topic &topic : kTopics) {
        if (std::exchange(previous, topic.name) != topic.name) {
            const bool is_last = topic.name == std::rbegin(kTopics)->name;
            names += (names.empty() ? "" : is_last ? " and " : ", ") + std::string(topic.name);
        }
    }
    return names;
}

Result<std::vector<TypeRange>> EventStream::named(const TypeTable &types, std::string_view name) {
    const std::optional<TypeId> type = types.find(name);
    bool is_one_event = type && *type >= types::first_user && !is_engines(name);
    std::vector<TypeRange> ranges;
    for (const auto &[topic, events] : kTopics) {
        is_one_event = is_one_event || (type && events.contains(*type));
        if (topic == name) {
            ranges.push_back(events);
        }
    }
    if (is_one_event) {  // a program can have a type with the name of a topic, such as members
        ranges.push_back({*type, *type});
    }
    if (!ranges.empty()) {
        return ranges;
    }
    return Status(Code::INVALID,
                  "event \"" + std::string(name.substr(0, TypeTable::kMaxNameSize)) + "\": there are the topics " +
                      topic_names() +
                      ", the types of their messages, and types of the program's own once the system knows them");
}

void EventStream::subscribe(TypeRange events, const ActorRef &subscriber) {
    SubscribeHook hook;
    {
        std::lock_guard lock(mutex_);
        auto found = subscribe_hooks_.lower_bound(events.first);
        if (found != subscribe_hooks_.end() && found->first <= events.last) {
            hook = found->second;
        }
    }
    if (hook) {
        hook(hold(&subscriber), events);
    } else {
        admit(events, subscriber);
    }
}

void EventStream::admit(TypeRange events, const ActorRef &subscriber) {
    {
        std::lock_guard lock(mutex_);
        std::set<TypeId> &subscribed = subscribed_[&subscriber];
        for (TypeId type = events.first; type <= events.last; ++type) {
            if (subscribed.insert(type).second) {
                subscribers_[type].push_back(hold(&subscriber));
                ++count_;
            }
        }
    }
    const auto *cell = dynamic_cast<const Cell *>(&subscriber);
    if (cell && cell->stopped()) {
        forget(subscriber);  // its own call of forget() can have come before this one
    }
}

void EventStream::unsubscribe(TypeRange events, const ActorRef &subscriber) {
    std::vector<Ref> ended;  // destroyed after the lock is released
    std::lock_guard lock(mutex_);
    auto found = subscribed_.find(&subscriber);
    if (found == subscribed_.end()) {
        return;
    }
    for (TypeId type :
         std::vector<TypeId>(found->second.lower_bound(events.first), found->second.upper_bound(events.last))) {
        std::vector<Ref> &list = subscribers_[type];
        auto at = std::find_if(list.begin(), list.end(), [&](const Ref &known) { return known.get() == &subscriber; });
        ended.push_back(std::move(*at));
        list.erase(at);
        if (list.empty()) {
            subscribers_.erase(type);
        }
        found->second.erase(type);
        --count_;
    }
    if (found->second.empty()) {
        subscribed_.erase(found);
    }
}

void EventStream::forget(const ActorRef &subscriber) {
    if (count_.load(std::memory_order_seq_cst) > 0) {
        unsubscribe({0, std::numeric_limits<TypeId>::max()}, subscriber);
    }
}

bool EventStream::has_subscribers(TypeId type) const {
    if (count_.load(std::memory_order_relaxed) == 0) {
        return false;
    }
    std::lock_guard lock(mutex_);
    return subscribers_.contains(type);
}

int64_t EventStream::publish(TypeId type, Bytes payload, const ActorRef *sender, const TraceContext &trace) {
    std::vector<Ref> subscribers;
    if (count_.load(std::memory_order_relaxed) > 0) {
        std::lock_guard lock(mutex_);
        if (auto found = subscribers_.find(type); found != subscribers_.end()) {
            subscribers = found->second;
        }
    }
    if (subscribers.empty()) {
        return 0;
    }
    Message *message = Message::make(type, payload);
    if (!message) {
        return static_cast<int64_t>(Code::NO_MEMORY);
    }
    int64_t taken = 0;
    for (const Ref &subscriber : subscribers) {
        Envelope *envelope = Envelope::share(*message, sender, trace);
        if (Cell *cell = Cell::from(subscriber.get()); envelope && cell && must_get_event(*cell, type)) {
            cell->deliver_unbounded(envelope);
            ++taken;
        } else if (envelope) {
            taken += subscriber->deliver(envelope) == Code::OK ? 1 : 0;
        }
    }
    message->release();
    return taken;
}

void EventStream::set_subscribe_hook(TypeId type, SubscribeHook hook) {
    std::lock_guard lock(mutex_);
    if (hook) {
        subscribe_hooks_[type] = std::move(hook);
    } else {
        subscribe_hooks_.erase(type);
    }
}

}  // namespace motet
