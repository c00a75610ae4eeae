// Whole simulated nodes with user actors. They use the same classes as a program, under a simulated clock, dispatcher
// and network.
#include <gtest/gtest.h>

#include <array>

#include "core/local/actor/context.h"
#include "core/local/message/type_table.h"
#include "core/node/simulate/simulation.h"
#include "core/remote/peer/placement.h"
#include "tests/sim/seeds.h"
#include "tests/unit/local/actor/fixture.h"

namespace motet {
namespace {

struct Pair {
    explicit Pair(uint64_t seed) : simulation(seed) {
        one = start(1);
        two = start(2);
    }

    Ptr<Node> start(uint8_t number) {
        Config config;
        EXPECT_TRUE(config.set("system.name", "Sim").ok());
        EXPECT_TRUE(config.set("log.level", "off").ok());
        EXPECT_TRUE(config.set("cluster.seed-nodes", Simulation::address(1, "Sim").text()).ok());
        Result<Ptr<Node>> node = simulation.start(number, config);
        EXPECT_TRUE(node.ok()) << node.status().message();
        return node.ok() ? node.value() : Ptr<Node>();
    }

    void note(const std::string &what) {
        history += std::to_string(simulation.scheduler.now().mono / kMicrosecond) + " us: " + what + "\n";
    }

    // Spawns an actor that records its messages and replies to them.
    Ptr<Cell> spawn(Node &node, const std::string &name) {
        auto echo = props([this, name](Context &context, const Envelope &envelope) {
            if (envelope.type() == types::terminated) {
                note(name + " was told of the end of " + envelope.sender()->path());
            } else if (envelope.type() >= types::first_user) {
                note(name + " got " + text(envelope.payload()));
                if (text(envelope.payload()) == "ping") {
                    return context.reply(envelope.type(), bytes("pong"));
                }
            }
            return Code::OK;
        });
        return node.system().spawn(*node.system().user_guardian(), echo, name).value();
    }

    bool noted(const std::string &what) const { return history.find(what) != std::string::npos; }

    bool run_until_noted(const std::string &what, Nanos most) {
        return simulation.scheduler.run_until(simulation.scheduler.now().mono + most, [&] { return noted(what); });
    }

    Simulation simulation;
    Ptr<Node> one;
    Ptr<Node> two;
    std::string history;
};

// Two nodes without a cluster, with one actor each.
struct Neighbours {
    // idle_timeout: of the second node.
    explicit Neighbours(const std::string &buffer = "20000", const std::string &idle_timeout = "5m") {
        for (const auto &[key, value] :
             {std::pair("system.name", "Sim"), std::pair("log.level", "off"), std::pair("cluster.enabled", "off"),
              std::pair("remote.system-message-buffer", buffer.c_str())}) {
            EXPECT_TRUE(config.set(key, value).ok());
        }
        one = simulation.start(1, config).value();
        EXPECT_TRUE(config.set("remote.idle-timeout", idle_timeout).ok());
        two = simulation.start(2, config).value();
        here = spawn(one);
        there = spawn(two);
    }

    static Ptr<Cell> spawn(const Ptr<Node> &node) {
        auto idle = props([](Context &, const Envelope &) { return Code::OK; });
        return node->system().spawn(*node->system().user_guardian(), idle, "", false).value();
    }

    // Creates an actor on the second node for the first one.
    Ptr<Cell> create(const std::string &type) const {
        auto actor = make_counted<Props>();
        actor->type = type;
        place_on(*actor, Simulation::address(2, "Sim"));
        return one->system().spawn(*one->system().user_guardian(), Ptr<const Props>(actor), "", false).value();
    }

    Config config;
    Simulation simulation{1};
    Ptr<Node> one;
    Ptr<Node> two;
    Ptr<Cell> here;
    Ptr<Cell> there;
};

// Nodes that come and go under new addresses must not fill the memory of a node that stays.
TEST(NodeSim, AddressesWithoutANodeAreForgotten) {
    Neighbours nodes;
    Simulation &simulation = nodes.simulation;
    const Ptr<Node> one = nodes.one;
    nodes.here->watch(*one->system().resolve(nodes.there->full_path()).value());
    nodes.there->watch(*nodes.two->system().resolve(nodes.here->full_path()).value());
    const auto known = [&] { return one->peers().value().size(); };
    Ref nobody = one->system().resolve("motet.tcp://Sim@10.0.0.9:2551/user/x").value();
    simulation.scheduler.run_for(20 * kSecond);
    EXPECT_EQ(known(), 2u);
    nobody = nullptr;
    simulation.crash(2);
    simulation.scheduler.run_for(700 * kSecond);
    ASSERT_EQ(known(), 1u);
    EXPECT_EQ(one->peers().value()[0].state, Association::State::idle);
    simulation.scheduler.run_for(3600 * kSecond);
    EXPECT_EQ(known(), 0u);
}

TEST(NodeSim, WatcherKnowsAtOnceOfAKilledProcess) {
    for (const bool is_certain : {true, false}) {  // a refused connection proves nothing
        Neighbours nodes;
        int ended = 0;
        auto count = props([&ended](Context &, const Envelope &envelope) {
            ended += envelope.type() == types::terminated ? 1 : 0;
            return Code::OK;
        });
        System &system = nodes.one->system();
        const Ptr<Cell> watcher = system.spawn(*system.user_guardian(), count, "", false).value();
        watcher->watch(*system.resolve(nodes.there->full_path()).value());
        nodes.simulation.scheduler.run_for(5 * kSecond);
        nodes.simulation.crash(2, is_certain ? std::vector<uint8_t>{1} : std::vector<uint8_t>());
        nodes.simulation.scheduler.run_for(100 * kMillisecond);
        EXPECT_EQ(ended, is_certain ? 1 : 0);
        nodes.simulation.scheduler.run_for(60 * kSecond);
        EXPECT_EQ(ended, 1);
    }
}

// The watcher's node gets no proof of its own, and a missing member prevents the removal.
TEST(NodeSim, WatcherKnowsOfADeathFromOtherMembers) {
    Pair pair(1);
    const Ptr<Node> three = pair.start(3);
    const Ptr<Node> four = pair.start(4);
    const Ptr<Cell> watched = pair.spawn(*three, "watched");
    pair.simulation.scheduler.run_for(10 * kSecond);
    pair.spawn(*pair.one, "watcher")->watch(*pair.one->system().resolve(watched->full_path()).value());
    pair.simulation.scheduler.run_for(kSecond);
    pair.simulation.crash(4);
    pair.simulation.crash(3, {2});
    EXPECT_TRUE(pair.run_until_noted("watcher was told of the end", 100 * kMillisecond));
}

TEST(NodeSim, RefusedConnectionOnlySpeedsUpTheSuspicion) {
    Pair pair(1);
    pair.simulation.scheduler.run_for(10 * kSecond);
    pair.simulation.crash(2);
    pair.simulation.scheduler.run_for(1900 * kMillisecond);
    EXPECT_TRUE(pair.one->cluster()->snapshot().unreachable.empty());
    pair.simulation.scheduler.run_for(1600 * kMillisecond);
    EXPECT_EQ(pair.one->cluster()->snapshot().unreachable.size(), 1u);
    EXPECT_EQ(pair.one->cluster()->snapshot().members.size(), 2u);
}

TEST(NodeSim, APeerThatIsQuietForAnHourIsForgottenAndMetAgain) {
    for (const char *idle_timeout : {"5m", "0s"}) {  // the second node also closes idle connections, or keeps them
        Neighbours nodes("20000", idle_timeout);
        Simulation &simulation = nodes.simulation;
        const TypeId word = nodes.one->system().types().intern("test.Word").value();
        ASSERT_EQ(nodes.two->system().types().intern("test.Word").value(), word);
        int heard = 0;
        int ended = 0;
        const auto spawn = [&](const Ptr<Node> &node) {
            auto count = props([&, word](Context &, const Envelope &envelope) {
                heard += envelope.type() == word ? 1 : 0;
                ended += envelope.type() == types::terminated ? 1 : 0;
                return Code::OK;
            });
            return node->system().spawn(*node->system().user_guardian(), count, "", false).value();
        };
        const Ptr<Cell> here = spawn(nodes.one);
        const Ptr<Cell> there = spawn(nodes.two);
        for (int turn = 1; turn <= 3; ++turn) {
            const Ptr<Cell> mortal = spawn(nodes.one);
            there->watch(*nodes.two->system().resolve(mortal->full_path()).value());
            nodes.one->system().resolve(there->full_path()).value()->tell(word, {}, here.get(), {});
            nodes.two->system().resolve(here->full_path()).value()->tell(word, {}, there.get(), {});
            simulation.scheduler.run_for(5 * kSecond);
            mortal->deliver_system(new SystemMessage{SystemKind::stop, {}});
            simulation.scheduler.run_for(5 * kSecond);
            EXPECT_EQ(heard, 2 * turn) << idle_timeout;
            EXPECT_EQ(ended, turn) << idle_timeout;
            simulation.scheduler.run_for(3700 * kSecond);
            if (idle_timeout == std::string("5m")) {
                EXPECT_TRUE(nodes.one->peers().value().empty());
            }
        }
        EXPECT_TRUE(nodes.one->system().dead_letters().counts().empty());
        EXPECT_TRUE(nodes.two->system().dead_letters().counts().empty());
    }
}

// Critical times are when unused connections are closed, and when a silent node is forgotten. The other node may also
// be a new instance by then.
TEST(NodeSim, WhatIsToldArrivesHoweverLongAllWereSilent) {
    constexpr std::array<Nanos, 4> kSilences = {30 * kSecond, 300 * kSecond, 3600 * kSecond, 3900 * kSecond};
    constexpr Nanos kAbout = 20 * kSecond;
    for (const uint64_t seed : sim_seeds(5)) {
        Random random = Random::keyed(seed, 41);
        Neighbours nodes;
        Simulation &simulation = nodes.simulation;
        std::array<Ptr<Node>, 2> node = {nodes.one, nodes.two};
        std::array<Ptr<Cell>, 2> actor;
        std::array<Ref, 2> other;  // refs to the actor on the other node
        std::array<int, 2> heard = {};
        const TypeId word = node[0]->system().types().intern("test.Word").value();
        const auto populate = [&](size_t here) {
            ASSERT_EQ(node[here]->system().types().intern("test.Word").value(), word);
            auto count = props([&heard, here, word](Context &, const Envelope &envelope) {
                heard[here] += envelope.type() == word ? 1 : 0;
                return Code::OK;
            });
            actor[here] = node[here]->system().spawn(*node[here]->system().user_guardian(), count, "actor").value();
            other[here] =
                node[here]->system().resolve(node[1 - here]->system().address().text() + "/user/actor").value();
        };
        populate(0);
        populate(1);
        for (int turn = 0; turn < 8; ++turn) {
            if (random.below(3) == 0) {
                const size_t again = random.below(2);
                const auto number = static_cast<uint8_t>(1 + again);
                if (random.below(2) == 0) {
                    EXPECT_TRUE(node[again]->close(30 * kSecond).ok());
                }
                simulation.crash(number);
                node[again] = simulation.start(number, nodes.config).value();
                populate(again);
            }
            simulation.scheduler.run_for(kSilences[random.below(4)] - kAbout +
                                         static_cast<Nanos>(random.below(2 * kAbout)));
            heard = {};
            for (const size_t here : {random.below(2), random.below(2)}) {
                EXPECT_EQ(other[here]->tell(word, {}, actor[here].get(), {}), Code::OK);
                --heard[1 - here];
                simulation.scheduler.run_for(static_cast<Nanos>(random.below(2 * kMillisecond)));
            }
            simulation.scheduler.run_for(15 * kSecond);
            ASSERT_EQ(heard, (std::array<int, 2>{})) << "seed " << seed << ", turn " << turn;
        }
    }
}

TEST(NodeSim, ACanceledCreationIsNotDoneByTheNextInstance) {
    Neighbours nodes;
    Simulation &simulation = nodes.simulation;
    System &system = nodes.one->system();
    system.resolve(nodes.there->full_path()).value()->tell(system.types().intern("test.Word").value(), {}, nullptr, {});
    simulation.scheduler.run_for(kSecond);
    const Ptr<Cell> stopped = nodes.create("test.Mortal");
    const Ptr<Cell> kept = nodes.create("test.Mortal");
    simulation.crash(2);
    simulation.scheduler.run_for(5 * kSecond);
    stopped->deliver_system(new SystemMessage{SystemKind::stop, {}});
    simulation.scheduler.run_for(kSecond);
    nodes.two = simulation.start(2, nodes.config).value();
    int created = 0;
    const Ptr<Props> mortal = props([&](Context &, const Envelope &envelope) {
        created += envelope.type() == types::pre_start ? 1 : 0;
        return Code::OK;
    });
    ASSERT_TRUE(nodes.two->system().spawner().types().add("test.Mortal", mortal).ok());
    simulation.scheduler.run_for(60 * kSecond);
    EXPECT_EQ(created, 1);
}

TEST(NodeSim, AnActorOnAnotherNodeStopsAlthoughItIsRestarted) {
    Neighbours nodes;
    nodes.simulation.crash(2);
    ASSERT_TRUE(nodes.config.set("actor.mailbox-capacity", "1").ok());
    nodes.two = nodes.simulation.start(2, nodes.config).value();
    const Ptr<Props> faulty = props([](Context &, const Envelope &envelope) {
        return envelope.type() >= types::first_user ? Code::FAILED : Code::OK;
    });
    ASSERT_TRUE(nodes.two->system().spawner().types().add("test.Faulty", faulty).ok());
    const Ptr<Cell> child = nodes.create("test.Faulty");
    nodes.simulation.scheduler.run_for(10 * kSecond);
    for (int i = 0; i < 4; ++i) {  // its mailbox is full while its parent decides about the first failure
        (void)child->deliver(Envelope::make(types::first_user, {}, nullptr, {}));
    }
    (void)child->deliver(Envelope::make(types::poison_pill, {}, nullptr, {}));
    nodes.simulation.scheduler.run_for(60 * kSecond);
    EXPECT_TRUE(child->stopped());
}

// The first node watches no actor, and so sends no heartbeats. Only an unacknowledged Terminated message can tell it of
// the failure.
struct Unheard : Neighbours {
    explicit Unheard(const std::string &buffer = "20000") : Neighbours(buffer) {
        for (int i = 0; i < 4; ++i) {
            watched.push_back(spawn(one));
            there->watch(*two->system().resolve(watched.back()->full_path()).value());
            simulation.scheduler.run_for(kSecond);  // the watch is acknowledged
        }
        auto listener = props([this](Context &, const Envelope &event) {
            given_up = given_up || event.type() == types::quarantined;
            return Code::OK;
        });
        System &system = one->system();
        system.events().subscribe(kRemotingEvents, *system.spawn(*system.user_guardian(), listener, "", false).value());
        simulation.network.split({1}, {2});
    }

    std::vector<Ptr<Cell>> watched;
    bool given_up = false;
};

TEST(NodeSim, APeerWithoutAcknowledgementForSixHoursIsGivenUp) {
    Unheard nodes;
    nodes.watched[0]->deliver_system(new SystemMessage{SystemKind::stop, {}});
    nodes.simulation.scheduler.run_for(6 * 3600 * kSecond - kSecond);
    EXPECT_FALSE(nodes.given_up);
    nodes.simulation.scheduler.run_for(15 * kSecond);
    EXPECT_TRUE(nodes.given_up);
}

TEST(NodeSim, APeerWithTooMuchUnacknowledgedIsGivenUp) {
    Unheard nodes("3");
    for (size_t i = 0; i < nodes.watched.size(); ++i) {
        EXPECT_FALSE(nodes.given_up);
        nodes.watched[i]->deliver_system(new SystemMessage{SystemKind::stop, {}});
        nodes.simulation.scheduler.run_for(15 * kSecond);
    }
    EXPECT_TRUE(nodes.given_up);
}

size_t members_up(Node &node) {
    size_t count = 0;
    for (const Member &member : node.cluster()->snapshot().members) {
        count += member.status == MemberStatus::up ? 1 : 0;
    }
    return count;
}

// Two nodes form a cluster, their actors exchange messages, one node fails, and the watcher is notified.
std::string whole_story(uint64_t seed) {
    Pair pair(seed);
    EXPECT_TRUE(pair.simulation.scheduler.run_until(
        20 * kSecond, [&] { return members_up(*pair.one) == 2 && members_up(*pair.two) == 2; }));
    const Ptr<Cell> asker = pair.spawn(*pair.one, "asker");
    const Ptr<Cell> echo = pair.spawn(*pair.two, "echo");
    const Ref far = pair.one->system().resolve(echo->full_path()).value();
    asker->watch(*far);
    const TypeId type = pair.one->system().types().intern("test.Text").value();
    far->deliver(Envelope::make(type, bytes("ping"), asker.get(), {}));
    EXPECT_TRUE(pair.run_until_noted("asker got pong", 10 * kSecond)) << pair.history;
    EXPECT_TRUE(pair.noted("echo got ping"));
    pair.two = {};
    pair.simulation.crash(2);
    EXPECT_TRUE(
        pair.run_until_noted("asker was told of the end of motet.tcp://Sim@10.0.0.2:2551/user/echo", 60 * kSecond))
        << pair.history;
    EXPECT_EQ(members_up(*pair.one), 1u);
    return pair.history;
}

TEST(NodeSim, TwoNodesFormAClusterTalkAndOneDies) {
    for (uint64_t seed = 1; seed <= 5; ++seed) {
        SCOPED_TRACE("seed " + std::to_string(seed));
        whole_story(seed);
    }
}

// All seed nodes end at the same time and start again soon. The running nodes look for them, whether they are gated,
// quarantined or neither.
TEST(NodeSim, RestartedSeedsFindTheRunningCluster) {
    for (const uint64_t seed : sim_seeds(1.0 / 3)) {
        SCOPED_TRACE("seed " + std::to_string(seed));
        Simulation simulation(seed);
        Random random = Random::keyed(seed, 53);
        std::map<uint8_t, Ptr<Node>> nodes;
        const auto start = [&](uint8_t number) {
            Config config;
            EXPECT_TRUE(config.set("system.name", "Sim").ok());
            EXPECT_TRUE(config.set("log.level", "off").ok());
            const std::string second = seed % 3 == 0 ? "" : "," + Simulation::address(2, "Sim").text();
            EXPECT_TRUE(config.set("cluster.seed-nodes", Simulation::address(1, "Sim").text() + second).ok());
            nodes[number] = simulation.start(number, config).value();
        };
        for (const uint8_t number : {1, 2, 3, 4, 5}) {
            start(number);
        }
        simulation.scheduler.run_for(20 * kSecond);
        for (const uint8_t number : {1, 2}) {
            if (seed % 2 == 0) {
                EXPECT_TRUE(nodes[number]->close(30 * kSecond).ok());
            }
            simulation.crash(number);
        }
        simulation.scheduler.run_for(static_cast<Nanos>(random.below(20'000)) * kMillisecond);
        start(1);
        start(2);
        simulation.scheduler.run_for(30 * kSecond);
        for (const auto &[number, node] : nodes) {
            EXPECT_EQ(node->cluster()->snapshot().members.size(), 5u) << "node " << int{number};
        }
    }
}

TEST(NodeSim, ANodeWithoutAClusterClosesAtOnce) {
    for (const char *give_up : {"0s", "1s"}) {  // it never tried, or has given up
        Simulation simulation(1);
        Config config;
        EXPECT_TRUE(config.set("system.name", "Sim").ok());
        EXPECT_TRUE(config.set("log.level", "off").ok());
        const bool tries = std::string_view(give_up) != "0s";
        EXPECT_TRUE(config.set("cluster.join-timeout", give_up).ok());
        EXPECT_TRUE(config.set("cluster.seed-nodes", tries ? Simulation::address(9, "Sim").text() : "").ok());
        const Ptr<Node> node = simulation.start(1, config).value();
        if (!tries) {
            EXPECT_TRUE(node->close(60 * kSecond).ok());
        }
        simulation.scheduler.run_until(60 * kSecond, [&] { return node->closed(); });
        EXPECT_LT(simulation.scheduler.now().mono, 3 * kSecond);
    }
}

TEST(NodeSim, TheSameSeedGivesTheSameHistory) {
    EXPECT_EQ(whole_story(7), whole_story(7));
    EXPECT_NE(whole_story(7), whole_story(8));
}

// One node without remoting, and an actor that records its end.
struct Alone {
    Alone() {
        Config config;
        EXPECT_TRUE(config.set("remote.enabled", "off").ok());
        EXPECT_TRUE(config.set("log.level", "off").ok());
        node = simulation.start(1, config).value();
        auto closer = props([this](Context &, const Envelope &envelope) {
            ended = ended || envelope.type() == types::post_stop;
            if (envelope.type() >= types::first_user) {
                EXPECT_TRUE(node->close(kSecond).ok());
                EXPECT_FALSE(node->closed()) << "a handler waited for itself";
            }
            return Code::OK;
        });
        actor = node->system().spawn(*node->system().user_guardian(), closer, "closer").value();
        simulation.scheduler.run_for(0);
    }

    Simulation simulation{1};
    Ptr<Node> node;
    Ptr<Cell> actor;
    bool ended = false;
};

TEST(NodeSim, ACloseLetsActorsEnd) {
    Alone alone;
    const Status closed = alone.node->close(kSecond);
    EXPECT_TRUE(closed.ok()) << closed.message();
    EXPECT_TRUE(alone.ended);
    EXPECT_TRUE(alone.node->wait_closed(-1).ok());
    EXPECT_EQ(alone.simulation.scheduler.now().mono, 0);
}

TEST(NodeSim, AHandlerOnlyBeginsToClose) {
    Alone alone;
    const TypeId type = alone.node->system().types().intern("test.Close").value();
    alone.actor->deliver(Envelope::make(type, {}, nullptr, {}));
    const Status closed = alone.node->wait_closed(-1);
    EXPECT_TRUE(closed.ok()) << closed.message();
    EXPECT_TRUE(alone.ended);
}

TEST(NodeSim, WaitingForWhatDoesNotComeEnds) {
    constexpr Nanos kHour = 3600 * kSecond;  // the simulated time of a wait without a timeout
    Alone alone;
    EXPECT_EQ(alone.node->wait_closed(-1).code(), Code::TIMEOUT);
    EXPECT_EQ(alone.simulation.scheduler.now().mono, kHour);
    EXPECT_EQ(alone.node->wait_closed(kSecond).code(), Code::TIMEOUT);
    EXPECT_EQ(alone.simulation.scheduler.now().mono, kHour + kSecond);
}

TEST(NodeSim, ACrashRunsNoHandler) {
    Alone alone;
    alone.simulation.scheduler.run_for(kSecond);
    alone.simulation.crash(1);
    EXPECT_TRUE(alone.node->closed());
    EXPECT_FALSE(alone.ended);
}

TEST(NodeSim, ANodeHasOneInstanceAtATime) {
    Alone alone;
    EXPECT_EQ(alone.simulation.start(1, Config()).status().code(), Code::ADDRESS_IN_USE);
    EXPECT_TRUE(alone.node->close(kSecond).ok());
    EXPECT_TRUE(alone.simulation.start(1, Config()).ok());
}

TEST(NodeSim, WhatIsLeftOfANodeOutlivesItsSimulation) {
    auto alone = std::make_unique<Alone>();
    const Ptr<Node> node = alone->node;
    const Ptr<Cell> actor = alone->actor;
    alone = nullptr;
    EXPECT_TRUE(node->closed());
    EXPECT_EQ(actor->deliver(Envelope::make(types::first_user, {}, nullptr, {})), Code::CLOSED);
}

}  // namespace
}  // namespace motet
