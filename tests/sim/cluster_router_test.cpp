// Routers whose routees are on the members of a cluster, and change with the members.
#include <gtest/gtest.h>

#include "core/cluster/state/available_nodes.h"
#include "core/features/router/router.h"
#include "core/local/actor/context.h"
#include "core/local/message/type_table.h"
#include "core/node/modules.h"
#include "tests/sim/seeds.h"
#include "tests/sim/troubled_cluster.h"
#include "tests/unit/local/actor/fixture.h"

namespace motet {
namespace {

using Answers = std::map<std::string, int>;  // by host

// Members with clerks, which reply with the host of their node. The first two have the role "office".
class ClusterRouter : public testing::Test {
  protected:
    ClusterRouter() {
        for (const uint8_t number : {1, 2, 3}) {
            start(number);
        }
        customer_ = system(1)
                        .spawn(*system(1).user_guardian(), props([this](Context &, const Envelope &envelope) {
                            if (envelope.type() == word_) {
                                ++answers_[text(envelope.payload())];
                            }
                            return Code::OK;
                        }),
                               "customer")
                        .value();
        EXPECT_TRUE(await_members(3));
    }

    void start(uint8_t number) {
        Config config;
        for (const auto &[key, value] : {std::pair("system.name", "Sim"), std::pair("log.level", "off"),
                                         std::pair("cluster.roles", number < 3 ? "office, staff" : "staff")}) {
            EXPECT_TRUE(config.set(key, value).ok());
        }
        EXPECT_TRUE(config.set("cluster.seed-nodes", Simulation::address(1, "Sim").text()).ok());
        nodes_[number] = simulation_.start(number, config).value();
        word_ = system(number).types().intern("test.Word").value();
        const Ptr<Props> clerk = props([this](Context &context, const Envelope &envelope) {
            return envelope.type() == word_ ? context.reply(word_, bytes(context.system().address().host)) : Code::OK;
        });
        EXPECT_TRUE(system(number).spawner().types().add("test.Clerk", clerk).ok());
        EXPECT_TRUE(system(number).spawn(*system(number).user_guardian(), clerk, "clerk").ok());
    }

    System &system(uint8_t number) { return nodes_.at(number)->system(); }

    // Waits until the routers on the first node know this many members.
    bool await_members(size_t count) {
        const bool there = simulation_.scheduler.run_until(simulation_.scheduler.now().mono + 60 * kSecond, [&] {
            return AvailableNodes::of(system(1)).with({}).size() == count;
        });
        simulation_.scheduler.run_for(kSecond);
        return there;
    }

    Result<Ptr<Cell>> spawn(std::vector<std::pair<std::string, std::string>> properties, uint8_t at = 1) {
        auto routee = make_counted<Props>();
        if (properties[0].second.ends_with("-pool")) {
            routee->type = "test.Clerk";
        } else {
            properties.emplace_back("router.paths", "/user/clerk");
        }
        properties.emplace_back("router.cluster", "on");
        for (const auto &[key, value] : properties) {
            const Status set = set_property(*routee, key, value);
            EXPECT_TRUE(set.ok()) << set.message();
        }
        return system(at).spawn(*system(at).user_guardian(), Ptr<const Props>(routee), {}, false);
    }

    // Sends this many questions, one every 10 ms, and returns the answers.
    Answers ask(const Ptr<Cell> &router, int questions, int keys = 0) {
        answers_.clear();
        for (int i = 0; i < questions; ++i) {
            const uint8_t question[] = {0x81, 0xa2, 'i', 'd', static_cast<uint8_t>(keys == 0 ? 0 : i % keys)};
            router->deliver(Envelope::make(word_, question, customer_.get(), {}));
            simulation_.scheduler.run_for(10 * kMillisecond);
        }
        simulation_.scheduler.run_for(kSecond);
        return answers_;
    }

    Simulation simulation_{1};
    std::map<uint8_t, Ptr<Node>> nodes_;
    TypeId word_ = 0;
    Ptr<Cell> customer_;
    Answers answers_;
};

TEST_F(ClusterRouter, AGroupIsOnEveryMember) {
    const Ptr<Cell> router = spawn({{"router", "round-robin-group"}}).value();
    EXPECT_EQ(ask(router, 30), (Answers{{"10.0.0.1", 10}, {"10.0.0.2", 10}, {"10.0.0.3", 10}}));
    start(4);
    ASSERT_TRUE(await_members(4));
    EXPECT_EQ(ask(router, 40), (Answers{{"10.0.0.1", 10}, {"10.0.0.2", 10}, {"10.0.0.3", 10}, {"10.0.0.4", 10}}));
    EXPECT_TRUE(nodes_.at(2)->close(30 * kSecond).ok());
    ASSERT_TRUE(await_members(3));
    EXPECT_EQ(ask(router, 30), (Answers{{"10.0.0.1", 10}, {"10.0.0.3", 10}, {"10.0.0.4", 10}}));
}

TEST_F(ClusterRouter, AMemberThatCannotBeReachedGetsNothing) {
    const Ptr<Cell> group = spawn({{"router", "round-robin-group"}, {"router.allow-local-routees", "off"}}).value();
    const Ptr<Cell> pool = spawn({{"router", "round-robin-pool"}, {"router.allow-local-routees", "off"}}).value();
    simulation_.scheduler.run_for(kSecond);
    for (const Ptr<Cell> &router : {group, pool}) {
        EXPECT_EQ(ask(router, 20), (Answers{{"10.0.0.2", 10}, {"10.0.0.3", 10}}));
    }
    simulation_.crash(3);
    ASSERT_TRUE(await_members(2));
    for (const Ptr<Cell> &router : {group, pool}) {
        EXPECT_EQ(ask(router, 20), (Answers{{"10.0.0.2", 20}}));
    }
    simulation_.scheduler.run_for(60 * kSecond);  // until the node is removed
    start(3);
    ASSERT_TRUE(await_members(3));
    for (const Ptr<Cell> &router : {group, pool}) {
        EXPECT_EQ(ask(router, 20), (Answers{{"10.0.0.2", 10}, {"10.0.0.3", 10}}));
    }
}

TEST_F(ClusterRouter, AMemberThatIsStartedAgainGetsNewOnes) {
    const Ptr<Cell> router = spawn({{"router", "round-robin-pool"}}).value();
    for (int turn = 0; turn < 5; ++turn) {
        simulation_.crash(3);
        simulation_.scheduler.run_for(turn * 3 * kSecond);
        start(3);
        simulation_.scheduler.run_for(60 * kSecond);
        EXPECT_EQ(ask(router, 30), (Answers{{"10.0.0.1", 10}, {"10.0.0.2", 10}, {"10.0.0.3", 10}})) << turn;
    }
}

// Members with clerks that reply, and an actor on the last member that asks. Two members are seed nodes.
class Restarts final : public TroubledCluster {
  public:
    Restarts(uint64_t seed, uint8_t count)
        : TroubledCluster(seed, count,
                          {{"cluster.seed-nodes",
                            Simulation::address(1, "Sim").text() + ", " + Simulation::address(2, "Sim").text()}}) {
        start_all();
        System &system = nodes[count]->system();
        const Ptr<Props> customer = props([this](Context &, const Envelope &envelope) {
            answers += envelope.type() == word_ ? 1 : 0;
            return Code::OK;
        });
        customer_ = system.spawn(*system.user_guardian(), customer, "customer").value();
        auto routee = make_counted<Props>();
        const bool group = seed % 2 == 0;
        routee->type = group ? "" : "test.Clerk";
        for (const auto &[key, value] : {std::pair("router", group ? "round-robin-group" : "round-robin-pool"),
                                         std::pair("router.cluster", "on"), std::pair("router.paths", "/user/clerk")}) {
            if (group || std::string_view(key) != "router.paths") {
                EXPECT_TRUE(set_property(*routee, key, value).ok());
            }
        }
        router_ = system.spawn(*system.user_guardian(), Ptr<const Props>(routee), "router").value();
        run_for(kSecond);
    }

    void go_on_asking() {
        if (asks) {
            ++questions;
            EXPECT_EQ(router_->deliver(Envelope::make(word_, {}, customer_.get(), {})), Code::OK);
            simulation.scheduler.after(kMillisecond, [this] { go_on_asking(); });
        }
    }

    bool asks = true;
    int questions = 0;
    int answers = 0;

  private:
    void furnish(uint8_t, System &system) override {
        word_ = system.types().intern("test.Word").value();
        const Ptr<Props> clerk = props([word = word_](Context &context, const Envelope &envelope) {
            return envelope.type() == word ? context.reply(word, {}) : Code::OK;
        });
        EXPECT_TRUE(system.spawner().types().add("test.Clerk", clerk).ok());
        EXPECT_TRUE(system.spawn(*system.user_guardian(), clerk, "clerk").ok());
    }

    TypeId word_ = 0;
    Ptr<Cell> customer_;
    Ptr<Cell> router_;
};

// A leaving member continues to work until all others know that it leaves. Messages reach a restarted member at once.
// That holds also for members that had no contact with it, which are the majority in a large cluster.
TEST(ClusterRestart, OneAfterTheOtherLosesNothing) {
    for (const uint64_t seed : sim_seeds(1.0 / 3)) {
        SCOPED_TRACE("seed " + std::to_string(seed));
        const uint8_t count = seed % 5 == 0 ? 12 : 4;
        Restarts cluster(seed, count);
        cluster.go_on_asking();
        for (uint8_t number = 1; number < count; ++number) {
            cluster.run_for(cluster.some(5 * kSecond));
            EXPECT_TRUE(cluster.nodes[number]->close(30 * kSecond).ok());
            cluster.restart(number);
            cluster.run_for(10 * kSecond);
        }
        cluster.asks = false;
        cluster.run_for(kSecond);
        EXPECT_GT(cluster.questions, 5000);
        EXPECT_EQ(cluster.answers, cluster.questions);
        for (const auto &[number, node] : cluster.nodes) {
            EXPECT_TRUE(node->system().dead_letters().counts().empty()) << "node " << int{number};
        }
    }
}

TEST_F(ClusterRouter, OnlyMembersWithAllOfTheRolesCount) {
    const Ptr<Cell> router = spawn({{"router", "round-robin-group"}, {"router.use-roles", "staff, office"}}, 3).value();
    simulation_.scheduler.run_for(kSecond);
    EXPECT_EQ(ask(router, 20), (Answers{{"10.0.0.1", 10}, {"10.0.0.2", 10}}));
}

TEST_F(ClusterRouter, APoolIsSpreadEvenly) {
    const Ptr<Cell> two_each = spawn({{"router", "broadcast-pool"}, {"router.max-instances-per-node", "2"}}).value();
    const Ptr<Cell> four =
        spawn({{"router", "broadcast-pool"}, {"router.max-instances-per-node", "2"}, {"router.instances", "4"}})
            .value();
    simulation_.scheduler.run_for(kSecond);
    EXPECT_EQ(ask(two_each, 1), (Answers{{"10.0.0.1", 2}, {"10.0.0.2", 2}, {"10.0.0.3", 2}}));
    EXPECT_EQ(ask(four, 1), (Answers{{"10.0.0.1", 2}, {"10.0.0.2", 1}, {"10.0.0.3", 1}}));
    const uint8_t less[] = {0x81, 0xa6, 'c', 'h', 'a', 'n', 'g', 'e', 0xfe};  // {"change": -2}
    four->deliver(Envelope::make(types::adjust_pool_size, less, nullptr, {}));
    simulation_.scheduler.run_for(kSecond);
    EXPECT_EQ(ask(four, 1).size(), 2u);
    EXPECT_EQ(answers_.begin()->second, 1);
}

TEST_F(ClusterRouter, ARouteeThatEndsIsReplaced) {
    const Ptr<Cell> router = spawn({{"router", "broadcast-pool"}}).value();
    simulation_.scheduler.run_for(kSecond);
    for (const Ptr<Cell> &routee : router->children().all()) {
        routee->deliver(Envelope::make(types::poison_pill, {}, nullptr, {}));
    }
    simulation_.scheduler.run_for(kSecond / 2);
    EXPECT_EQ(ask(router, 1), Answers());
    simulation_.scheduler.run_for(10 * kSecond);
    EXPECT_EQ(ask(router, 1), (Answers{{"10.0.0.1", 1}, {"10.0.0.2", 1}, {"10.0.0.3", 1}}));
}

// Each node finds the owner of a key by itself. All find the same one of the n partitions.
TEST_F(ClusterRouter, EveryNodeKnowsWhereAKeyBelongs) {
    std::map<uint8_t, std::vector<std::string>> places;
    for (const uint8_t number : {1, 2, 3}) {
        const Ptr<Cell> router =
            spawn({{"router", "consistent-hashing-group"}, {"router.hash-key", "id"}}, number).value();
        for (uint8_t key = 1; key <= 20; ++key) {
            answers_.clear();
            const uint8_t question[] = {0x81, 0xa2, 'i', 'd', key};
            router->deliver(Envelope::make(word_, question, customer_.get(), {}));
            simulation_.scheduler.run_for(100 * kMillisecond);
            ASSERT_EQ(answers_.size(), 1u);
            places[number].push_back(answers_.begin()->first);
        }
    }
    EXPECT_EQ(places[1], places[2]);
    EXPECT_EQ(places[1], places[3]);
    EXPECT_EQ(std::set<std::string>(places[1].begin(), places[1].end()).size(), 3u);
}

TEST_F(ClusterRouter, WithoutAClusterItIsRefused) {
    Config config;
    EXPECT_TRUE(config.set("system.name", "Sim").ok());
    EXPECT_TRUE(config.set("log.level", "off").ok());
    EXPECT_TRUE(config.set("cluster.enabled", "off").ok());
    nodes_[9] = simulation_.start(9, config).value();
    const Result<Ptr<Cell>> router = spawn({{"router", "random-group"}}, 9);
    EXPECT_EQ(router.status().code(), Code::INVALID_STATE);
    EXPECT_NE(router.status().message().find("cluster.enabled"), std::string::npos);
}

}  // namespace
}  // namespace motet
