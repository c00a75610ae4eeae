// Comparison is the progress of one copy of a map in comparing itself with its peers, one after the other. A copy is
// complete when it has taken all entries from a complete copy, or from all copies that exist.
#pragma once

#include <cstdint>
#include <set>
#include <string>

namespace motet {

constexpr int kMaxWaits = 2;  // ticks for the answer of a peer

class Comparison {
  public:
    using Peers = std::set<uint64_t>;

    explicit Comparison(uint64_t self) : peer_(self) {}

    // Returns the peer that is compared next. REQUIRES: there is one.
    uint64_t next_peer(const Peers &peers) const;

    // This node asks a peer for its entries after a key; "": from the beginning. Returns the number of the question.
    uint64_t ask(uint64_t peer, const std::string &after);
    // Returns whether an answer belongs to the open question, and the key of that question.
    bool awaits(uint64_t peer, uint64_t question) const { return running_ && peer == peer_ && question == question_; }
    const std::string &after() const { return after_; }

    // A part of the answers comes from a copy that is incomplete itself.
    void peer_is_incomplete() { peer_is_incomplete_ = true; }
    // The peer has no further entries.
    void finish();
    // Gives up the open question if its receiver is not one of these.
    void keep_only(const Peers &peers) { running_ = running_ && peers.contains(peer_); }

    // Returns whether the next peer must be asked at once, because this copy is incomplete.
    bool is_urgent(const Peers &peers) const { return !complete_ && !running_ && !covers(peers); }
    // Counts a tick. Returns whether it is time for the next peer.
    bool tick() { return !running_ || ++waits_ > kMaxWaits; }

    bool complete() const { return complete_; }
    // No copies exist except those of the peers.
    void complete_if_all_compared(const Peers &peers) { complete_ |= covers(peers); }
    // This copy has dropped its entries.
    void restart();

  private:
    bool covers(const Peers &peers) const;

    uint64_t peer_;  // of the present comparison, or the last one
    bool running_ = false;
    uint64_t question_ = 0;
    std::string after_;
    bool peer_is_incomplete_ = false;
    int waits_ = 0;
    Peers compared_;
    bool complete_ = false;
};

}  // namespace motet
