// Directory holds the subscriptions of this node, and a copy of those of each peer. It keeps the copies up to date.
//
// Each node sends its own changes to its peers, which acknowledge them. A peer that stays behind gets all subscriptions
// again. So members exchange nothing while nothing changes. The peers of a node that uses topics are all members. The
// peers of other nodes are those that have contacted them. Clients of the cluster send heartbeats, because the
// membership does not report their end. The subscriptions of an unreachable member stay until it is removed.
//
// Pure: it returns what to send.
// Knows: addresses, versions. Must never know: actors, messages of programs.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "core/base/clock.h"
#include "core/features/topic/subscriptions.h"
#include "core/features/topic/topic_protocol.h"
#include "core/local/message/address.h"

namespace motet {

class Directory {
  public:
    static constexpr Nanos kTick = 500 * kMillisecond;

    using Members = std::map<Address, uint64_t>;  // with their uids

    struct Peer {
        uint64_t uid = 0;
        std::string node = {};  // its address
        bool is_client = false;
        bool is_reachable = true;
        Subscriptions subscriptions = {};
        uint64_t received = 0;      // the version of these; 0: none has arrived
        uint64_t sent = 0;          // the last own version that was sent to it; 0: it gets all subscriptions
        uint64_t acknowledged = 0;  // the own version that it has
        uint64_t expected = 0;      // the own version that it must have at the next tick
        bool wants_reply = false;
        int silent_ticks = 0;
    };

    using Peers = std::map<Address, Peer>;

    struct Sending {
        Address to;
        TopicUpdate update;
    };

    // A subscription of any node has begun, changed or ended, or the reachability of its node has changed.
    struct Change {
        std::string topic;
        std::string node;  // its address; empty: this node
        std::string actor;
        std::optional<std::string> before;  // its group; none: it was not subscribed
        std::optional<std::string> after;
        bool is_reachable = true;
    };

    // max_size: of the own subscriptions, in bytes.
    Directory(uint64_t uid, bool is_client, size_t max_size) : uid_(uid), is_client_(is_client), max_size_(max_size) {}

    // Sets the other members. A joining one becomes a peer when it sends its subscriptions: it knows first that it is
    // up.
    void set_members(Members reachable, Members unreachable = {}, Members joining = {});

    // Notes that this node uses topics, so it needs the subscriptions of all members.
    void activate();

    // Changes a subscription of this node. Returns false if there is no space for it.
    bool change(SubscriptionChange change);

    void receive(const Address &from, const TopicUpdate &update);

    // Call tick() every kTick while needs_ticks().
    void tick();
    bool needs_ticks() const;

    std::vector<Sending> take_sendings();
    std::vector<Change> take_changes() { return std::exchange(changes_, {}); }

    // Returns whether it has the subscriptions of the members, or has waited long enough for the first ones.
    bool is_ready() const { return is_active_ && waiting_ticks_ == 0 && !(is_client_ && members_.empty()); }

    // Returns the members whose subscriptions this node has waited for, and still lacks.
    const std::set<Address> &unknown() const { return unknown_; }

    uint64_t version() const { return version_; }
    uint64_t version_of_all_members() const;  // the lowest own version that a reachable one has
    size_t max_size() const { return max_size_; }
    const Subscriptions &own() const { return own_; }
    const Peers &peers() const { return peers_; }

  private:
    void meet_members(bool waits);
    void stop_waiting_if_complete();
    Peer *admit(const Address &from, const TopicUpdate &update);
    void store(Peer &peer, const TopicUpdate &update);
    void apply(Peer &peer, const SubscriptionChange &change);
    void replace(Peer &peer, const std::vector<SubscriptionChange> &all);
    void set_reachable(Peer &peer, bool is_reachable);
    std::optional<uint64_t> member_at(const Address &address) const;
    TopicUpdate update_for(const Peer &peer) const;

    const uint64_t uid_;
    const bool is_client_;
    const size_t max_size_;
    bool is_active_ = false;
    int waiting_ticks_ = 0;  // until it is ready without all members
    int heartbeat_ticks_ = 0;
    bool heartbeat_due_ = false;
    Members members_;  // up and reachable
    Members unreachable_;
    Members joining_;
    std::set<Address> unknown_;
    Peers peers_;
    Subscriptions own_;
    uint64_t version_ = 1;
    std::vector<SubscriptionChange> unsent_;  // the last own changes
    std::vector<Sending> to_strangers_;
    std::vector<Change> changes_;
};

}  // namespace motet
