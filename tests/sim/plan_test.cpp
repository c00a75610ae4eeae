// Plans: their text, how they are made, run and shortened; every plan that has ever failed; mutants for every rule.
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <sstream>

#include "tests/sim/run.h"
#include "tests/sim/shrink.h"
#include "tests/sim/swarm.h"

namespace motet {
namespace {

TEST(Plan, IsReadBackFromItsText) {
    for (uint64_t seed = 1; seed <= 300; ++seed) {
        const Plan plan = make_plan(seed);
        const Result<Plan> read = Plan::parse(plan.text());
        ASSERT_TRUE(read.ok()) << read.status().message();
        EXPECT_EQ(read.value(), plan) << plan.text();
    }
}

TEST(Plan, SaysWhatIsWrongWithItsText) {
    for (const std::string line :
         {"nodes 0", "nodes", "nodes 3 4", "seed x", "grace long", "loss a", "at 1s", "at 1s hop", "at 1 crash",
          "at -1s crash", "at 1s crash nodes=7", "at 1s crash nodes=x", "at 1s crash node=1", "at 1s crash nodes",
          "restart maybe", "weather fine"}) {
        const Result<Plan> plan = Plan::parse("nodes 3\n# a comment\n" + line);
        ASSERT_FALSE(plan.ok()) << line;
        EXPECT_EQ(plan.status().code(), Code::BAD_VALUE);
        EXPECT_NE(plan.status().message().find("line 3"), std::string::npos) << plan.status().message();
        EXPECT_NE(plan.status().message().find(line), std::string::npos) << plan.status().message();
    }
}

TEST(Plan, ASeedAlwaysMakesTheSamePlanAndHistory) {
    for (uint64_t seed = 1; seed <= 10; ++seed) {
        const Plan plan = make_plan(seed);
        EXPECT_EQ(plan, make_plan(seed));
        EXPECT_EQ(run(plan).history, run(plan).history);
    }
    EXPECT_NE(run(make_plan(1)).history, run(make_plan(2)).history);
}

// The gossip of a new member can arrive before the news of its join.
TEST(Plan, NodesThatStartTogetherAreNotLoggedAsRemoved) {
    std::string log;
    const Preparation logged{[&log](ClusterSimulation &simulation, Invariants &) {
        simulation.on_log = [&log](const Life &, const WriteLog &line) { log += line.text + "\n"; };
    }};
    const Plan plan = Plan::parse("nodes 30\nheal 10s\nat 0ms start nodes=0-29 for=4s").value();
    EXPECT_TRUE(run(plan, logged).violations.empty());
    EXPECT_NE(log.find("it may have joined just now"), std::string::npos) << log;
    EXPECT_EQ(log.find("no longer a member"), std::string::npos) << log;
}

// Runs a few plans, for the sanitizers. motet_sim runs the others.
TEST(Plan, TheSwarmViolatesNothing) {
    for (uint64_t seed = 1; seed <= 50; ++seed) {
        const Outcome outcome = run(make_plan(seed));
        ASSERT_TRUE(outcome.violations.empty()) << "scripts/sim --plans 1 --seed " << seed << "\n"
                                                << outcome.violations.front().text();
    }
}

Result<Plan> read_plan(const std::filesystem::path &path) {
    std::ifstream stream(path);
    std::stringstream text;
    text << stream.rdbuf();
    return Plan::parse(text.str());
}

TEST(Plan, WhatOnceFailedDoesNotFailAgain) {
    size_t plans = 0;
    for (const auto &entry : std::filesystem::directory_iterator("tests/sim/corpus")) {
        const Result<Plan> plan = read_plan(entry.path());
        ASSERT_TRUE(plan.ok()) << entry.path() << ": " << plan.status().message();
        const Outcome outcome = run(plan.value());
        EXPECT_TRUE(outcome.violations.empty()) << entry.path() << ": " << outcome.violations.front().text();
        ++plans;
    }
    EXPECT_GT(plans, 0u);
}

// Mutants: each makes one error, and the rule for it must find the error.

// Four nodes that join, and then these faults.
Plan with(std::vector<Fault> faults, Nanos heal = 30 * kSecond) {
    Plan plan;
    plan.nodes = 4;
    plan.heal = heal;
    plan.faults = {{.verb = Verb::start, .nodes = {0, 1, 2, 3}, .duration = kSecond}};
    plan.faults.insert(plan.faults.end(), faults.begin(), faults.end());
    return plan;
}

bool notices(const std::string &invariant, const Plan &plan, const Preparation &mutation) {
    EXPECT_TRUE(run(plan).violations.empty()) << "without the mutation";
    for (const Violation &violation : run(plan, mutation).violations) {
        if (violation.invariant == invariant) {
            return true;
        }
    }
    return false;
}

Preparation tampering(std::function<void(Member &)> change) {
    return {[change](ClusterSimulation &simulation, Invariants &) {
        simulation.tamper = [change](Gossip &gossip) {
            for (PackedMember &packed : gossip.members) {
                Member member = unpack(packed).value();
                change(member);
                packed = pack(member);
            }
        };
    }};
}

Preparation with_settings(std::function<void(ClusterSettings &)> change) {
    return {[change](ClusterSimulation &simulation, Invariants &) { change(simulation.settings()); }};
}

Preparation with_limits(std::function<void(Invariants::Limits &)> change) {
    return {[change](ClusterSimulation &, Invariants &invariants) { change(invariants.limits); }};
}

const Fault kCrash{.at = 15 * kSecond, .verb = Verb::crash, .nodes = {2}};

TEST(PlanMutant, AnInstanceThatGoesBackIsNoticed) {
    EXPECT_TRUE(notices("a member only moves forward", with({}), {[](ClusterSimulation &simulation, Invariants &) {
                            simulation.scheduler.at(20 * kSecond, [&simulation] {
                                const uint64_t uid = simulation.life(2).machine->self().uid;
                                simulation.crash(2);
                                simulation.start(2, uid);
                            });
                        }}));
}

TEST(PlanMutant, AStatusThatIsSkippedIsNoticed) {
    EXPECT_TRUE(notices("statuses follow their order", with({}), tampering([](Member &member) {
                            member.status = member.status == MemberStatus::up ? MemberStatus::exiting : member.status;
                        })));
}

TEST(PlanMutant, AFalseProofOfDeathIsNoticed) {
    EXPECT_TRUE(notices("only ended processes are marked as dead", with({}),
                        tampering([](Member &member) { member.dead = member.status == MemberStatus::up; })));
}

TEST(PlanMutant, ARaisedIncarnationIsNoticed) {
    EXPECT_TRUE(notices("only a member itself raises its incarnation", with({}),
                        tampering([](Member &member) { member.incarnation += 1; })));
}

TEST(PlanMutant, TwoInstancesAtOneAddressAreNoticed) {
    const Fault restart{.at = 15 * kSecond, .verb = Verb::restart, .nodes = {2}, .by = kSecond};
    EXPECT_TRUE(notices(
        "each address has one instance", with({restart}), {[](ClusterSimulation &simulation, Invariants &invariants) {
            invariants.limits.two_lives_until_converged = false;
            simulation.tamper = [](Gossip &gossip) {
                std::erase_if(gossip.members, [](const PackedMember &packed) { return unpack(packed).value().gone(); });
            };
        }}));
}

TEST(PlanMutant, AnAgeGivenTwiceIsNoticed) {
    EXPECT_TRUE(notices("ages are unique", with({}),
                        tampering([](Member &member) { member.up_number = std::min(member.up_number, 1u); })));
}

TEST(PlanMutant, AnUnconvergedPromotionIsNoticed) {
    EXPECT_TRUE(notices("a leader acts only with convergence", with({}),
                        tampering([](Member &member) { member.status = std::max(member.status, MemberStatus::up); })));
}

TEST(PlanMutant, AWeakFingerprintIsNoticed) {
    EXPECT_TRUE(notices("equal fingerprints mean equal states", with({}),
                        with_limits([](Invariants::Limits &limits) { limits.fingerprint_bits = 1; })));
}

TEST(PlanMutant, AFalseSeenIsNoticed) {
    EXPECT_TRUE(notices("seen states were received", with({}), {[](ClusterSimulation &simulation, Invariants &) {
                            simulation.tamper = [](Gossip &gossip) { gossip.seen.assign(gossip.seen.size(), 0xff); };
                        }}));
}

TEST(PlanMutant, APacketAboveTheCapIsNoticed) {
    EXPECT_TRUE(notices("packets are within their size limit", with({}),
                        with_limits([](Invariants::Limits &limits) { limits.packet = 200; })));
}

TEST(PlanMutant, AReturnThatIsHeldBackForLongIsNoticed) {
    Plan plan =
        with({{.at = 15 * kSecond, .verb = Verb::flap, .nodes = {2}, .by = 8 * kSecond, .duration = 80 * kSecond}},
             100 * kSecond);
    plan.stable_after = 30 * kSecond;
    EXPECT_TRUE(notices("MemberReachable follows in time", plan,
                        with_limits([](Invariants::Limits &limits) { limits.hold = kSecond; })));
}

TEST(PlanMutant, AFirstReturnThatIsNotToldIsNoticed) {
    Plan plan = with({{.at = 15 * kSecond, .verb = Verb::split, .nodes = {2}, .duration = 8 * kSecond}}, 40 * kSecond);
    plan.stable_after = 30 * kSecond;
    EXPECT_TRUE(notices("MemberReachable follows in time", plan, {[](ClusterSimulation &simulation, Invariants &) {
                            simulation.swallow = [](const ClusterEvent &event) {
                                return event.kind == ClusterEvent::Kind::member_reachable;
                            };
                        }}));
}

TEST(PlanMutant, TooFewSuspicionsAreNoticed) {
    EXPECT_TRUE(notices("unreachable members have enough suspicions", with({kCrash}),
                        with_limits([](Invariants::Limits &limits) { limits.suspecters = 4; })));
}

TEST(PlanMutant, ASuspicionAfterAPauseIsNoticed) {
    const Fault pause{.at = 15 * kSecond, .verb = Verb::pause, .nodes = {2}, .duration = 7 * kSecond};
    Plan plan = with({pause});
    plan.stable_after = 10 * kSecond;
    EXPECT_TRUE(notices("a paused node suspects no other node", plan,
                        with_settings([](ClusterSettings &settings) { settings.pause_guard = 1000 * kSecond; })));
}

TEST(PlanMutant, AFalseDownIsNoticed) {
    EXPECT_TRUE(
        notices("healthy members are not declared down", with({}), {[](ClusterSimulation &simulation, Invariants &) {
                    simulation.scheduler.at(20 * kSecond, [&simulation] { simulation.down(2, 0); });
                }}));
}

TEST(PlanMutant, ALostEventIsNoticed) {
    EXPECT_TRUE(notices(
        "the events lead to the current state", with({}), {[](ClusterSimulation &simulation, Invariants &) {
            simulation.swallow = [](const ClusterEvent &event) { return event.kind == ClusterEvent::Kind::member_up; };
        }}));
}

TEST(PlanMutant, SidesThatDecideDifferentlyAreNoticed) {
    Plan plan = with({{.at = 20 * kSecond, .verb = Verb::split, .nodes = {0}, .duration = 30 * kSecond}}, 50 * kSecond);
    plan.faults.front() = {.verb = Verb::start, .nodes = {0}};
    plan.faults.push_back({.at = 2 * kSecond, .verb = Verb::start, .nodes = {1, 2, 3}});
    EXPECT_TRUE(notices("at most one side survives", plan, {[](ClusterSimulation &simulation, Invariants &invariants) {
                            invariants.never_down({});
                            ClusterSettings &settings = simulation.settings();
                            settings.roles = {"core"};  // only the first node has it, and counts only itself
                            settings.downing.role = "core";
                            simulation.scheduler.at(kSecond, [&settings] {
                                settings.roles.clear();
                                settings.downing.role.clear();
                            });
                        }}));
}

// Node 2 is cut off and removed. It then declares node 0 down, but has no quorum for that, and ends soon after.
bool notices_a_loser_that_waits(const Preparation &mutation) {
    const Plan plan = Plan::parse("nodes 3\ngrace 30s\nheal 100s\nat 0s start nodes=0-2\n"
                                  "at 15s split nodes=2 for=85s\nat 35s crash nodes=1")
                          .value();
    const auto run_with = [&plan](const Preparation &more) {
        return run(plan, {[&more](ClusterSimulation &simulation, Invariants &invariants) {
                       simulation.scheduler.at(37 * kSecond, [&simulation] { simulation.down(0, 2); });
                       if (more.apply) {
                           more.apply(simulation, invariants);
                       }
                   }});
    };
    EXPECT_TRUE(run_with({}).violations.empty()) << "without the mutation";
    const std::vector<Violation> found = run_with(mutation).violations;
    return !found.empty() && found.front().invariant == "at most one side survives";
}

TEST(PlanMutant, ALoserThatStaysTooLongIsNoticed) {
    EXPECT_TRUE(notices_a_loser_that_waits(
        {[](ClusterSimulation &, Invariants &invariants) { invariants.limits.window = 100 * kMillisecond; }}));
}

TEST(PlanMutant, ALoserThatMayStillActIsNoticed) {
    EXPECT_TRUE(notices_a_loser_that_waits({[](ClusterSimulation &simulation, Invariants &invariants) {
        invariants.allow_overlap();
        simulation.settings().quorum_lease.duration = 60 * kSecond;
    }}));
}

// Three members are up; five nodes join and become Up together. At that moment, the leader and the five lose contact
// with the other two, which have not heard of the change and are two of three. Without the electorate from before the
// change, the others are six of eight. With some seeds the five do not become Up before the split.
bool notices_a_majority_of_the_new_alone(uint64_t seed) {
    Plan plan;
    plan.seed = seed;
    plan.nodes = 8;
    plan.faults = {{.verb = Verb::start, .nodes = {0, 1, 2}},
                   {.at = 20 * kSecond, .verb = Verb::start, .nodes = {3, 4, 5, 6, 7}}};
    Nanos risen = 0;
    run(plan, {[&risen](ClusterSimulation &simulation, Invariants &) {
            simulation.on_event = [&](const Life &life, const ClusterEvent &event) {
                const bool is_up =
                    event.kind == ClusterEvent::Kind::member_up && event.member.node.address.port >= 1003;
                risen = risen == 0 && life.slot == 0 && is_up ? simulation.scheduler.now().mono : risen;
            };
        }});
    EXPECT_GT(risen, 20 * kSecond);
    plan.faults.push_back({.at = risen - 1, .verb = Verb::split, .nodes = {1, 2}, .duration = 30 * kSecond});
    const Preparation forgetting = tampering([](Member &member) { member.elders = 0; });
    return notices("at most one side survives", plan, {[&](ClusterSimulation &simulation, Invariants &invariants) {
                       invariants.never_down({});  // otherwise this rule would fail first
                       forgetting.apply(simulation, invariants);
                   }});
}

TEST(PlanMutant, AMajorityOfTheNewAloneIsNoticed) {
    bool noticed = false;
    for (uint64_t seed = 1; seed <= 30 && !noticed; ++seed) {
        noticed = notices_a_majority_of_the_new_alone(seed);
    }
    EXPECT_TRUE(noticed);
}

// The first member is then paused. It believes that the others wait for it for a minute.
TEST(PlanMutant, TwoNodesThatActAtOnceAreNoticed) {
    Plan plan = with({{.at = 15 * kSecond, .verb = Verb::pause, .nodes = {0}, .duration = 40 * kSecond}}, 60 * kSecond);
    plan.faults.front() = {.verb = Verb::start, .nodes = {0}};
    plan.faults.push_back({.at = 2 * kSecond, .verb = Verb::start, .nodes = {1, 2, 3}});
    EXPECT_TRUE(notices("no node takes over from one that may still act", plan,
                        {[](ClusterSimulation &simulation, Invariants &) {
                            Nanos &duration = simulation.settings().quorum_lease.duration;
                            const Nanos usual = std::exchange(duration, 60 * kSecond);
                            simulation.scheduler.at(kSecond, [&duration, usual] { duration = usual; });
                        }}));
}

TEST(PlanMutant, AnEpochThatDoesNotGrowIsNoticed) {
    const Fault pause{.at = 15 * kSecond, .verb = Verb::pause, .nodes = {2}, .duration = 40 * kSecond};
    EXPECT_TRUE(notices("a node that takes over has a higher epoch", with({pause}, 60 * kSecond),
                        {[](ClusterSimulation &simulation, Invariants &) {
                            simulation.tamper = [](Gossip &gossip) { gossip.epoch = 1; };
                        }}));
}

TEST(PlanMutant, ANodeThatNeverAgreesIsNoticed) {
    EXPECT_TRUE(notices("at the end all members agree", with({kCrash}), with_settings([](ClusterSettings &settings) {
                            settings.downing.strategy = DowningStrategy::manual;
                        })));
}

TEST(PlanMutant, ANodeThatNeverMayActIsNoticed) {
    EXPECT_TRUE(notices("at the end all members may act", with({}),
                        with_settings([](ClusterSettings &settings) { settings.quorum_lease.duration = 0; })));
}

TEST(PlanMutant, AMalformedPacketIsNoticed) {
    EXPECT_TRUE(notices("packets are valid", with({}), {[](ClusterSimulation &simulation, Invariants &) {
                            simulation.scheduler.at(20 * kSecond, [&simulation] {
                                simulation.life(2).machine->on_packet({}, simulation.address(1), PacketBytes(3));
                            });
                        }}));
}

// One of four nodes has crashed, and none of the other three has the role that counts.
TEST(PlanMutant, TheLossOfAllIsNoticed) {
    const Plan plan = with({kCrash});
    EXPECT_TRUE(notices("healthy members are not declared down", plan,
                        with_settings([](ClusterSettings &settings) { settings.downing.role = "core"; })));
}

Plan with_first_seed_restarted_alone() {
    return with({{.at = 15 * kSecond, .verb = Verb::restart, .nodes = {0}, .by = kSecond},
                 {.at = 15 * kSecond, .verb = Verb::split, .nodes = {0}, .duration = 20 * kSecond}},
                40 * kSecond);
}

TEST(PlanMutant, ASecondClusterBesideHalfOfTheSeedsIsNoticed) {
    const Plan plan = with_first_seed_restarted_alone();
    EXPECT_EQ(run(plan).clusters, 1u);
    EXPECT_TRUE(notices(
        "no cluster starts beside one with half of the seeds", plan, {[](ClusterSimulation &simulation, Invariants &) {
            simulation.scheduler.at(10 * kSecond, [&simulation] { simulation.settings().seeds.resize(1); });
        }}));
}

// The only seed node restarts without contact to the others, and founds its own cluster.
TEST(PlanMutant, ClustersThatStayApartAreNoticed) {
    Plan plan = with_first_seed_restarted_alone();
    plan.seed_nodes = 1;
    EXPECT_EQ(run(plan).clusters, 2u);
    plan.merge = true;
    EXPECT_TRUE(notices("at the end all members agree", plan,
                        with_settings([](ClusterSettings &settings) { settings.downing.merge = false; })));
}

TEST(PlanMutant, EndlessTalkIsNoticed) {
    EXPECT_TRUE(notices("at the end all members are quiet", with({}), with_settings([](ClusterSettings &settings) {
                            settings.idle_interval = settings.gossip_interval = settings.leader_interval =
                                10 * kMillisecond;
                        })));
}

TEST(Shrink, FindsTheOneFaultThatMatters) {
    Plan plan = make_plan(3, {.least_nodes = 9, .most_nodes = 9, .most_faults = 30});
    plan.faults.push_back(
        {.at = 23456 * kMillisecond, .verb = Verb::pause, .nodes = {1, 4, 8}, .duration = 7 * kSecond});
    const Plan shortest = shrink(plan, [](const Plan &candidate) {
        return std::any_of(candidate.faults.begin(), candidate.faults.end(), [](const Fault &fault) {
            return fault.verb == Verb::pause && fault.duration >= 3 * kSecond &&
                   std::count(fault.nodes.begin(), fault.nodes.end(), 4u) != 0;
        });
    });
    ASSERT_EQ(shortest.faults.size(), 1u) << shortest.text();
    EXPECT_EQ(shortest.faults[0].nodes, std::vector<uint32_t>{4});
    EXPECT_EQ(shortest.faults[0].at, 0);
    EXPECT_LT(shortest.faults[0].duration, 7 * kSecond);
    EXPECT_EQ(shortest.nodes, 5u);
}

}  // namespace
}  // namespace motet
