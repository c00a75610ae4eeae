// The changes of a replicated map reach another copy when the map stops or its node closes, or the loss is reported.
#include <gtest/gtest.h>

#include <msgpack.hpp>

#include "core/local/actor/ask/ask.h"
#include "core/local/message/body.h"
#include "core/node/modules.h"
#include "tests/sim/seeds.h"
#include "tests/sim/troubled_cluster.h"
#include "tests/unit/local/actor/fixture.h"

namespace motet::map_close_test {

// Each node has the map /user/app/map, whose parent does nothing.
class ClosingMaps final : public TroubledCluster {
  public:
    explicit ClosingMaps(uint8_t count, uint64_t seed = 1, Settings settings = {})
        : TroubledCluster(seed, count, std::move(settings)) {
        start_all();
    }
    ~ClosingMaps() override { end_all(); }

    // Stores registers with new keys. A message to another node holds one of 50 KB.
    void write(uint8_t node, int count, size_t size = 50'000) {
        for (int i = 0; i < count; ++i) {
            const ByteVector body = encode_value([&](BodyPacker &packer) {
                packer.pack_map(2).pack("key").pack(std::to_string(++keys_)).pack("value").pack(std::string(size, 'x'));
            });
            EXPECT_EQ(maps[node]->tell(types::set_register, body, nullptr, {}), Code::OK);
        }
    }

    // Returns the number of registers in a copy.
    size_t count(uint8_t node) {
        std::optional<size_t> found;
        const auto done = [&](const Status &, Envelope *reply) {
            found = 0;
            if (reply) {
                const auto handle = msgpack::unpack(text(reply->payload()).data(), reply->payload().size());
                found = handle->as<std::map<std::string, msgpack::object>>().at("registers").via.map.size;
                reply->destroy();
            }
        };
        EXPECT_TRUE(
            Ask::send(system(node), *maps[node], types::get_data, bytes("\x81\xa3key\xa0"), 60 * kSecond, {}, done)
                .ok());
        EXPECT_TRUE(simulation.scheduler.run_until(simulation.scheduler.now().mono + 90 * kSecond,
                                                   [&] { return found.has_value(); }));
        return found.value_or(0);
    }

    Ptr<Cell> spawn(Cell &parent, Receive receive, const std::string &name) {
        return parent.system().spawn(parent, props(std::move(receive)), name).value();
    }

    System &system(uint8_t node) { return maps[node]->system(); }
    uint64_t lost(uint8_t node) { return system(node).dead_letters().counts()[Code::UNREACHABLE]; }

    std::map<uint8_t, Ptr<Cell>> maps;

  private:
    void furnish(uint8_t number, System &system) override {
        const Ptr<Cell> app =
            spawn(*system.user_guardian(), [](Context &, const Envelope &) { return Code::OK; }, "app");
        const auto map = make_counted<Props>();
        EXPECT_TRUE(set_property(*map, "replicated-map", "on").ok());
        maps[number] = system.spawn(*app, Ptr<const Props>(map), "map").value();
    }

    int keys_ = 0;
};

TEST(MapClose, ClosePassesOnAllChanges) {
    ClosingMaps cluster(3);
    cluster.simulation.network.delay(3, 1, 20 * kMillisecond);
    cluster.write(3, 150);
    ASSERT_TRUE(cluster.nodes[2]->begin_shut_down(ShutdownReason::unknown, {}, -1).ok());
    EXPECT_TRUE(cluster.nodes[3]->close(-1).ok());
    EXPECT_EQ(cluster.count(1), 150u);
}

TEST(MapClose, StopOfTheMapPassesOnAllChanges) {
    ClosingMaps cluster(2);
    cluster.write(2, 20);
    cluster.maps[2]->deliver(Envelope::make(types::poison_pill, {}, nullptr, {}));
    cluster.run_for(5 * kSecond);
    EXPECT_EQ(cluster.count(1), 20u);
    EXPECT_EQ(cluster.system(2).guardians().system()->children().all().size(),
              cluster.system(1).guardians().system()->children().all().size());
}

TEST(MapClose, LastHandlersStillChangeTheMap) {
    for (const uint64_t seed : sim_seeds()) {
        ClosingMaps cluster(2, seed);
        Cell &app = *cluster.maps[2]->parent();
        const Receive writes_at_its_end = [&](Context &, const Envelope &envelope) {
            cluster.write(2, envelope.type() == types::post_stop ? 5 : 0);
            return Code::OK;
        };
        cluster.spawn(*cluster.spawn(app, writes_at_its_end, "sibling"), writes_at_its_end, "child");
        cluster.nodes[2]->cluster()->when(Milestone::ended, [&] { cluster.write(2, 5); });
        EXPECT_TRUE(cluster.nodes[2]->close(-1).ok());
        EXPECT_EQ(cluster.count(1), 15u) << "seed " << seed;
    }
}

// The first node has only entries of a node that is gone, and the new copy is still empty.
TEST(MapClose, OnlyCompleteCopyWaitsForANewOne) {
    for (const Nanos time : {Nanos{-1}, Nanos{0}}) {
        ClosingMaps cluster(2);
        cluster.write(2, 100);
        ASSERT_TRUE(cluster.nodes[2]->close(-1).ok());
        cluster.run_for(10 * kSecond);
        cluster.restart(2);
        ASSERT_TRUE(cluster.nodes[2]->cluster()->wait_up(60 * kSecond).ok());
        EXPECT_TRUE(cluster.nodes[1]->close(time).ok());
        EXPECT_EQ(cluster.count(2), 100u);
    }
}

TEST(MapClose, JoiningNodeJoinsBeforeItCloses) {
    ClosingMaps cluster(2);
    ASSERT_TRUE(cluster.nodes[2]->close(-1).ok());
    cluster.run_for(10 * kSecond);
    cluster.restart(2);
    cluster.write(2, 5);
    EXPECT_TRUE(cluster.nodes[2]->close(-1).ok());
    EXPECT_EQ(cluster.count(1), 5u);
}

TEST(MapClose, CloseReportsChangesThatReachNoCopy) {
    ClosingMaps cluster(2, 1, {{"cluster.downing.stable-after", "60s"}});
    cluster.write(2, 3, 10);
    cluster.run_for(kSecond);
    cluster.simulation.network.split({1}, {2});
    cluster.write(2, 7, 10);
    const Status closed = cluster.nodes[2]->close(-1);
    EXPECT_EQ(closed.code(), Code::UNREACHABLE);
    EXPECT_EQ(closed.message(), "motet.tcp://Sim@10.0.0.2:2551/user/app/map has stopped, and no other copy has "
                                "confirmed the last changes of 7 of its entries");
    EXPECT_GE(cluster.lost(2), 7u);
}

TEST(MapClose, OneConfirmationOutweighsASilentPeer) {
    ClosingMaps cluster(3);
    cluster.nodes[3]->cluster()->when(Milestone::ended, [&] {
        cluster.simulation.network.split({2}, {3});
        cluster.write(3, 5);
    });
    EXPECT_TRUE(cluster.nodes[3]->close(-1).ok());
    EXPECT_EQ(cluster.count(1), 5u);
}

TEST(MapClose, EntriesOfANodeThatHasClosedBeforeAreHandedOn) {
    for (const Nanos delay : {60 * kMillisecond, 200 * kMillisecond}) {
        ClosingMaps cluster(3);
        cluster.run_for(5 * kSecond);
        cluster.simulation.network.split({1}, {3});
        cluster.simulation.network.delay(2, 1, delay);
        cluster.write(3, 200);
        EXPECT_TRUE(cluster.nodes[3]->close(-1).ok());
        const bool is_in_time = delay < 100 * kMillisecond;  // otherwise the close reports the loss
        EXPECT_EQ(cluster.nodes[2]->close(-1).ok(), is_in_time);
        EXPECT_EQ(cluster.count(1) == 200u, is_in_time);
    }
}

TEST(MapClose, EndOfTheWholeClusterReportsNothing) {
    for (const uint64_t seed : sim_seeds()) {
        ClosingMaps cluster(3, seed);
        for (const uint8_t node : {1, 2, 3}) {
            cluster.nodes[node]->cluster()->when(Milestone::ended, [&, node] { cluster.write(node, 3, 10); });
            ASSERT_TRUE(cluster.nodes[node]->begin_shut_down(ShutdownReason::unknown, {}, -1).ok());
            cluster.run_for(cluster.some(20 * kMillisecond));
        }
        for (const uint8_t node : {1, 2, 3}) {
            const Status closed = cluster.nodes[node]->close(-1);
            EXPECT_TRUE(closed.ok()) << "seed " << seed << ": " << closed.message();
        }
    }
}

}  // namespace motet::map_close_test
