// Mesh is a few copies of a replicated map with CRDTs. A test delivers their messages and counts the ticks.
#pragma once

#include <gtest/gtest.h>

#include "core/features/map/crdts.h"
#include "core/features/map/parts.h"
#include "core/features/map/quorums.h"

namespace motet {

constexpr Nanos kMeshStart = 1'800'000'000 * kSecond;

// Returns all parts of a copy, as in a message.
inline ByteVector state_of(const Replica &replica) {
    ByteVector state;
    for (const auto &[name, entry] : replica.entries().parts(Part::at_and_below(""))) {
        append_entry(state, name, *entry);
    }
    return state;
}

inline void merge_into(Replica &replica, const ByteVector &state) {
    ByteVector answer;
    EXPECT_TRUE(replica.take_all(state, answer).ok());
}

class Mesh {
  public:
    struct Copy {
        Copy(uint64_t node, Nanos wall, size_t max_exchange)
            : replica(node, wall, max_exchange), crdts(replica, node) {}
        Replica replica;
        Crdts crdts;
        Quorums quorums{replica};
        Nanos skew = 0;  // of its clock
    };

    explicit Mesh(uint64_t count, size_t max_exchange = size_t{64} << 10) : max_exchange_(max_exchange) {
        for (uint64_t node = 1; node <= count; ++node) {
            add(node);
        }
        deliver();
    }

    Copy &operator[](uint64_t node) { return copies.at(node); }

    void add(uint64_t node) {
        copies.try_emplace(node, node, now, max_exchange_);
        cut(cut_off_);
    }

    void remove(uint64_t node) {
        copies.erase(node);
        cut(cut_off_);
    }

    // From now on, these nodes reach only each other.
    void cut(std::set<uint64_t> nodes) {
        cut_off_ = std::move(nodes);
        for (auto &[node, copy] : copies) {
            std::set<uint64_t> peers;
            for (const auto &[other, unused] : copies) {
                if (other != node && cut_off_.contains(other) == cut_off_.contains(node)) {
                    peers.insert(other);
                }
            }
            copy.replica.set_peers(peers);
        }
    }

    std::string apply(uint64_t node, const DataChange &change) {
        now += kMillisecond;
        return copies.at(node).crdts.apply(now + copies.at(node).skew, change);
    }

    std::string count(uint64_t node, std::string_view key, int64_t amount) {
        return apply(node,
                     {.kind = DataChange::Kind::add_to_counter, .key = key, .amount = static_cast<uint64_t>(amount)});
    }

    DataValues read(uint64_t node, std::string_view key = "") const {
        return DataValues::read(copies.at(node).replica.entries(), key);
    }

    // Also counts the removed ones.
    size_t parts(uint64_t node) const { return copies.at(node).replica.entries().parts(Part::at_and_below("")).size(); }

    // Delivers the messages of the replicas until there are none.
    void deliver() {
        pump([](Copy &copy) -> Replica & { return copy.replica; });
        for (auto &[node, copy] : copies) {
            copy.replica.peers_are_all();
        }
    }

    void deliver_quorums() {
        pump([](Copy &copy) -> Quorums & { return copy.quorums; });
    }

    void tick() {
        now += kSecond;
        for (auto &[node, copy] : copies) {
            const bool is_first = copy.replica.peers().empty() || node < *copy.replica.peers().begin();
            copy.replica.tick(now + copy.skew, cut_off_.empty());
            copy.crdts.tick(now + copy.skew, is_first || all_compact, cut_off_.empty());
        }
        deliver();
    }

    std::map<uint64_t, Copy> copies;
    Nanos now = kMeshStart;
    bool all_compact = false;
    uint64_t loss = 0;  // percent of the messages
    size_t bytes = 0;   // of all messages
    size_t largest = 0;

  private:
    template <class Protocol> void pump(const Protocol &protocol) {
        for (bool busy = true; std::exchange(busy, false);) {
            for (auto &[node, copy] : copies) {
                for (const Replica::Sending &sending : protocol(copy).take_sendings()) {
                    busy = true;
                    uint64_t from = node;
                    uint64_t to = sending.to;
                    for (ByteVector message = *sending.exchange; arrives(from, to, message); std::swap(from, to)) {
                        ByteVector answer;
                        EXPECT_TRUE(protocol(copies.at(to)).receive(from, message, answer).ok());
                        message = std::move(answer);
                    }
                }
            }
        }
    }

    bool arrives(uint64_t from, uint64_t to, const ByteVector &message) {
        bytes += message.size();
        largest = std::max(largest, message.size());
        return !message.empty() && copies.contains(to) && cut_off_.contains(from) == cut_off_.contains(to) &&
               random_.below(100) >= loss;
    }

    const size_t max_exchange_;
    std::set<uint64_t> cut_off_;
    Random random_{1};
};

}  // namespace motet
