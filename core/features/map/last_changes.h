// LastChanges are the entries of an ended copy that other copies may not have. It sends them until they are confirmed.
//
// These are the entries that were written there. If no other copy is known to be complete, they are all its entries.
//
// Pure: it returns what to send.
#pragma once

#include "core/features/map/replica.h"

namespace motet {

class LastChanges {
  public:
    static constexpr int kSilentTicks = 3;     // for a silent peer, if another one has all entries
    static constexpr int kMaxSilentTicks = 8;  // if none has

    struct Others {
        std::set<uint64_t> reachable;    // nodes with a copy
        std::set<uint64_t> unreachable;  // nodes that can have one
        bool has_unknown = false;        // further copies can exist
    };

    // is_client: the copy may be outdated, so it sends only what no member has confirmed.
    LastChanges(const Replica &replica, uint64_t self, bool is_client, const Others &others);

    // Processes a message of a peer.
    void receive(uint64_t from, Bytes exchange);

    // The copy of a peer has ended; or nothing reaches the peer, although its copy may exist.
    void ended(uint64_t peer) { peers_.erase(peer); }
    void give_up(uint64_t peer) { peers_.at(peer).silent_ticks = kMaxSilentTicks; }

    // Called every second.
    void tick();

    std::vector<Replica::Sending> take_sendings();
    bool is_done() const;

    // Returns the number of entries that no remaining copy has confirmed. 0 if no copy remains: the map then ends.
    size_t unconfirmed() const;

  private:
    struct Item {
        uint64_t time;  // at which it was written here; UINT64_MAX for an entry of another node
        ByteVector bytes;
        bool is_ephemeral;
    };
    struct Peer {
        size_t has = 0;  // the number of items
        bool is_due = true;
        int silent_ticks = 0;
    };

    void add(uint64_t time, std::string_view key, const Entry &entry);

    const size_t max_bytes_;  // of the entries in one message
    const bool has_unknown_;
    std::vector<Item> items_;
    std::map<uint64_t, Peer> peers_;
};

}  // namespace motet
