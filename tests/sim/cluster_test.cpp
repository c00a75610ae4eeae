// Whole clusters of membership machines in scenarios with a known result, each over many seeds.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdlib>

#include "tests/sim/invariants.h"
#include "tests/sim/seeds.h"

namespace motet {
namespace {

struct Trial {
    Trial(uint64_t seed, uint32_t nodes, NetworkSettings network = {}, ClusterSettings settings = {})
        : random(Random::keyed(seed, 7)), simulation(seed, nodes, std::move(settings), network),
          invariants(simulation) {
        simulation.add_checker(invariants);
    }

    void start_all(Nanos within = 2 * kSecond) {
        for (uint32_t slot = 0; slot < simulation.size(); ++slot) {
            simulation.scheduler.after(static_cast<Nanos>(random.below(static_cast<uint64_t>(within))),
                                       [this, slot] { simulation.start(slot); });
        }
        simulation.scheduler.run_for(within);
    }

    // Runs until all active nodes agree and know that they agree. Returns whether they did so within the time.
    bool agree_within(Nanos time) {
        return simulation.scheduler.run_until(simulation.scheduler.now().mono + time,
                                              [this] { return simulation.agreed() && all_know(); });
    }

    bool all_know() const {
        for (uint32_t slot = 0; slot < simulation.size(); ++slot) {
            if (simulation.active(slot) && !simulation.life(slot).machine->state().seen_bits().all()) {
                return false;
            }
        }
        return true;
    }

    std::vector<uint32_t> random_side(uint32_t count) {
        std::vector<uint32_t> slots;
        for (uint32_t slot = 0; slot < simulation.size(); ++slot) {
            slots.push_back(slot);
        }
        for (uint32_t i = 0; i < count; ++i) {
            std::swap(slots[i], slots[i + random.below(slots.size() - i)]);
        }
        slots.resize(count);
        return slots;
    }

    std::vector<uint32_t> others(const std::vector<uint32_t> &side) const {
        std::vector<uint32_t> rest;
        for (uint32_t slot = 0; slot < simulation.size(); ++slot) {
            if (std::find(side.begin(), side.end(), slot) == side.end()) {
                rest.push_back(slot);
            }
        }
        return rest;
    }

    Random random;
    ClusterSimulation simulation;
    Invariants invariants;
};

void expect_sound(const Trial &run) {
    for (const Violation &violation : run.invariants.violations()) {
        ADD_FAILURE() << violation.text();
    }
}

template <typename Scenario> void for_seeds(uint32_t least, uint32_t most, Scenario scenario) {
    for (uint32_t nodes = least; nodes <= most; ++nodes) {
        for (const uint64_t seed : sim_seeds()) {
            SCOPED_TRACE("nodes " + std::to_string(nodes) + ", seed " + std::to_string(seed));
            scenario(seed, nodes);
            if (testing::Test::HasFailure()) {
                return;
            }
        }
    }
}

TEST(ClusterSim, AllJoinAndAgree) {
    for_seeds(2, 9, [](uint64_t seed, uint32_t nodes) {
        Trial run(seed, nodes);
        run.invariants.never_down({0, 1, 2, 3, 4, 5, 6, 7, 8});
        run.start_all();
        EXPECT_TRUE(run.agree_within(10 * kSecond)) << run.simulation.picture();
        run.simulation.scheduler.run_for(20 * kSecond);
        EXPECT_TRUE(run.simulation.agreed()) << run.simulation.picture();
        expect_sound(run);
    });
}

// The other seeds start before, while or after that majority founds the cluster.
TEST(ClusterSim, AnyMajorityOfTheSeedsStartsOneCluster) {
    for_seeds(3, 7, [](uint64_t seed, uint32_t nodes) {
        NetworkSettings network;
        network.loss = 0.05;
        network.most_delay = 50 * kMillisecond;
        for (const bool are_others_late : {true, false}) {
            Trial run(seed, nodes, network);
            std::vector<Address> &seeds = run.simulation.settings().seeds;
            seeds.clear();
            for (uint32_t slot = 0; slot < nodes; ++slot) {
                seeds.push_back(run.simulation.address(slot));
            }
            run.invariants.expect_one_cluster(seeds);
            run.invariants.never_down({0, 1, 2, 3, 4, 5, 6});
            const std::vector<uint32_t> majority = run.random_side(nodes / 2 + 1);
            for (const uint32_t slot : majority) {
                run.simulation.start(slot);
            }
            if (are_others_late) {
                EXPECT_TRUE(run.agree_within(30 * kSecond)) << run.simulation.picture();
            }
            for (const uint32_t slot : run.others(majority)) {
                run.simulation.scheduler.after(static_cast<Nanos>(run.random.below(8 * kSecond)),
                                               [&run, slot] { run.simulation.start(slot); });
            }
            run.simulation.scheduler.run_for(8 * kSecond);
            EXPECT_TRUE(run.agree_within(30 * kSecond)) << run.simulation.picture();
            expect_sound(run);
        }
    });
}

TEST(ClusterSim, LossAndDisorderCostNoMember) {
    for_seeds(2, 9, [](uint64_t seed, uint32_t nodes) {
        NetworkSettings network;
        network.loss = 0.05;
        network.duplication = 0.02;
        network.most_delay = 50 * kMillisecond;
        Trial run(seed, nodes, network);
        run.invariants.never_down({0, 1, 2, 3, 4, 5, 6, 7, 8});
        run.start_all();
        EXPECT_TRUE(run.agree_within(15 * kSecond)) << run.simulation.picture();
        run.simulation.scheduler.run_for(60 * kSecond);
        EXPECT_TRUE(run.agree_within(15 * kSecond)) << run.simulation.picture();
        expect_sound(run);
    });
}

TEST(ClusterSim, ACrashedMemberIsRemovedEverywhere) {
    for_seeds(3, 9, [](uint64_t seed, uint32_t nodes) {
        Trial run(seed, nodes);
        run.start_all();
        ASSERT_TRUE(run.agree_within(10 * kSecond)) << run.simulation.picture();
        const std::vector<uint32_t> victims =
            run.random_side(1 + static_cast<uint32_t>(run.random.below((nodes - 1) / 2)));
        std::set<uint32_t> healthy;
        for (const uint32_t slot : run.others(victims)) {
            healthy.insert(slot);
        }
        run.invariants.never_down(healthy);
        for (const uint32_t slot : victims) {
            run.simulation.crash(slot);
        }
        EXPECT_TRUE(run.agree_within(25 * kSecond)) << run.simulation.picture();
        for (const uint32_t slot : healthy) {
            EXPECT_TRUE(run.simulation.active(slot));
        }
        expect_sound(run);
    });
}

// A member has crashed, so no joining node becomes Up. Then other nodes join, more than there are members, and crash
// too.
TEST(ClusterSim, ACrashWhileJoiningCostsNoOtherMember) {
    for_seeds(3, 5, [](uint64_t seed, uint32_t old) {
        Trial run(seed, 2 * old + 1);
        const auto known_to_first = [&] { return run.simulation.life(0).machine->state().members().size(); };
        for (uint32_t slot = 0; slot < old; ++slot) {
            run.simulation.start(slot);
        }
        ASSERT_TRUE(run.agree_within(15 * kSecond)) << run.simulation.picture();
        run.simulation.crash(old - 1);
        for (uint32_t slot = old; slot < run.simulation.size(); ++slot) {
            run.simulation.start(slot);
        }
        ASSERT_TRUE(run.simulation.scheduler.run_until(run.simulation.scheduler.now().mono + 5 * kSecond,
                                                       [&] { return known_to_first() == run.simulation.size(); }));
        for (uint32_t slot = old; slot < run.simulation.size(); ++slot) {
            run.simulation.crash(slot);
        }
        EXPECT_TRUE(run.agree_within(60 * kSecond)) << run.simulation.picture();
        for (uint32_t slot = 0; slot + 1 < old; ++slot) {
            EXPECT_TRUE(run.simulation.active(slot)) << run.simulation.picture();
        }
        expect_sound(run);
    });
}

TEST(ClusterSim, ANewInstanceAtAnAddressReplacesTheOld) {
    for_seeds(2, 9, [](uint64_t seed, uint32_t nodes) {
        Trial run(seed, nodes);
        run.start_all();
        ASSERT_TRUE(run.agree_within(10 * kSecond)) << run.simulation.picture();
        // The first seed node is never the victim: it would found a new cluster if all others had ended.
        const uint32_t victim = 1 + static_cast<uint32_t>(run.random.below(nodes - 1));
        run.simulation.crash(victim);
        run.simulation.scheduler.run_for(static_cast<Nanos>(100 + run.random.below(20'000)) * kMillisecond);
        const bool lone_survivor_ended = !run.simulation.active(0);
        run.simulation.start(victim);
        if (!lone_survivor_ended) {
            EXPECT_TRUE(run.agree_within(15 * kSecond)) << run.simulation.picture();
            EXPECT_TRUE(run.simulation.active(victim));
        }
        expect_sound(run);
    });
}

// Seed nodes that have all crashed or left at the same time know only each other when they start again.
TEST(ClusterSim, RestartedSeedsFindTheRunningCluster) {
    for_seeds(5, 9, [](uint64_t seed, uint32_t nodes) {
        Trial run(seed, nodes);
        run.start_all();
        ASSERT_TRUE(run.agree_within(10 * kSecond)) << run.simulation.picture();
        const Id128 cluster = run.simulation.life(2).machine->cluster();
        const bool leave = run.random.below(2) == 0;
        for (const uint32_t slot : {0, 1}) {
            leave ? run.simulation.leave(slot) : run.simulation.crash(slot);
        }
        run.simulation.scheduler.run_for(static_cast<Nanos>(leave ? 2'000 : 10) * kMillisecond);
        run.simulation.scheduler.run_for(static_cast<Nanos>(run.random.below(20'000)) * kMillisecond);
        run.simulation.start(0);
        run.simulation.start(1);
        EXPECT_TRUE(run.agree_within(30 * kSecond)) << run.simulation.picture();
        EXPECT_EQ(run.simulation.life(0).machine->cluster(), cluster);
        expect_sound(run);
    });
}

TEST(ClusterSim, ALeavingMemberIsRemovedInGoodOrder) {
    for_seeds(2, 9, [](uint64_t seed, uint32_t nodes) {
        Trial run(seed, nodes);
        run.invariants.never_down({0, 1, 2, 3, 4, 5, 6, 7, 8});
        run.start_all();
        ASSERT_TRUE(run.agree_within(10 * kSecond)) << run.simulation.picture();
        for (const uint32_t slot : run.random_side(1 + static_cast<uint32_t>(run.random.below(nodes - 1)))) {
            run.simulation.leave(slot);
        }
        EXPECT_TRUE(run.agree_within(15 * kSecond)) << run.simulation.picture();
        expect_sound(run);
    });
}

// The leader must learn from a message that they have gone, not from missing heartbeats.
TEST(ClusterSim, LeavingALargeClusterIsNotTakenForACrash) {
    Trial run(1, 50);
    run.start_all();
    ASSERT_TRUE(run.agree_within(10 * kSecond)) << run.simulation.picture();
    run.simulation.on_event = [](const Life &, const ClusterEvent &event) {
        EXPECT_NE(event.kind, ClusterEvent::Kind::member_unreachable) << event.member.node.address.text();
    };
    for (const uint32_t slot : {0, 17, 34, 49}) {
        run.simulation.leave(slot);
        EXPECT_TRUE(run.agree_within(10 * kSecond)) << run.simulation.picture();
    }
    expect_sound(run);
}

TEST(ClusterSim, OneSideOfASplitSurvives) {
    for_seeds(2, 9, [](uint64_t seed, uint32_t nodes) {
        ClusterSettings settings;
        settings.downing.grace_period = 0;
        Trial run(seed, nodes, {}, settings);
        run.start_all();
        ASSERT_TRUE(run.agree_within(10 * kSecond)) << run.simulation.picture();
        std::vector<uint32_t> side = run.random_side(1 + static_cast<uint32_t>(run.random.below(nodes - 1)));
        std::vector<uint32_t> other = run.others(side);
        const bool has_lowest = std::find(side.begin(), side.end(), 0u) != side.end();
        const bool wins = side.size() > other.size() || (side.size() == other.size() && has_lowest);
        const std::vector<uint32_t> &winners = wins ? side : other;
        run.invariants.never_down({winners.begin(), winners.end()});
        run.simulation.network.split(side, other);
        run.simulation.scheduler.run_for(25 * kSecond);
        for (uint32_t slot = 0; slot < nodes; ++slot) {
            const bool winner = std::find(winners.begin(), winners.end(), slot) != winners.end();
            EXPECT_EQ(run.simulation.active(slot), winner) << run.simulation.picture();
        }
        run.simulation.network.mend_all();
        EXPECT_TRUE(run.agree_within(10 * kSecond)) << run.simulation.picture();
        expect_sound(run);
    });
}

TEST(ClusterSim, AShortSplitHealsWithoutLoss) {
    for_seeds(2, 9, [](uint64_t seed, uint32_t nodes) {
        ClusterSettings settings;
        settings.downing.stable_after = 10 * kSecond;
        Trial run(seed, nodes, {}, settings);
        run.invariants.never_down({0, 1, 2, 3, 4, 5, 6, 7, 8});
        run.start_all();
        ASSERT_TRUE(run.agree_within(10 * kSecond)) << run.simulation.picture();
        const std::vector<uint32_t> side = run.random_side(1 + static_cast<uint32_t>(run.random.below(nodes - 1)));
        run.simulation.network.split(side, run.others(side));
        run.simulation.scheduler.run_for(static_cast<Nanos>(1 + run.random.below(10)) * kSecond);
        run.simulation.network.mend_all();
        EXPECT_TRUE(run.agree_within(15 * kSecond)) << run.simulation.picture();
        expect_sound(run);
    });
}

// Each node is alone on its side, and no side wins.
TEST(ClusterSim, AMomentWithoutAnyNetworkEndsNoNode) {
    for_seeds(3, 9, [](uint64_t seed, uint32_t nodes) {
        ClusterSettings settings;
        settings.downing.stable_after = 0;
        Trial run(seed, nodes, {}, settings);
        run.start_all();
        ASSERT_TRUE(run.agree_within(10 * kSecond)) << run.simulation.picture();
        run.invariants.never_down({0, 1, 2, 3, 4, 5, 6, 7, 8});
        for (uint32_t slot = 0; slot < nodes; ++slot) {
            run.simulation.network.split({slot}, run.others({slot}));
        }
        run.simulation.scheduler.run_for(static_cast<Nanos>(5 + run.random.below(55)) * kSecond);
        run.simulation.network.mend_all();
        EXPECT_TRUE(run.agree_within(30 * kSecond)) << run.simulation.picture();
        expect_sound(run);
    });
}

TEST(ClusterSim, APausedNodeSuspectsNoOther) {
    for_seeds(3, 9, [](uint64_t seed, uint32_t nodes) {
        ClusterSettings settings;
        settings.downing.stable_after = 10 * kSecond;
        Trial run(seed, nodes, {}, settings);
        run.invariants.never_down({0, 1, 2, 3, 4, 5, 6, 7, 8});
        run.start_all();
        ASSERT_TRUE(run.agree_within(10 * kSecond)) << run.simulation.picture();
        const uint32_t victim = static_cast<uint32_t>(run.random.below(nodes));
        run.simulation.pause(victim);
        run.simulation.scheduler.run_for(static_cast<Nanos>(1 + run.random.below(9)) * kSecond);
        run.simulation.resume(victim);
        run.simulation.scheduler.run_for(3 * kSecond);
        EXPECT_TRUE(run.agree_within(10 * kSecond)) << run.simulation.picture();
        expect_sound(run);
    });
}

TEST(ClusterSim, TheSameSeedGivesTheSameHistory) {
    const auto history = [](uint64_t seed) {
        NetworkSettings network;
        network.loss = 0.1;
        Trial run(seed, 5, network);
        run.start_all();
        run.simulation.scheduler.run_for(10 * kSecond);
        run.simulation.crash(2);
        run.simulation.scheduler.run_for(20 * kSecond);
        return run.simulation.history;
    };
    EXPECT_EQ(history(1), history(1));
    EXPECT_EQ(history(2), history(2));
    EXPECT_NE(history(1), history(2));
}

using Links = std::vector<std::pair<uint32_t, uint32_t>>;

// Drops the packets from the first node of each pair to the second one. Returns the nodes that have ended after the
// time.
std::vector<uint32_t> ended_by(uint32_t nodes, const Links &links, Nanos time, const ClusterSettings &settings = {}) {
    Trial run(1, nodes, {}, settings);
    run.start_all();
    EXPECT_TRUE(run.agree_within(20 * kSecond));
    for (const auto &[from, to] : links) {
        run.simulation.network.cut(from, to);
    }
    run.simulation.scheduler.run_for(time);
    run.simulation.network.mend_all();
    EXPECT_TRUE(run.agree_within(30 * kSecond)) << run.simulation.picture();
    run.simulation.scheduler.run_for(15 * kSecond);
    expect_sound(run);
    std::vector<uint32_t> ended = run.others({});
    std::erase_if(ended, [&run](uint32_t slot) { return run.simulation.active(slot); });
    return ended;
}

TEST(ClusterSim, OneEndOfABrokenLinkIsRemoved) {
    EXPECT_EQ(ended_by(3, {{0, 2}, {2, 0}}, 30 * kSecond), std::vector<uint32_t>{2});
    EXPECT_EQ(ended_by(5, {{3, 0}}, 30 * kSecond), std::vector<uint32_t>{3});
}

TEST(ClusterSim, ABrokenLinkIsFoundThoughNeitherEndMonitorsTheOther) {
    ClusterSettings settings;
    settings.monitors_per_member = 2;
    for (uint32_t other = 1; other <= 5; ++other) {  // only four have a place near node 0 in the ring
        EXPECT_EQ(ended_by(6, {{0, other}}, 35 * kSecond, settings), std::vector{other});
    }
}

TEST(ClusterSim, TheMemberWithTheMostBrokenLinksIsRemovedEvenIfItLeads) {
    EXPECT_EQ(ended_by(7, {{0, 3}, {3, 0}, {0, 5}, {5, 0}}, 30 * kSecond), std::vector<uint32_t>{0});
}

TEST(ClusterSim, ALinkThatRecoversOrManualDowningRemovesNoMember) {
    EXPECT_TRUE(ended_by(4, {{1, 2}, {2, 1}}, 15 * kSecond).empty());
    ClusterSettings manual;
    manual.downing.strategy = DowningStrategy::manual;
    EXPECT_TRUE(ended_by(4, {{1, 2}, {2, 1}}, 60 * kSecond, manual).empty());
}

TEST(ClusterSim, ADeafNodeDoesNotEndTheOthers) {
    for (const uint64_t seed : sim_seeds()) {
        for (const uint32_t nodes : {3u, 5u, 20u}) {
            ClusterSettings settings;
            settings.downing.grace_period = 0;
            Trial run(seed, nodes, {}, settings);
            run.start_all();
            ASSERT_TRUE(run.agree_within(20 * kSecond));
            const uint32_t deaf = run.random_side(1).front();
            for (const uint32_t other : run.others({deaf})) {
                run.simulation.network.cut(other, deaf);
            }
            run.simulation.scheduler.run_until(run.simulation.scheduler.now().mono + 120 * kSecond,
                                               [&] { return !run.simulation.active(deaf); });
            for (uint32_t slot = 0; slot < nodes; ++slot) {
                EXPECT_EQ(run.simulation.active(slot), slot != deaf)
                    << "node " << slot << " of " << nodes << ", seed " << seed;
            }
            EXPECT_TRUE(run.agree_within(20 * kSecond));
            expect_sound(run);
        }
    }
}

}  // namespace
}  // namespace motet
