// Members whose end is certain: they are removed at once, and no proof lets two sides continue.
#include <gtest/gtest.h>

#include <functional>
#include <utility>

#include "tests/sim/invariants.h"

namespace motet {
namespace {

// A cluster with the default settings, in which the first nodes have been up for a while. Two more can start later.
struct ClusterWithDeaths {
    ClusterWithDeaths(uint64_t seed, uint32_t nodes, ClusterSettings settings = ClusterSettings::from(Config()).value())
        : simulation(seed, nodes + 2, std::move(settings), {}), invariants(simulation) {
        simulation.add_checker(invariants);
        simulation.settings().seeds.resize(std::min(nodes, 2u));
        for (uint32_t slot = 0; slot < nodes; ++slot) {
            simulation.start(slot);
        }
        run_for(15 * kSecond + static_cast<Nanos>(seed) * 137 * kMillisecond);
        EXPECT_TRUE(simulation.agreed()) << simulation.picture();
    }
    ~ClusterWithDeaths() {
        for (const Violation &violation : invariants.violations()) {
            ADD_FAILURE() << violation.text();
        }
    }

    void run_for(Nanos time) { simulation.scheduler.run_for(time); }
    const Membership &machine(uint32_t slot) const { return *simulation.life(slot).machine; }
    uint64_t uid(uint32_t slot) const { return machine(slot).self().uid; }

    // Whether a node may act, and may continue the work of a member.
    bool may_take_over(uint32_t slot, uint64_t from) const {
        const Now now{simulation.life(slot).clock.local(simulation.scheduler.now().mono), 0};
        const Result<Nanos> wait = machine(slot).takeover_wait(now, from);
        return wait.ok() && wait.value() == 0 && machine(slot).quorum_lease().valid_until() > now.mono;
    }

    ClusterSimulation simulation;
    Invariants invariants;
};

// All others end, the one with the lowest address included. In the second round, the quorum lease is long.
TEST(DeadMembers, LastMemberTakesOverWithoutAVote) {
    ClusterSettings settings = ClusterSettings::from(Config()).value();
    for (const Nanos lease : {settings.quorum_lease.duration, 60 * kSecond}) {
        settings.quorum_lease.duration = lease;
        for (uint64_t seed = 1; seed <= 12; ++seed) {
            const auto last = static_cast<uint32_t>(1 + seed % 4);
            ClusterWithDeaths cluster(seed, last + 1, settings);
            const uint64_t first = cluster.uid(0);
            for (uint32_t slot = 0; slot < last; ++slot) {
                cluster.simulation.kill(slot);
            }
            cluster.run_for(2500 * kMillisecond);
            EXPECT_TRUE(cluster.may_take_over(last, first)) << "seed " << seed << "\n" << cluster.simulation.picture();
            cluster.run_for(100 * kSecond);
            EXPECT_TRUE(cluster.simulation.agreed()) << "seed " << seed;
        }
    }
}

TEST(DeadMembers, OneWitnessIsEnoughForAll) {
    for (uint64_t seed = 1; seed <= 5; ++seed) {
        ClusterWithDeaths cluster(seed, 7);
        const uint64_t first = cluster.uid(0);
        cluster.simulation.kill(0, {6});
        cluster.run_for(2500 * kMillisecond);
        for (uint32_t slot = 1; slot < 7; ++slot) {
            EXPECT_TRUE(cluster.may_take_over(slot, first)) << "seed " << seed << ", node " << slot;
        }
    }
}

TEST(DeadMembers, NextInstanceShortensTheTakeover) {
    ClusterWithDeaths cluster(1, 3);
    const uint64_t previous = cluster.uid(2);
    cluster.simulation.crash(2);
    cluster.simulation.start(2);
    cluster.run_for(3 * kSecond);
    EXPECT_TRUE(cluster.may_take_over(0, previous)) << cluster.simulation.picture();
}

// Behind NAT, the previous instance may still run.
TEST(DeadMembers, NextInstanceThatListensElsewhereProvesNothing) {
    for (const auto &[key, value] : {std::pair{"remote.bind-host", "*"}, std::pair{"remote.bind-port", "2552"}}) {
        Config config;
        ASSERT_TRUE(config.set(key, value).ok());
        ClusterWithDeaths cluster(1, 3);
        cluster.simulation.settings().listens_at_address = ClusterSettings::from(config).value().listens_at_address;
        const uint64_t previous = cluster.uid(2);
        cluster.simulation.crash(2);
        cluster.simulation.start(2);
        cluster.run_for(3 * kSecond);
        EXPECT_FALSE(cluster.may_take_over(0, previous)) << key;
        cluster.run_for(30 * kSecond);
        EXPECT_TRUE(cluster.may_take_over(0, previous) && cluster.simulation.agreed()) << key;
    }
}

// The dead have removed node 2 and admitted others, which it does not know.
TEST(DeadMembers, LateProofDoesNotSaveTheLosingSide) {
    ClusterWithDeaths cluster(1, 3);
    cluster.simulation.network.split({2}, {0, 1, 3, 4});
    cluster.run_for(15 * kSecond);
    cluster.simulation.start(3);
    cluster.simulation.start(4);
    cluster.run_for(10 * kSecond);
    cluster.simulation.kill(0);
    cluster.simulation.kill(1);
    cluster.run_for(100 * kSecond);
    EXPECT_FALSE(cluster.simulation.active(2));
    EXPECT_TRUE(cluster.simulation.agreed()) << cluster.simulation.picture();
}

// Two of the larger side die at any moment of a split, and only the smaller side gets the proof.
TEST(DeadMembers, ProofsDuringASplitNeverLetBothWin) {
    for (uint64_t seed = 1; seed <= 24; ++seed) {
        ClusterWithDeaths cluster(seed, 5);
        cluster.simulation.network.split({0, 1}, {2, 3, 4});
        cluster.run_for(static_cast<Nanos>(seed) * 500 * kMillisecond);
        cluster.simulation.kill(3, {0, 1});
        cluster.simulation.kill(4, {0, 1});
        cluster.run_for(100 * kSecond);
        EXPECT_FALSE(cluster.simulation.active(0)) << "seed " << seed << "\n" << cluster.simulation.picture();
    }
}

TEST(DeadMembers, RestartDuringASplitKeepsItsVote) {
    ClusterWithDeaths cluster(1, 3);
    cluster.simulation.network.split({0}, {1, 2});
    cluster.simulation.kill(2);
    cluster.run_for(500 * kMillisecond);
    cluster.simulation.start(2);
    cluster.run_for(100 * kSecond);
    EXPECT_FALSE(cluster.simulation.active(0));
    EXPECT_TRUE(cluster.simulation.active(1) && cluster.simulation.agreed()) << cluster.simulation.picture();
}

// Node 0 has removed node 1 and admitted two others. Its next instance reaches only node 1.
TEST(DeadMembers, RestartDoesNotReviveTheLosingSide) {
    ClusterWithDeaths cluster(1, 2);
    ClusterSimulation &simulation = cluster.simulation;
    simulation.network.split({1}, {0, 2, 3});
    cluster.run_for(15 * kSecond);
    simulation.start(2);
    simulation.start(3);
    cluster.run_for(10 * kSecond);
    simulation.crash(0);
    simulation.network.mend_all();
    simulation.network.split({0, 1}, {2, 3});
    simulation.start(0);
    cluster.run_for(100 * kSecond);
    EXPECT_FALSE(simulation.active(0) || simulation.active(1)) << simulation.picture();
    EXPECT_TRUE(simulation.active(2) && simulation.agreed()) << simulation.picture();
}

// For node 1, the history looks like the one above. Only an operator can tell them apart.
TEST(DeadMembers, AfterALateRestartOfOneOfTwoAnOperatorLetsTheOtherContinue) {
    ClusterWithDeaths cluster(1, 2);
    ClusterSimulation &simulation = cluster.simulation;
    const uint64_t previous = cluster.uid(0);
    std::string log;
    simulation.on_log = [&log](const Life &, const WriteLog &line) { log += line.text; };
    simulation.crash(0);
    cluster.run_for(20 * kSecond);
    simulation.start(0);
    cluster.run_for(30 * kSecond);
    EXPECT_FALSE(cluster.may_take_over(1, previous));
    EXPECT_NE(log.find("motet down " + simulation.address(0).text()), std::string::npos) << log;
    simulation.down(0, 1);
    cluster.run_for(5 * kSecond);
    EXPECT_TRUE(cluster.may_take_over(1, previous));
    EXPECT_TRUE(simulation.active(0) && simulation.agreed()) << simulation.picture();
}

// Each instance of node 0 gives up its join, and is started again.
TEST(DeadMembers, StrandedSideEndsAlthoughNodesKeepJoining) {
    ClusterWithDeaths cluster(1, 2);
    cluster.simulation.crash(0);
    cluster.run_for(10 * kSecond);
    for (int attempt = 0; attempt < 6 && cluster.simulation.active(1); ++attempt) {
        cluster.simulation.crash(0);
        cluster.simulation.start(0);
        cluster.run_for(20 * kSecond);
    }
    EXPECT_FALSE(cluster.simulation.active(1)) << cluster.simulation.picture();
}

TEST(DeadMembers, LongerWindowGivesARestartMoreTimeIfAllMembersHaveIt) {
    for (const bool all : {true, false}) {
        const ClusterSettings usual = ClusterSettings::from(Config()).value();
        ClusterSettings patient = usual;
        patient.downing.stable_after = 60 * kSecond;
        ClusterWithDeaths cluster(1, 1, all ? patient : usual);
        ClusterSimulation &simulation = cluster.simulation;
        patient.seeds = simulation.settings().seeds;
        simulation.settings() = patient;
        simulation.start(1);
        cluster.run_for(10 * kSecond);
        const uint64_t previous = cluster.uid(0);
        simulation.crash(0);
        cluster.run_for(40 * kSecond);
        simulation.start(0);
        cluster.run_for(10 * kSecond);
        EXPECT_EQ(cluster.may_take_over(1, previous), all) << simulation.picture();
    }
}

// The next instance has the lowest address, so it leads as soon as it is up.
TEST(DeadMembers, NextInstanceOfTheLeaderShortensTheTakeover) {
    for (uint64_t seed = 1; seed <= 5; ++seed) {
        ClusterWithDeaths cluster(seed, 3);
        const uint64_t previous = cluster.uid(0);
        cluster.simulation.crash(0);
        cluster.simulation.start(0);
        cluster.run_for(2500 * kMillisecond);
        EXPECT_TRUE(cluster.may_take_over(1, previous)) << "seed " << seed << "\n" << cluster.simulation.picture();
    }
}

// Three members restart through a fourth, which dies too. Node 0 gets all proofs, and knows none of the new instances.
TEST(DeadMembers, RestartedMembersAloneDoNotContinueBesideTheSurvivor) {
    for (uint64_t seed = 1; seed <= 6; ++seed) {
        ClusterWithDeaths cluster(seed, 5);
        ClusterSimulation &simulation = cluster.simulation;
        simulation.network.split({0}, {1, 2, 3, 4});
        simulation.settings().seeds = {simulation.address(4)};
        for (uint32_t slot = 1; slot <= 3; ++slot) {
            simulation.kill(slot, {0}, 1500 * kMillisecond);
            simulation.start(slot);
        }
        cluster.run_for(1400 * kMillisecond);
        simulation.kill(4, {0});
        cluster.run_for(150 * kSecond);
        EXPECT_TRUE(simulation.active(0) && simulation.agreed()) << "seed " << seed << "\n" << simulation.picture();
    }
}

// Nodes 0 and 1 survive the same history. Node 1 misses the removal, loses node 0, and meets the new instances.
TEST(DeadMembers, VoteOfAMemberThatWasDeclaredDownIsNotInheritedLater) {
    for (uint64_t seed = 1; seed <= 6; ++seed) {
        ClusterWithDeaths cluster(seed, 5);
        ClusterSimulation &simulation = cluster.simulation;
        const uint64_t replaced = cluster.uid(2);
        const auto run_until = [&](const std::function<bool()> &condition) {
            return simulation.scheduler.run_until(simulation.scheduler.now().mono + 10 * kSecond, condition);
        };
        simulation.network.split({0, 1}, {2, 3, 4});
        simulation.settings().seeds = {simulation.address(4)};
        for (uint32_t slot = 2; slot <= 3; ++slot) {
            simulation.kill(slot, {0, 1}, 1500 * kMillisecond);
            simulation.start(slot);
        }
        cluster.run_for(1400 * kMillisecond);
        simulation.kill(4, {0, 1});
        ASSERT_TRUE(run_until([&] { return cluster.machine(1).state().known(replaced)->successor == kNoSuccessor; }));
        simulation.network.cut(0, 1);
        ASSERT_TRUE(run_until([&] { return cluster.machine(0).state().was_removed(replaced); }));
        simulation.network.mend_all();
        simulation.network.split({0}, {1, 2, 3});
        cluster.run_for(150 * kSecond);
        EXPECT_TRUE(simulation.active(0) && !simulation.active(1)) << "seed " << seed << "\n" << simulation.picture();
    }
}

// Nine programs change their data about once a second each.
TEST(MemberData, ChangesDelayNeitherAJoinNorALeave) {
    for (uint64_t seed = 1; seed <= 5; ++seed) {
        ClusterWithDeaths cluster(seed, 10);
        ClusterSimulation &simulation = cluster.simulation;
        uint32_t step = 0;
        const auto change_for = [&](Nanos time) {
            for (Nanos passed = 0; passed < time; passed += 100 * kMillisecond) {
                ++step;
                simulation.set_data(step % 9, "sessions", std::to_string(step));
                cluster.run_for(100 * kMillisecond);
            }
        };
        change_for(3 * kSecond);
        simulation.start(10);
        change_for(3 * kSecond);
        EXPECT_EQ(cluster.machine(10).state().own()->status, MemberStatus::up) << "seed " << seed;
        const uint64_t leaver = cluster.uid(9);
        simulation.leave(9);
        change_for(9 * kSecond);
        EXPECT_TRUE(cluster.machine(0).state().was_removed(leaver)) << "seed " << seed;
        cluster.run_for(5 * kSecond);
        EXPECT_TRUE(simulation.agreed()) << simulation.picture();
    }
}

TEST(DeadMembers, ProofMustNameAnotherMember) {
    ClusterWithDeaths cluster(1, 2);
    Membership &machine = *cluster.simulation.life(0).machine;
    const Address other = cluster.simulation.address(1);
    const Now now{cluster.simulation.life(0).clock.local(cluster.simulation.scheduler.now().mono), 0};
    EXPECT_EQ(machine.confirm_dead(now, machine.self()).code(), Code::INVALID);
    EXPECT_EQ(machine.confirm_dead(now, {other, cluster.uid(1) + 1}).code(), Code::NOT_FOUND);
    EXPECT_EQ(machine.confirm_dead(now, {other, cluster.uid(0)}).code(), Code::NOT_FOUND);
    EXPECT_EQ(machine.confirm_dead(now, {cluster.simulation.address(2), 0}).code(), Code::NOT_FOUND);
    EXPECT_FALSE(machine.state().find(cluster.uid(1))->dead);
}

}  // namespace
}  // namespace motet
