// Whole nodes under faults: which nodes are ready for work, and which continue.
#include <gtest/gtest.h>

#include <map>

#include "core/node/simulate/simulation.h"
#include "tests/sim/seeds.h"

namespace motet {
namespace {

// Three nodes in a cluster. The third one can lose contact.
struct Trio {
    explicit Trio(uint64_t seed, const std::string &strategy = "keep-majority") : simulation(seed) {
        for (const uint8_t number : {1, 2, 3}) {
            start(number, {{"cluster.downing.strategy", strategy}});
        }
        EXPECT_TRUE(run_until(30 * kSecond, [&] { return ready(1).ok() && ready(2).ok() && ready(3).ok(); }));
    }

    void start(uint8_t number, std::map<std::string, std::string> settings = {}) {
        settings.insert({{"system.name", "Sim"},
                         {"log.level", "off"},
                         {"cluster.seed-nodes", Simulation::address(1, "Sim").text()}});
        Config config;
        for (const auto &[key, value] : settings) {
            EXPECT_TRUE(config.set(key, value).ok());
        }
        nodes[number] = simulation.start(number, config).value();
    }

    Status ready(uint8_t number) { return nodes[number]->health().ready(); }
    bool run_until(Nanos most, const std::function<bool()> &condition) {
        return simulation.scheduler.run_until(simulation.scheduler.now().mono + most, condition);
    }
    void cut_off_for(Nanos time) {
        simulation.network.split({3}, {1, 2});
        simulation.scheduler.run_for(time);
        simulation.network.mend_all();
    }

    Simulation simulation;
    std::map<uint8_t, Ptr<Node>> nodes;
};

TEST(Readiness, ANodeThatIsCutOffIsNotReady) {
    Trio trio(1);
    trio.simulation.network.split({3}, {1, 2});
    EXPECT_TRUE(trio.run_until(30 * kSecond, [&] { return !trio.ready(3).ok(); }));
    EXPECT_NE(trio.ready(3).message().find("may not act"), std::string::npos) << trio.ready(3).message();
    EXPECT_TRUE(trio.ready(1).ok()) << trio.ready(1).message();
    trio.simulation.network.mend_all();
    EXPECT_TRUE(trio.run_until(30 * kSecond, [&] { return trio.ready(3).ok() || trio.nodes[3]->closed(); }));
}

// The others decide about a node seconds after they lost contact. A node that is back before that must be heard at
// once, although its old connections pause for as long again.
TEST(Readiness, ANodeThatIsCutOffForFiveSecondsStays) {
    for (const uint64_t seed : sim_seeds(5)) {
        Trio trio(seed);
        trio.cut_off_for(5 * kSecond);
        trio.simulation.scheduler.run_for(30 * kSecond);
        EXPECT_TRUE(trio.ready(3).ok()) << "seed " << seed << ": " << trio.ready(3).message();
    }
}

// Otherwise the node would wait for the others for a minute.
TEST(Readiness, ANodeRemovedWhileCutOffEndsWhenItIsBack) {
    for (const uint64_t seed : sim_seeds(5)) {
        Trio trio(seed);
        trio.cut_off_for(20 * kSecond);
        EXPECT_FALSE(trio.nodes[3]->closed()) << "seed " << seed;
        EXPECT_TRUE(trio.run_until(10 * kSecond,
                                   [&] {
                                       EXPECT_FALSE(trio.ready(3).ok());
                                       return trio.nodes[3]->closed();
                                   }))
            << "seed " << seed;
        EXPECT_TRUE(trio.ready(1).ok()) << trio.ready(1).message();
    }
}

TEST(Readiness, ANodeRemovedByHandEndsWhenItIsBack) {
    Trio trio(1, "manual");
    trio.simulation.network.split({3}, {1, 2});
    trio.simulation.scheduler.run_for(10 * kSecond);
    EXPECT_TRUE(trio.nodes[1]->cluster()->down(Simulation::address(3, "Sim")).ok());
    trio.simulation.scheduler.run_for(10 * kSecond);
    EXPECT_FALSE(trio.nodes[3]->closed());
    trio.simulation.network.mend_all();
    EXPECT_TRUE(trio.run_until(30 * kSecond, [&] { return trio.nodes[3]->closed(); }));
    EXPECT_TRUE(trio.ready(1).ok()) << trio.ready(1).message();
}

// The others reach the nodes that this node does not reach, so no node is unreachable.
TEST(Readiness, ReachingLessThanHalfOfTheOthersIsNotReady) {
    Trio trio(1);
    trio.start(4);
    trio.start(5);
    trio.simulation.scheduler.run_for(10 * kSecond);
    trio.start(6);
    for (const uint8_t number : {3, 4, 5}) {
        trio.simulation.network.cut(6, number);
        trio.simulation.network.cut(number, 6);
    }
    trio.simulation.scheduler.run_for(15 * kSecond);  // it would be removed a little later
    for (const uint8_t number : {1, 2, 3, 4, 5}) {
        EXPECT_TRUE(trio.ready(number).ok()) << trio.ready(number).message();
    }
    EXPECT_NE(trio.ready(6).message().find("does not reach 3 of 5"), std::string::npos) << trio.ready(6).message();
    trio.simulation.network.mend_all();
    EXPECT_TRUE(trio.run_until(30 * kSecond, [&] { return trio.ready(6).ok(); })) << trio.ready(6).message();
}

// One node crashes. At any time after that, another node leaves, or is killed and restarted. Two votes of three are
// enough to continue.
TEST(Readiness, TheHealthyRestContinuesWhenOthersLeaveOrRestart) {
    uint64_t seed = 0;
    for (const uint8_t crashed : {1, 2, 3}) {
        for (const int delay : {0, 2, 5, 8}) {
            for (const bool leaves : {true, false}) {
                Trio trio(++seed);
                trio.simulation.scheduler.run_for(5 * kSecond);
                const auto moved = static_cast<uint8_t>(crashed % 3 + 1);
                const auto rest = static_cast<uint8_t>(moved % 3 + 1);
                trio.simulation.crash(crashed);
                trio.simulation.scheduler.run_for(delay * kSecond);
                if (leaves) {
                    EXPECT_TRUE(trio.nodes[moved]->close(60 * kSecond).ok());
                } else {
                    trio.simulation.crash(moved);
                    trio.start(moved, {{"cluster.seed-nodes", Simulation::address(rest, "Sim").text()}});
                }
                trio.simulation.scheduler.run_for(150 * kSecond);
                const std::string what = std::to_string(crashed) + " crashed, and after " + std::to_string(delay) +
                                         " s " + std::to_string(moved) + (leaves ? " left" : " restarted");
                EXPECT_TRUE(trio.ready(rest).ok()) << what << ": " << trio.ready(rest).message();
                EXPECT_TRUE(leaves || trio.ready(moved).ok()) << what << ": " << trio.ready(moved).message();
            }
        }
    }
}

}  // namespace
}  // namespace motet
