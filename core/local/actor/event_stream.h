// EventStream sends events to the actors of this node that have subscribed to their types. Both the engine and
// programs publish events.
// Knows: types, subscribers. Must never know: what an event means.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <mutex>
#include <set>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "core/base/lock_check.h"
#include "core/local/message/actor_ref.h"
#include "core/local/message/type_table.h"

namespace motet {

class EventStream {
  public:
    // Returns the events with a name: that of a topic in kTopics, of an event of the engine, or of a known type of the
    // program. Errors: INVALID.
    static Result<std::vector<TypeRange>> named(const TypeTable &types, std::string_view name);

    // A second subscription to the same type has no effect.
    void subscribe(TypeRange events, const ActorRef &subscriber);
    void unsubscribe(TypeRange events, const ActorRef &subscriber);

    // Ends all subscriptions of an actor that has stopped. Takes no lock if there is no subscription.
    void forget(const ActorRef &subscriber);

    bool has_subscribers(TypeId type) const;

    // Sends an event to all subscribers. Returns how many have accepted it, or NO_MEMORY.
    int64_t publish(TypeId type, Bytes payload, const ActorRef *sender = nullptr,
                    const TraceContext &trace = {}) MOTET_OUTWARD;

    // Sets a function that receives each new subscriber to an event. It sends the subscriber the state that the events
    // change, and then calls admit().
    using SubscribeHook = std::function<void(const Ref &subscriber, TypeRange events)>;
    void set_subscribe_hook(TypeId type, SubscribeHook hook);
    void admit(TypeRange events, const ActorRef &subscriber);

  private:
    mutable std::mutex mutex_;
    std::map<TypeId, std::vector<Ref>> subscribers_ MOTET_GUARDED_BY(mutex_);
    std::unordered_map<const ActorRef *, std::set<TypeId>>
        subscribed_ MOTET_GUARDED_BY(mutex_);  // the same, by subscriber
    std::map<TypeId, SubscribeHook> subscribe_hooks_ MOTET_GUARDED_BY(mutex_);
    std::atomic<size_t> count_{0};  // of subscriptions; written under mutex_
};

}  // namespace motet
