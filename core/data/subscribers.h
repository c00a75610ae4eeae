// Subscribers receive the entries of a replicated map and their changes, as fast as they accept them. If a key changes
// several times meanwhile, they get only the last value.
// Knows: the subscriptions. Must never know: the source of entries.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "core/data/entries.h"
#include "core/message/actor_ref.h"

namespace motet {

class Subscribers {
  public:
    // self: the sender of the messages to subscribers.
    explicit Subscribers(const ActorRef &self) : self_(self) {}

    // Subscribes an actor to the entries whose keys begin with a prefix. It first receives the present entries, also if
    // it was subscribed before.
    void add(const Ref &subscriber, const std::string &prefix, const Entries &entries);
    void remove(const ActorRef &subscriber);

    void changed(const std::set<std::string> &keys);

    // Sends the changes. A subscriber with a full mailbox receives the rest after the next try_again().
    void send_changes(const Entries &entries);
    void try_again();

  private:
    struct Subscriber {
        Ref ref;
        std::string prefix;
        std::set<std::string> changed_keys;  // changed keys
        bool full = false;
    };

    const ActorRef &self_;
    std::vector<Subscriber> all_;
};

}  // namespace motet
