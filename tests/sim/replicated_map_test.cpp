// Replicated maps on simulated nodes that leave, crash, restart and lose contact while entries are put.
#include <gtest/gtest.h>

#include <msgpack.hpp>
#include <set>

#include "core/local/actor/context.h"
#include "core/local/message/decode.h"
#include "core/local/message/type_table.h"
#include "core/node/modules.h"
#include "tests/sim/seeds.h"
#include "tests/sim/troubled_cluster.h"
#include "tests/unit/local/actor/fixture.h"

namespace motet {
namespace {

// Each member has the map and a subscriber to all its entries.
class Board final : public TroubledCluster {
  public:
    static constexpr uint8_t kNodes = 4;

    explicit Board(uint64_t seed, Settings settings = {}) : TroubledCluster(seed, kNodes, std::move(settings)) {
        start_all();
    }
    ~Board() override { end_all(); }

    void put(uint8_t number, const std::string &key, const std::string &value, bool ephemeral = false) {
        msgpack::sbuffer body;
        msgpack::packer<msgpack::sbuffer> packer(body);
        packer.pack_map(value.empty() ? 1 : 4).pack("key").pack(key);
        if (!value.empty()) {
            packer.pack("type").pack("test.Note").pack("payload").pack_bin(static_cast<uint32_t>(value.size()));
            packer.pack_bin_body(value.data(), static_cast<uint32_t>(value.size()));
            packer.pack("ephemeral").pack(ephemeral);
        }
        const Bytes bytes(reinterpret_cast<const uint8_t *>(body.data()), body.size());
        (void)maps_[number]->deliver(Envelope::make(types::put_entry, bytes, nullptr, {}));
    }

    // Writes an entry that only this process writes, and an entry that other nodes also write or remove.
    void write(uint8_t number) {
        const std::string note = std::to_string(++notes_);
        const std::string key = "own/" + std::to_string(lives_[number]) + "/" + note;
        put(number, key, note);
        own_[number][key] = note;
        put(number, "shared/" + std::to_string(random.below(5)), random.below(3) == 0 ? "" : note);
    }

    void await_up(uint8_t number) {
        EXPECT_TRUE(simulation.scheduler.run_until(simulation.scheduler.now().mono + 120 * kSecond, [&] {
            const ClusterSnapshot snapshot = nodes[number]->cluster()->snapshot();
            return snapshot.own() != nullptr && snapshot.own()->status == MemberStatus::up;
        }));
    }

    void open_map(uint8_t number, System &system) {
        const auto map = make_counted<Props>();
        EXPECT_TRUE(set_property(*map, "replicated-map", "on").ok());
        maps_[number] = system.spawn(*system.user_guardian(), Ptr<const Props>(map), "board").value();
    }

    // Stops the map on all nodes except one.
    void leave_to(uint8_t holder) {
        opens = false;
        for (uint8_t number = 1; number <= kNodes; ++number) {
            if (number != holder) {
                restart(number);
                await_up(number);
            }
        }
    }

    // Asks the map on a node. known: set to whether the key has an entry.
    void ask(uint8_t number, const std::string &key, std::optional<bool> &known) {
        System &system = nodes[number]->system();
        const Ptr<Props> asks = props([&known](Context &, const Envelope &envelope) {
            if (envelope.type() == types::entry) {
                known = decode_field<std::string_view>(envelope.payload(), "type").has_value();
            }
            return Code::OK;
        });
        const Ptr<Cell> asker = system.spawn(*system.user_guardian(), asks, "", false).value();
        const std::string body = "\x81\xa3key" + std::string(1, static_cast<char>(0xa0 + key.size())) + key;
        (void)maps_[number]->deliver(Envelope::make(types::get_entry, bytes(body), asker.get(), {}));
    }

    bool opens = true;  // whether a node that starts also starts the map

    const std::map<std::string, std::string> &seen(uint8_t number) const { return seen_.at(number); }

    void check() const {
        std::map<std::string, std::string> expected;
        for (const auto &[number, notes] : own_) {
            expected.insert(notes.begin(), notes.end());
        }
        std::set<std::string> here;
        for (const auto &[number, life] : lives_) {
            here.insert("here/" + std::to_string(life));
        }
        for (const auto &[number, seen] : seen_) {
            SCOPED_TRACE("node " + std::to_string(number));
            EXPECT_EQ(seen, seen_.begin()->second);
            for (const auto &[key, note] : expected) {
                EXPECT_TRUE(seen.contains(key) && seen.at(key) == note) << key;
            }
            std::set<std::string> there;
            for (const auto &[key, note] : seen) {
                if (key.starts_with("here/")) {
                    there.insert(key);
                }
            }
            EXPECT_EQ(there, here);
        }
    }

  private:
    void furnish(uint8_t number, System &system) override {
        lives_[number] = ++life_;
        own_[number].clear();
        seen_[number].clear();
        if (!opens) {
            return;
        }
        open_map(number, system);
        const Ptr<Props> reader =
            props([&seen = seen_[number], map = maps_[number]](Context &context, const Envelope &envelope) {
                if (envelope.type() == types::pre_start) {
                    const std::string all("\x81\xa6prefix\xa0");
                    EXPECT_EQ(context.tell(*map, types::subscribe_entries, bytes(all)), Code::OK);
                } else if (envelope.type() == types::entry) {
                    const std::string key = decode_field<std::string>(envelope.payload(), "key").value();
                    seen.erase(key);
                    if (const auto payload = decode_field<Field>(envelope.payload(), "payload")) {
                        seen.emplace(key, payload->bytes);
                    }
                }
                return Code::OK;
            });
        ASSERT_TRUE(system.spawn(*system.user_guardian(), Ptr<const Props>(reader), "reader").ok());
        put(number, "here/" + std::to_string(life_), "x", true);
    }

    std::map<uint8_t, Ptr<Cell>> maps_;
    std::map<uint8_t, std::map<std::string, std::string>> seen_;
    std::map<uint8_t, std::map<std::string, std::string>> own_;  // of the current process
    std::map<uint8_t, int> lives_;
    int life_ = 0;
    int notes_ = 0;
};

TEST(ReplicatedMap, AllHaveWhatWasPutSinceAndNothingElse) {
    for (const uint64_t seed : sim_seeds()) {
        SCOPED_TRACE("seed " + std::to_string(seed));
        Board board(seed);
        for (int i = 0; i < 5; ++i) {
            for (int step = 0; step < 10; ++step) {
                board.write(board.any());
                board.run_for(board.some(kSecond));
            }
            board.trouble();
        }
        board.calm_down();
        board.check();
        if (testing::Test::HasFailure()) {
            return;
        }
    }
}

TEST(ReplicatedMap, ANewMemberHasAllBeforeItAnswers) {
    for (const uint64_t seed : sim_seeds()) {
        SCOPED_TRACE("seed " + std::to_string(seed));
        Board board(seed);
        for (int i = 0; i < 1000; ++i) {
            board.put(board.any(), "note " + std::to_string(i), std::string(200, 'x'));
        }
        board.run_for(kSecond);
        board.opens = false;
        const uint8_t one = board.any();
        const uint8_t other = static_cast<uint8_t>(1 + one % Board::kNodes);
        board.restart(one);
        board.restart(other);
        std::map<uint8_t, std::optional<bool>> known = {{one, {}}, {other, {}}};
        for (const auto &[number, unused] : known) {
            board.await_up(number);
        }
        for (auto &[number, answer] :
             known) {  // the first node may first hear of the other one, which also has no entries
            board.open_map(number, board.nodes[number]->system());
            board.ask(number, "note " + std::to_string(board.random.below(1000)), answer);
            board.run_for(board.some(kMillisecond));
        }
        board.run_for(10 * kSecond);
        for (const auto &[number, answer] : known) {
            EXPECT_EQ(answer, true) << "node " << int{number};
        }
    }
}

// The nodes with the map are silent for a while. At first that may have any reason; later the node counts as cut off.
TEST(ReplicatedMap, ANewMapWaitsForNodesThatCanHaveACopy) {
    for (const bool cut_off : {false, true}) {
        Board board(1, {{"cluster.downing.stable-after", "60s"}});  // otherwise it may be removed before it is back
        board.put(1, "a", "one");
        board.run_for(kSecond);
        board.leave_to(1);
        board.simulation.network.split({1}, {2, 3, 4});
        Scheduler &scheduler = board.simulation.scheduler;
        EXPECT_TRUE(scheduler.run_until(scheduler.now().mono + 30 * kSecond, [&] {
            return !cut_off || !board.nodes[2]->cluster()->snapshot().unreachable.empty();
        }));
        board.open_map(2, board.nodes[2]->system());
        std::optional<bool> known;
        board.ask(2, "a", known);
        board.run_for(cut_off ? kSecond : 4 * kSecond);
        EXPECT_EQ(known, std::nullopt);
        board.simulation.network.mend_all();
        board.run_for(10 * kSecond);
        EXPECT_EQ(known, true);
    }
}

// After a reconnection, the map has another ref for the subscriber.
TEST(ReplicatedMap, ASubscriberOnAnotherNodeIsToldOnceAndUntilItsEnd) {
    Board board(1);
    System &system = board.nodes[2]->system();
    const Ref map = system.resolve(Simulation::address(1, "Sim").text() + "/user/board").value();
    int told = 0;
    const Ptr<Props> reads = props([&](Context &, const Envelope &envelope) {
        told += envelope.type() == types::entry ? 1 : 0;
        return Code::OK;
    });
    const Ptr<Cell> reader = system.spawn(*system.user_guardian(), reads, "", false).value();
    for (int i = 0; i < 2; ++i) {
        const std::string notes("\x81\xa6prefix\xa1n");
        (void)map->deliver(Envelope::make(types::subscribe_entries, bytes(notes), reader.get(), {}));
        board.run_for(kSecond);
        board.simulation.reset(1, 2);
        board.run_for(5 * kSecond);
    }
    board.put(1, "n1", "x");
    board.run_for(5 * kSecond);
    EXPECT_EQ(told, 1);
    (void)reader->deliver(Envelope::make(types::poison_pill, {}, nullptr, {}));
    board.run_for(kSecond);
    board.put(1, "n2", "x");
    board.run_for(kSecond);
    for (const DeadLetterBody &letter : system.dead_letters().recent()) {
        EXPECT_NE(letter.type, "motet.Entry");
    }
}

// Some bytes of the limit are needed for the key, the type and the frame.
TEST(ReplicatedMap, WhatCannotBeSentIsRefusedAndStopsNothing) {
    Board board(1, {{"remote.max-message-size", "4KiB"}});
    board.put(1, "large", std::string(4096, 'x'));
    for (int i = 0; i < 100; ++i) {
        board.put(1, "note " + std::to_string(i), std::string(3900, 'x'));
    }
    board.run_for(5 * kSecond);
    EXPECT_EQ(board.seen(2).size(), Board::kNodes + 100u);
    EXPECT_EQ(board.seen(1), board.seen(2));
    board.restart(3);
    board.await_up(3);
    board.run_for(5 * kSecond);
    EXPECT_EQ(board.seen(3), board.seen(1));
}

TEST(ReplicatedMap, AClientOfTheClusterHasACopyToo) {
    constexpr uint8_t kOutsider = 99;
    Board board(1);
    board.put(1, "a", "of a member");
    board.start_client(kOutsider);
    board.run_for(10 * kSecond);
    board.put(kOutsider, "b", "of the client");
    board.put(3, "c", "of a member");
    board.run_for(10 * kSecond);
    EXPECT_EQ(board.seen(kOutsider), board.seen(1));
    EXPECT_EQ(board.seen(1).size(), Board::kNodes + 3u) << "who is there, but not the client, and what was put";
    board.simulation.crash(kOutsider);
}

}  // namespace
}  // namespace motet
