// Subscribers receive the entries of a replicated map and their changes, as fast as they accept them. If a key changes
// several times meanwhile, they get only the last value.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/features/map/entries.h"
#include "core/local/message/actor_ref.h"

namespace motet {

class Subscribers {
  public:
    static constexpr size_t kMaxSubscriptions = 10'000;  // of this node, and of all others together
    static constexpr size_t kFewSubscriptions = 8;       // that each other node can have, however many there are

    // self: the sender of the messages to subscribers.
    explicit Subscribers(const ActorRef &self) : self_(self) {}

    // Subscribes an actor to the entries whose keys begin with a prefix. It first receives the present entries, also if
    // it was subscribed before. Errors: INVALID (the prefix is longer than a key), QUEUE_FULL.
    Status add(const Ref &subscriber, const std::string &prefix, const Entries &entries);
    // Subscribes an actor to the counters, sets, flags and registers at a key and below it, in the same way. While
    // these are too large for a message, it gets one Failure instead. Errors: QUEUE_FULL.
    Status add_to_data(const Ref &subscriber, const std::string &key);
    void remove(const ActorRef &subscriber);

    // The notification of a change continues the trace of its writer.
    void changed(const std::set<std::string> &keys, const Entries &entries);

    // Sends the changes. A subscriber with a full mailbox receives the rest after the next try_again().
    void send_changes(const Entries &entries);
    void try_again();

  private:
    struct Subscriber {
        Ref ref;
        std::string remote;  // the address of its node; empty: this one
        std::string prefix;
        bool wants_data = false;                 // if so, the prefix is that of parts
        std::string data_key = {};               // the key that it has asked for
        std::optional<uint64_t> last_sent = {};  // the hash of the last message
        std::map<std::string, TraceContext> changed_keys = {};
        bool full = false;
    };

    Result<Subscriber *> find_or_add(const Ref &subscriber, const std::string &prefix, bool wants_data);
    Status check_space(const std::string &remote) const;
    Code send_data(Subscriber &subscriber, const Entries &entries, const TraceContext &trace);

    const ActorRef &self_;
    std::vector<Subscriber> all_;
};

}  // namespace motet
