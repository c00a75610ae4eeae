// Replica keeps one copy of a replicated map equal to the others.
//
// Each node sends its new entries to all others until they have accepted them. If a node ends before that, the others
// find the differences by themselves. Each compares its copy with the others in turn, and takes newer entries.
//
// See docs/internals/replicated-map.md.
// Source of the comparison: A. Demers et al., "Epidemic Algorithms for Replicated Database Maintenance", 1987.
#pragma once

#include <deque>
#include <memory>
#include <set>

#include "core/base/clock.h"
#include "core/features/map/comparison.h"
#include "core/features/map/exchange.h"

namespace motet {

class Replica {
  public:
    // wall: the time since 1970, here and below. max_exchange: the largest size of a message. is_client: this node is
    // not a member. So the others do not keep removals for it while it is disconnected.
    Replica(uint64_t node, Nanos wall, size_t max_exchange = kMaxKey + kMaxValue, bool is_client = false)
        : self_(node), max_exchange_(max_exchange), is_client_(is_client), wall_(static_cast<uint64_t>(wall)),
          comparison_(node), answered_at_(wall_) {}

    uint64_t node() const { return self_; }
    const Entries &entries() const { return entries_; }
    uint64_t clock() const { return clock_; }  // the highest known time of an entry

    // Writes an entry, and assigns its version. Returns its time for all_peers_have().
    uint64_t put(Nanos wall, const std::string &key, Entry entry);

    // Returns whether all peers have the entries that were written here up to a time, or newer ones. An entry that was
    // replaced before counts only while it is awaited.
    bool all_peers_have(uint64_t time) const;
    void await(uint64_t time) { awaited_.insert(time); }
    void stop_awaiting(uint64_t time);

    // Sets the reachable nodes with a copy. A node that reports the end of its copy is removed from this list.
    void set_peers(std::set<uint64_t> peers);
    const std::set<uint64_t> &peers() const { return peers_; }

    // A node is no longer a member: removes its ephemeral entries.
    void node_removed(uint64_t node);

    // Called every second. all_there: no member is unreachable.
    void tick(Nanos wall, bool all_there);

    // Processes a message of a node; from: 0 if it is not a peer. answer is empty if there is none. Errors: MALFORMED.
    Status receive(uint64_t from, Bytes exchange, ByteVector &answer);

    // Keeps those entries of a message that are newer. Returns the key of the last one, if there is one. Errors:
    // MALFORMED, with an answer if their time is far ahead.
    Result<std::string> take_all(Bytes entries, ByteVector &answer);

    // Adds an entry to a message if there is space. There is always space for the first one.
    bool append(ByteVector &entries, std::string_view key, const Entry &entry) const;
    size_t max_exchange() const { return max_exchange_; }

    // No copies exist except those of the peers. So this copy is complete when it was compared with all of them.
    void peers_are_all() { comparison_.complete_if_all_compared(peers_); }

    // Returns whether this copy has all entries that the others had when it began. Until then it must not be read.
    bool complete() const { return comparison_.complete(); }

    // These return the messages to send, and the keys with changed values, since the last call.
    struct Sending {
        uint64_t to;
        std::shared_ptr<const ByteVector> exchange;
    };
    std::vector<Sending> take_sendings() { return std::exchange(sendings_, {}); }
    std::set<std::string> take_changed() { return std::exchange(changed_, {}); }

    // Returns the time up to which a node has confirmed the entries that were written here.
    uint64_t confirmed_by(uint64_t node) const { return progress_.contains(node) ? progress_.at(node).has : 0; }

    // Returns whether a comparison has shown that another copy has what this one got from other nodes.
    bool has_complete_peer() const;

    // Returns the keys of the entries that were written here, by their times. Some can have been replaced.
    const std::map<uint64_t, std::string> &own() const { return own_; }

  private:
    // The state of a peer.
    struct Progress {
        uint64_t has = 0;  // it has all entries that were written here up to this time
        int waits = 0;     // the remaining ticks for its answer; 0: none is expected
        bool is_complete = false;
    };

    // The last message with new entries. It is kept because it usually goes to many peers.
    struct LastPut {
        uint64_t first = 0;   // the time of its first entry
        uint64_t newest = 0;  // the time of the newest entry of this node then
        std::shared_ptr<const ByteVector> exchange;
    };

    void take(const std::string &key, Entry entry);
    void put_again();
    void begin_again();
    void forget_put(const Version &version);
    bool may_forget(uint64_t time) const;
    void forget_removed();
    void send_entries(uint64_t peer);
    void send_to_peers();
    void compare(uint64_t peer, const std::string &after);
    void compare_with_next();
    Status on_difference(uint64_t from, const Exchange &difference, ByteVector &answer);
    ByteVector difference(const Entries::Sums &sums, std::string_view after) const;

    const uint64_t self_;
    const size_t max_exchange_;
    const bool is_client_;
    uint64_t wall_;  // the last given time
    Entries entries_;
    uint64_t clock_ = 0;                            // the highest known time of an entry
    std::map<uint64_t, std::string> own_;           // the keys of entries that were written here, by their times
    std::set<uint64_t> awaited_;                    // those that are kept in own_ even if they are replaced
    std::multimap<uint64_t, std::string> removed_;  // the keys of entries without a value, by their times
    std::set<uint64_t> peers_;
    std::map<uint64_t, Progress> progress_;
    std::deque<uint64_t> gone_;  // recently removed nodes

    LastPut last_put_;
    Comparison comparison_;

    uint64_t answered_at_;  // the time of the last answer to a comparison
    bool stale_ = false;    // for a client: answered_at_ is too long ago
    int64_t remember_ = 0;  // ticks for which nothing is forgotten, because a node was unreachable
    std::vector<Sending> sendings_;
    std::set<std::string> changed_;
};

}  // namespace motet
