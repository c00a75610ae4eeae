// Replicas of a replicated map that exchange their entries, one message at a time, with a manual clock.
#include "core/features/map/replica.h"

#include <gtest/gtest.h>

#include <algorithm>

namespace motet {
namespace {

Entry word(std::string_view text, bool ephemeral = false) {
    return {.type = "test.Word", .payload = {text.begin(), text.end()}, .ephemeral = ephemeral, .version = {}};
}

// Several nodes that can reach each other until a test cuts them off.
class Copies {
  public:
    explicit Copies(uint64_t count) {
        for (uint64_t node = 1; node <= count; ++node) {
            nodes.emplace(node, Replica(node, now));
        }
        connect();
    }

    // Adds a node that is not a member: it knows the others, but they do not know it.
    void add_client(uint64_t node) {
        nodes.emplace(node, Replica(node, now, kMaxKey + kMaxValue, true));
        clients.insert(node);
        connect();
    }

    // Makes all existing nodes peers.
    void connect() {
        for (auto &[node, replica] : nodes) {
            std::set<uint64_t> peers;
            for (const auto &[other, unused] : nodes) {
                const bool reached = clients.contains(node) || !(cut_off.contains(other) || cut_off.contains(node));
                if (other != node && !clients.contains(other) && reached) {
                    peers.insert(other);
                }
            }
            replica.set_peers(peers);
        }
    }

    // Delivers messages until no node has any left to send. Then all nodes know all entries.
    void deliver() {
        for (bool busy = true; busy;) {
            busy = false;
            for (auto &[node, replica] : nodes) {
                for (const Replica::Sending &sending : replica.take_sendings()) {
                    busy = true;
                    ++exchanges;
                    tell(node, sending.to, *sending.exchange);
                }
            }
        }
        for (auto &[node, replica] : nodes) {
            replica.peers_are_all();
        }
    }

    // Delivers a message from one node to another, and the replies.
    void tell(uint64_t from, uint64_t to, const ByteVector &exchange) {
        if (exchange.empty() || cut_off.contains(from) || cut_off.contains(to) || !nodes.contains(to)) {
            return;
        }
        largest = std::max(largest, exchange.size());
        ByteVector answer;
        refused += nodes.at(to).receive(clients.contains(from) ? 0 : from, exchange, answer).ok() ? 0 : 1;
        tell(to, from, answer);
    }

    void tick(int times = 1) {
        for (; times > 0; --times) {
            now += kSecond;
            for (auto &[node, replica] : nodes) {
                replica.tick(now, cut_off.empty());
                deliver();
            }
        }
    }

    uint64_t put(uint64_t node, const std::string &key, std::string_view text) {
        return nodes.at(node).put(now, key, text.empty() ? Entry() : word(text));
    }

    std::string get(uint64_t node, const std::string &key) const {
        const Entry *entry = nodes.at(node).entries().find(key);
        return entry ? std::string(entry->payload.begin(), entry->payload.end()) : "unknown";
    }

    bool equal() const {
        const Entries::Sums &first = nodes.begin()->second.entries().sums();
        return std::all_of(nodes.begin(), nodes.end(),
                           [&](const auto &node) { return node.second.entries().sums() == first; });
    }

    std::map<uint64_t, Replica> nodes;
    std::set<uint64_t> cut_off;
    std::set<uint64_t> clients;
    Nanos now = 1'800'000'000 * kSecond;
    int exchanges = 0;
    int refused = 0;
    size_t largest = 0;  // size of an exchange
};

TEST(Replica, PutIsSentToOtherCopies) {
    Copies copies(3);
    copies.deliver();
    const uint64_t time = copies.put(1, "a", "one");
    EXPECT_FALSE(copies.nodes.at(1).all_peers_have(time));
    copies.deliver();
    EXPECT_TRUE(copies.nodes.at(1).all_peers_have(time));
    EXPECT_EQ(copies.get(2, "a"), "one");
    EXPECT_EQ(copies.get(3, "a"), "one");
    EXPECT_EQ(copies.nodes.at(3).take_changed(), std::set<std::string>{"a"});
    EXPECT_TRUE(copies.equal());
}

TEST(Replica, ACopyThatHasAnEntryReplacesIt) {
    Copies copies(2);
    copies.now += 3600 * kSecond;  // only for node 1, whose clock is ahead
    copies.put(1, "a", "one");
    copies.deliver();
    copies.now -= 3600 * kSecond;
    copies.put(2, "a", "two");
    copies.deliver();
    EXPECT_EQ(copies.get(1, "a"), "two");
    EXPECT_EQ(copies.get(2, "a"), "two");
}

TEST(Replica, LastWriterWinsOnEveryCopy) {
    Copies copies(3);
    copies.cut_off = {1};
    copies.connect();
    copies.put(1, "a", "one");
    copies.now += 1;
    copies.put(2, "a", "two");
    copies.deliver();
    copies.cut_off.clear();
    copies.connect();
    copies.tick(3);
    for (uint64_t node = 1; node <= 3; ++node) {
        EXPECT_EQ(copies.get(node, "a"), "two");
    }
}

TEST(Replica, NewCopyReceivesAllEntries) {
    Copies copies(3);
    for (int i = 0; i < 10'000; ++i) {
        copies.put(1 + static_cast<uint64_t>(i) % 3, "key " + std::to_string(i), "a value of some length");
    }
    copies.deliver();
    copies.nodes.emplace(4, Replica(4, copies.now));
    EXPECT_FALSE(copies.nodes.at(4).complete());
    copies.connect();
    copies.deliver();
    EXPECT_TRUE(copies.nodes.at(4).complete());
    EXPECT_TRUE(copies.equal());
    EXPECT_EQ(copies.get(4, "key 9999"), "a value of some length");
}

// Two nodes that start at the same time both have no entries.
TEST(Replica, NewCopyIsCompleteAfterExistingEntries) {
    Copies copies(1);
    copies.put(1, "a", "one");
    for (uint64_t node = 2; node <= 4; ++node) {
        copies.nodes.emplace(node, Replica(node, copies.now));
    }
    copies.cut_off = {1};
    copies.connect();
    copies.deliver();
    EXPECT_TRUE(copies.nodes.at(2).complete()) << "as far as it can know";

    copies.cut_off.clear();
    copies.nodes.emplace(5, Replica(5, copies.now));
    copies.nodes.emplace(6, Replica(6, copies.now));
    copies.nodes.erase(2);
    copies.nodes.erase(3);
    copies.nodes.erase(4);
    copies.connect();
    for (auto &[node, replica] : copies.nodes) {  // 5 and 6 ask each other before either has entries
        if (node != 1) {
            ByteVector answer;
            EXPECT_TRUE(replica.receive(11 - node, encode_exchange({Exchange::Kind::so_far, 1, {}}), answer).ok());
            EXPECT_FALSE(replica.complete());
        }
    }
    copies.deliver();
    EXPECT_TRUE(copies.nodes.at(5).complete());
    EXPECT_EQ(copies.get(5, "a"), "one");
    EXPECT_EQ(copies.get(6, "a"), "one");
}

TEST(Replica, EntryKnownToOneCopySpreads) {
    Copies copies(5);
    copies.cut_off = {3, 4, 5};
    copies.connect();
    copies.put(1, "a", "one");
    copies.deliver();
    copies.nodes.erase(1);  // now only 2 has the entry
    copies.cut_off.clear();
    copies.connect();
    copies.tick(4);
    EXPECT_TRUE(copies.equal());
    EXPECT_EQ(copies.get(5, "a"), "one");
}

TEST(Replica, LostUpdateIsSentAgain) {
    Copies copies(2);
    copies.deliver();
    const uint64_t time = copies.put(1, "a", "one");
    (void)copies.nodes.at(1).take_sendings();
    copies.tick(1);
    EXPECT_FALSE(copies.nodes.at(1).all_peers_have(time)) << "it may still be under way";
    copies.tick(2);
    EXPECT_TRUE(copies.nodes.at(1).all_peers_have(time));
}

// An entry of one node is replaced by an entry of another node, which has not reached all nodes either.
TEST(Replica, EntryIsEverywhereOnlyIfNoCopyIsOlder) {
    Copies copies(3);
    copies.deliver();
    copies.cut_off = {2};  // it still counts as reachable
    const uint64_t time = copies.put(1, "a", "one");
    copies.nodes.at(1).await(time);
    copies.put(1, "a", "two");
    copies.deliver();
    EXPECT_FALSE(copies.nodes.at(1).all_peers_have(time));
    copies.now += 1;
    copies.put(3, "a", "three");
    copies.deliver();
    EXPECT_EQ(copies.get(1, "a"), "three");
    EXPECT_FALSE(copies.nodes.at(1).all_peers_have(time));

    copies.cut_off.clear();
    copies.tick(3);
    EXPECT_TRUE(copies.nodes.at(1).all_peers_have(time));
    EXPECT_EQ(copies.get(2, "a"), "three");
}

TEST(Replica, MessageStaysWithinTheSizeLimit) {
    constexpr size_t kMax = 4096;
    Copies copies(0);
    copies.nodes.emplace(1, Replica(1, copies.now, kMax));
    copies.nodes.emplace(2, Replica(2, copies.now, kMax));
    copies.connect();
    std::vector<std::string> keys;  // all in the same bucket
    for (int i = 0; keys.size() < 20; ++i) {
        if (const std::string key = std::to_string(i); Entries::bucket_of(key) == 7) {
            keys.push_back(key);
            copies.put(1, key, std::string(500 * (1 + keys.size() % 7), 'x'));
        }
    }
    copies.deliver();
    copies.nodes.emplace(3, Replica(3, copies.now, kMax));
    copies.nodes.erase(1);  // otherwise it would send its entries
    copies.connect();
    copies.deliver();
    EXPECT_TRUE(copies.equal());
    EXPECT_EQ(copies.get(3, keys.back()), copies.get(2, keys.back()));
    EXPECT_LE(copies.largest, kMax);
    EXPECT_EQ(copies.refused, 0);
}

TEST(Replica, ClockFarAheadDoesNotBlockLaterWrites) {
    Copies copies(3);
    copies.deliver();
    copies.put(1, "a", "before");
    copies.deliver();
    copies.nodes.at(3).put(copies.now + 48 * 3600 * kSecond, "a", word("by the wrong clock"));
    copies.deliver();
    EXPECT_EQ(copies.get(1, "a"), "before");
    EXPECT_GT(copies.refused, 0);
    copies.tick();  // the clock is correct again
    const uint64_t time = copies.put(3, "b", "later");
    copies.tick(5);
    EXPECT_TRUE(copies.nodes.at(3).all_peers_have(time));
    EXPECT_TRUE(copies.equal());
    EXPECT_EQ(copies.get(1, "a"), "by the wrong clock");
    EXPECT_EQ(copies.get(1, "b"), "later");
    copies.refused = 0;
    copies.put(1, "b", "last");
    copies.tick(5);
    EXPECT_EQ(copies.get(3, "b"), "last");
    EXPECT_EQ(copies.refused, 0);
}

TEST(Replica, IdleCopiesSendNoEntryTwice) {
    Copies copies(4);
    for (int i = 0; i < 100; ++i) {
        copies.put(1, std::to_string(i), "x");
    }
    copies.tick(10);
    copies.exchanges = 0;
    copies.tick(10);
    EXPECT_EQ(copies.exchanges, 4 * 10) << "one comparison of each in each second";
}

TEST(Replica, RemovedEntryStaysRemoved) {
    Copies copies(3);
    copies.put(1, "a", "one");
    copies.deliver();
    copies.cut_off = {3};
    copies.connect();
    copies.put(2, "a", "");
    copies.tick(3600);  // no node forgets a removal while another one may not know it
    EXPECT_NE(copies.nodes.at(1).entries().find("a"), nullptr);
    copies.cut_off.clear();
    copies.connect();
    copies.tick(1);
    EXPECT_EQ(copies.get(3, "a"), "");
    copies.tick(100);
    EXPECT_EQ(copies.get(1, "a"), "");
    copies.tick(100);
    for (auto &[node, replica] : copies.nodes) {
        EXPECT_EQ(replica.entries().find("a"), nullptr) << "on node " << node;
        EXPECT_EQ(replica.entries().size(), 0u);
    }
}

TEST(Replica, TombstoneExpiresWhileNodesChange) {
    Copies copies(2);
    for (int i = 0; i < 4; ++i) {
        const std::string key = "session " + std::to_string(i);
        copies.put(1, key, "x");
        copies.put(1, key, "");
        copies.cut_off = {2};  // it crashes
        copies.connect();
        copies.tick(20);
        copies.nodes.erase(2);
        copies.nodes.at(1).node_removed(2);
        copies.cut_off.clear();
        copies.nodes.emplace(2, Replica(2, copies.now));  // here a restarted node has the same number
        copies.connect();
        copies.tick(520);
        EXPECT_EQ(copies.get(1, key), "");
        EXPECT_EQ(copies.get(1, "session " + std::to_string(i - 1)), "unknown");
    }
}

TEST(Replica, NewCopyExpiresTombstonesWithTheOthers) {
    Copies copies(2);
    for (int i = 0; i < 1200; ++i) {
        if (i == 900) {
            copies.nodes.emplace(3, Replica(3, copies.now));
            copies.connect();
        }
        copies.put(1, std::to_string(i), "x");
        copies.put(1, std::to_string(i), "");
        copies.tick();
        ASSERT_TRUE(copies.equal()) << i;
    }
}

TEST(Replica, ReturningClientRestoresNoRemovedEntry) {
    Copies copies(2);
    copies.add_client(9);
    copies.put(1, "a", "of a member");
    copies.put(9, "b", "of the client");
    copies.tick(3);
    EXPECT_EQ(copies.get(9, "a"), "of a member");
    EXPECT_EQ(copies.get(1, "b"), "of the client");

    copies.cut_off = {9};
    copies.put(1, "a", "");
    copies.put(1, "b", "");
    copies.put(9, "c", "put meanwhile");
    for (int i = 0; i < 1300; ++i) {  // members do not wait for the client
        copies.now += kSecond;
        for (auto &[node, replica] : copies.nodes) {
            replica.tick(copies.now, true);
        }
        copies.deliver();
    }
    EXPECT_EQ(copies.get(1, "a"), "unknown");
    EXPECT_EQ(copies.get(9, "a"), "of a member") << "as far as it knows";

    copies.cut_off.clear();
    copies.nodes.emplace(3, Replica(3, copies.now));  // it would get all entries of the client
    copies.connect();
    copies.tick(5);
    EXPECT_TRUE(copies.nodes.at(9).complete());
    EXPECT_TRUE(copies.equal());
    for (uint64_t node : {1, 3, 9}) {
        EXPECT_EQ(copies.get(node, "a"), "unknown");
        EXPECT_EQ(copies.get(node, "b"), "unknown");
        EXPECT_EQ(copies.get(node, "c"), "put meanwhile");
    }
}

TEST(Replica, EphemeralEntryEndsWithItsNode) {
    Copies copies(4);
    copies.nodes.at(1).put(copies.now, "here/1", word("x", true));
    copies.nodes.at(2).put(copies.now, "here/2", word("x", true));
    copies.put(1, "stays", "x");
    copies.deliver();
    copies.nodes.erase(1);
    copies.nodes.at(2).node_removed(1);
    copies.nodes.at(3).node_removed(1);
    EXPECT_EQ(copies.get(3, "here/1"), "");
    EXPECT_EQ(copies.get(4, "here/1"), "x") << "it does not know yet";
    copies.connect();
    copies.tick(3);
    EXPECT_TRUE(copies.equal());
    EXPECT_EQ(copies.get(4, "here/1"), "");
    EXPECT_EQ(copies.get(4, "here/2"), "x");
    EXPECT_EQ(copies.get(4, "stays"), "x");

    // A replica that does not know of the removal cannot restore the entry.
    ByteVector entries;
    Entry old = word("x", true);
    old.version = {static_cast<uint64_t>(copies.now), 1};
    append_entry(entries, "here/again", old);
    ByteVector answer;
    EXPECT_TRUE(
        copies.nodes.at(2).receive(4, encode_exchange({Exchange::Kind::put, old.version.time, entries}), answer).ok());
    EXPECT_EQ(copies.get(2, "here/again"), "");
}

// The clock of the node is behind its own last write. The next write gets the time just after that.
TEST(Replica, LastPutOfANodeIsNotMistakenForRemoval) {
    Copies copies(4);
    copies.put(2, "other", "x");
    copies.deliver();
    copies.now -= kSecond;
    copies.nodes.at(1).put(copies.now, "a", word("here", true));
    copies.deliver();
    copies.cut_off = {3, 4};
    copies.put(1, "a", "lasting");
    copies.deliver();
    copies.cut_off.clear();
    copies.nodes.erase(1);
    for (auto &[node, replica] : copies.nodes) {
        replica.node_removed(1);
    }
    copies.connect();
    copies.tick(5);
    for (uint64_t node = 2; node <= 4; ++node) {
        EXPECT_EQ(copies.get(node, "a"), "lasting");
    }
}

TEST(Replica, MalformedMessageIsRefused) {
    Copies copies(2);
    copies.deliver();
    copies.tick();
    Replica &replica = copies.nodes.at(1);
    ByteVector answer;
    const auto accepts = [&](const Exchange &exchange) {
        return replica.receive(2, encode_exchange(exchange), answer).ok();
    };
    EXPECT_FALSE(replica.receive(2, {}, answer).ok());
    EXPECT_FALSE(accepts({static_cast<Exchange::Kind>(13), 0, {}}));
    EXPECT_FALSE(accepts({Exchange::Kind::store, 0, {}})) << "belongs to a quorum";
    EXPECT_FALSE(accepts({Exchange::Kind::taken, UINT64_MAX, {}})) << "of what was never put";
    EXPECT_FALSE(accepts({Exchange::Kind::compare, 0, {}})) << "without sums";
    EXPECT_TRUE(accepts({Exchange::Kind::compare, 0, encode_sums({}, "a")}));

    ByteVector entries;
    Entry entry = word("x");
    entry.version = {static_cast<uint64_t>(copies.now + 25 * 3600 * kSecond), 2};
    append_entry(entries, "a", entry);
    EXPECT_FALSE(accepts({Exchange::Kind::put, entry.version.time, entries})) << "by a clock that is a day ahead";
    entries.pop_back();
    EXPECT_FALSE(accepts({Exchange::Kind::put, 1, entries})) << "cut short";
    EXPECT_EQ(replica.entries().find("a"), nullptr);
    EXPECT_TRUE(answer.size() < 100) << "no entries";
}

TEST(Replica, AnEndedCopyReceivesNothingMore) {
    Copies copies(2);
    copies.deliver();
    ByteVector answer;
    EXPECT_TRUE(copies.nodes.at(1).receive(2, encode_exchange({.kind = Exchange::Kind::end}), answer).ok());
    EXPECT_TRUE(copies.nodes.at(1).peers().empty());
    EXPECT_TRUE(copies.nodes.at(1).all_peers_have(copies.put(1, "a", "one")));
    EXPECT_TRUE(copies.nodes.at(1).take_sendings().empty());
}

}  // namespace
}  // namespace motet
