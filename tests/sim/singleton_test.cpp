// PartitionHost on simulated nodes that leave, crash, restart and lose contact.
#include <gtest/gtest.h>

#include "core/local/actor/context.h"
#include "core/local/message/type_table.h"
#include "core/node/manage/drain_command.h"
#include "core/node/modules.h"
#include "tests/sim/fencing_tokens.h"
#include "tests/sim/seeds.h"
#include "tests/sim/troubled_cluster.h"
#include "tests/unit/local/actor/fixture.h"

namespace motet {
namespace {

// Members that take part in the singleton "till", and a customer on each that sends it numbers.
class Shop final : public TroubledCluster {
  public:
    static constexpr uint8_t kNodes = 4;

    explicit Shop(uint64_t seed, Settings settings = {}) : TroubledCluster(seed, kNodes, std::move(settings)) {
        start_all();
    }

    // Every node sends the singleton the next of its numbers at this interval.
    void sell(Nanos every) {
        if (!sells) {
            return;
        }
        for (const auto &[number, till] : tills) {
            if (!nodes[number]->closed() && !till->stopped()) {
                const uint32_t next = ++told[number];
                (void)till->deliver(Envelope::make(number_, bytes_of(number, next), nullptr, {}));
            }
        }
        simulation.scheduler.after(every, [this, every] { sell(every); });
    }

    size_t lost_numbers() const {
        size_t lost = 0;
        for (const auto &[number, node] : nodes) {
            for (const DeadLetterBody &letter : node->system().dead_letters().recent()) {
                lost += letter.type == "test.Number" ? 1 : 0;
            }
        }
        return lost;
    }

    std::map<uint8_t, Ptr<Cell>> tills;
    bool sells = true;
    std::map<uint8_t, uint32_t> told;
    std::map<uint8_t, uint32_t> heard;  // the last number of each node
    int instances = 0;
    std::map<Id128, std::pair<uint8_t, int>> at_work;  // by cluster: the node of the last instance, and its number

  private:
    static ByteVector bytes_of(uint8_t node, uint32_t number) {
        ByteVector bytes{node, 0, 0, 0, 0};
        std::memcpy(bytes.data() + 1, &number, sizeof number);
        return bytes;
    }

    class Till final : public Behavior {
      public:
        Till(Shop &shop, uint8_t node)
            : shop_(shop), node_(node), cluster_(shop.nodes[node]->cluster()->snapshot().cluster),
              instance_(++shop.instances) {
            shop.at_work[cluster_] = {node_, instance_};
        }

        Code receive(Context &, const Envelope &envelope) override {
            if (envelope.type() != shop_.number_) {
                return Code::UNHANDLED;
            }
            EXPECT_EQ(instance_, shop_.at_work[cluster_].second)
                << "node " << int{node_} << " works while node " << int{shop_.at_work[cluster_].first} << " does";
            shop_.tokens_.check(*shop_.nodes[node_]->cluster(), "till");
            const Bytes payload = envelope.payload();
            uint32_t number = 0;
            std::memcpy(&number, payload.data() + 1, sizeof number);
            uint32_t &last = shop_.heard[payload[0]];
            EXPECT_GT(number, last) << "of node " << int{payload[0]};
            last = number;
            return Code::OK;
        }

      private:
        Shop &shop_;
        const uint8_t node_;
        const Id128 cluster_;
        const int instance_;
    };

    void furnish(uint8_t number, System &system) override {
        number_ = system.types().intern("test.Number").value();
        auto till = make_counted<Props>();
        till->make_behavior = [this, number](Context &) -> Result<std::unique_ptr<Behavior>> {
            return std::unique_ptr<Behavior>(std::make_unique<Till>(*this, number));
        };
        EXPECT_TRUE(set_property(*till, "singleton", "on").ok());
        tills[number] = system.spawn(*system.user_guardian(), Ptr<const Props>(till), "till").value();
    }

    TypeId number_ = 0;
    FencingTokens tokens_;
};

// Tests with one node.
class SingletonAlone : public testing::Test {
  protected:
    SingletonAlone() {
        Config config;
        EXPECT_TRUE(config.set("log.level", "off").ok() && config.set("cluster.roles", "till").ok());
        node_ = simulation_.start(1, config).value();
        word_ = system().types().intern("test.Word").value();
    }

    System &system() { return node_->system(); }

    void join() {
        EXPECT_TRUE(node_->cluster()->join(system().address()).ok());
        simulation_.scheduler.run_for(10 * kSecond);
    }

    Ptr<Props> journal() {
        return props([this](Context &, const Envelope &envelope) {
            if (envelope.type() == types::pre_start || envelope.type() == types::post_restart) {
                told_ += "begins ";
            } else if (envelope.type() == word_) {
                told_ += text(envelope.payload()) + " ";
                return text(envelope.payload()) == "fail" ? Code::FAILED : Code::OK;
            }
            return Code::OK;
        });
    }

    Result<Ptr<Cell>> spawn(const Ptr<Props> &of, const std::map<std::string, std::string> &properties) {
        for (const auto &[key, value] : properties) {
            EXPECT_TRUE(set_property(*of, key, value).ok()) << key;
        }
        return system().spawn(*system().user_guardian(), Ptr<const Props>(of), "till");
    }

    std::string tell(const Ptr<Cell> &till, std::initializer_list<std::string_view> words) {
        for (const std::string_view word : words) {
            (void)till->deliver(Envelope::make(word_, bytes(word), nullptr, {}));
            simulation_.scheduler.run_for(kSecond);
        }
        return std::exchange(told_, {});
    }

    Simulation simulation_{1};
    Ptr<Node> node_;
    TypeId word_ = 0;
    std::string told_;
};

TEST_F(SingletonAlone, WhatItIsToldBeforeItCanBeginWaits) {
    const Ptr<Cell> till = spawn(journal(), {{"singleton", "on"}, {"singleton.role", "till"}}).value();
    EXPECT_EQ(tell(till, {"a", "b"}), "");
    join();
    EXPECT_EQ(tell(till, {"c"}), "begins a b c ");
}

TEST_F(SingletonAlone, IsRestartedWhenItFails) {
    const Ptr<Cell> till = spawn(journal(), {{"singleton", "on"}}).value();
    join();
    EXPECT_EQ(tell(till, {"fail", "on"}), "begins fail begins on ");
}

TEST_F(SingletonAlone, ThatEndsByItselfIsNotBegunAgain) {
    const Ptr<Cell> till = spawn(journal(), {{"singleton", "on"}, {"supervision.directive", "stop"}}).value();
    join();
    EXPECT_EQ(tell(till, {"fail", "lost"}), "begins fail ");
    EXPECT_TRUE(till->stopped());
    EXPECT_EQ(system().dead_letters().counts(), (std::map<Code, uint64_t>{{Code::STOPPED, 1}}));
}

TEST_F(SingletonAlone, DoesWhatItWasToldBeforeItsPoisonPill) {
    const Ptr<Cell> till = spawn(journal(), {{"singleton", "on"}}).value();
    join();
    for (const char *word : {"a", "b"}) {
        EXPECT_EQ(till->deliver(Envelope::make(word_, bytes(word), nullptr, {})), Code::OK);
    }
    till->deliver(Envelope::make(types::poison_pill, {}, nullptr, {}));
    simulation_.scheduler.run_for(kSecond);
    EXPECT_EQ(std::exchange(told_, {}), "begins a b ");
    EXPECT_TRUE(till->stopped());
}

TEST_F(SingletonAlone, IsNotOnAMemberWithoutTheRole) {
    const Ptr<Cell> till = spawn(make_counted<Props>(), {{"singleton", "on"}, {"singleton.role", "office"}}).value();
    join();
    EXPECT_EQ(tell(till, {"a"}), "");
    EXPECT_TRUE(till->children().empty());
}

// The singleton moves to an older node that spawns it later.
TEST_F(SingletonAlone, IsOnTheOldestOfThoseThatHaveSpawnedIt) {
    join();
    Config config;
    EXPECT_TRUE(config.set("log.level", "off").ok());
    EXPECT_TRUE(config.set("cluster.seed-nodes", system().address().text()).ok());
    const Ptr<Node> oldest = std::exchange(node_, simulation_.start(2, config).value());
    EXPECT_EQ(system().types().intern("test.Word").value(), word_);
    simulation_.scheduler.run_for(10 * kSecond);
    const Ptr<Cell> till = spawn(journal(), {{"singleton", "on"}}).value();
    simulation_.scheduler.run_for(3 * kSecond);
    EXPECT_EQ(tell(till, {"a"}), "begins a ");
    EXPECT_FALSE(till->children().empty());
    EXPECT_TRUE(oldest->system().dead_letters().counts().empty());

    const Ptr<Node> younger = std::exchange(node_, oldest);
    const uint64_t token = younger->cluster()->fencing_token();
    EXPECT_TRUE(spawn(journal(), {{"singleton", "on"}}).ok());
    simulation_.scheduler.run_for(3 * kSecond);
    EXPECT_EQ(tell(till, {"b"}), "begins b ");
    EXPECT_GT(oldest->cluster()->fencing_token(), token);
    EXPECT_TRUE(till->children().empty());
}

TEST_F(SingletonAlone, NeedsAPathWithoutAutomaticNames) {
    Cell &user = *system().user_guardian();
    const Ptr<Cell> unnamed = system().spawn(user, Ptr<const Props>(journal()), "", false).value();
    const Ptr<Cell> named = system().spawn(user, Ptr<const Props>(journal()), "shop").value();
    for (const auto &[key, value] : {std::pair("singleton", "on"), std::pair("partitions", "3")}) {
        const Ptr<Props> till = journal();
        ASSERT_TRUE(set_property(*till, key, value).ok());
        for (const auto &[parent, name] : {std::pair(&user, ""), std::pair(unnamed.get(), "till")}) {
            const Result<Ptr<Cell>> refused = system().spawn(*parent, Ptr<const Props>(till), name, *name != 0);
            EXPECT_EQ(refused.status().code(), Code::BAD_VALUE);
            EXPECT_NE(refused.status().message().find("needs a name"), std::string::npos) << key;
        }
        EXPECT_TRUE(system().spawn(*named, Ptr<const Props>(till), key).ok());
    }
}

TEST_F(SingletonAlone, CannotBeMadeOfWhatMakesNoSense) {
    const std::string node = Simulation::address(2, "Sim").text();
    const Result<Ptr<Cell>> placed = spawn(journal(), {{"singleton", "on"}, {"remote", node}});
    EXPECT_EQ(placed.status().code(), Code::BAD_VALUE);
    EXPECT_NE(placed.status().message().find(node), std::string::npos) << placed.status().message();
    const auto unknown = make_counted<Props>();
    unknown->type = "till";
    const Result<Ptr<Cell>> empty = spawn(unknown, {{"singleton", "on"}});
    EXPECT_EQ(empty.status().code(), Code::INVALID);
    EXPECT_NE(empty.status().message().find("\"till\""), std::string::npos) << empty.status().message();
    EXPECT_EQ(set_property(*journal(), "singleton", "maybe").code(), Code::BAD_VALUE);

    Config config;
    EXPECT_TRUE(config.set("log.level", "off").ok() && config.set("cluster.enabled", "off").ok());
    node_ = simulation_.start(2, config).value();
    const Result<Ptr<Cell>> apart = spawn(journal(), {{"singleton", "on"}});
    EXPECT_EQ(apart.status().code(), Code::INVALID_STATE);
    EXPECT_NE(apart.status().message().find("cluster.enabled"), std::string::npos) << apart.status().message();
}

TEST(Singleton, IsOnTheOldestMemberAndReachedFromAll) {
    Shop shop(1);
    EXPECT_EQ(shop.instances, 1);
    EXPECT_EQ(shop.at_work.begin()->second.first, 1);
    shop.sell(10 * kMillisecond);
    shop.run_for(10 * kSecond);
    shop.sells = false;
    shop.run_for(kSecond);
    EXPECT_EQ(shop.heard, shop.told);
    EXPECT_EQ(shop.lost_numbers(), 0u);
}

// Each node leaves in order and comes back. All messages from the others are handled once and in order.
TEST(Singleton, IsHandedOverWithoutALoss) {
    for (const uint64_t seed : sim_seeds()) {
        SCOPED_TRACE("seed " + std::to_string(seed));
        Shop shop(seed);
        shop.sell(10 * kMillisecond);
        for (uint8_t number = 1; number <= Shop::kNodes; ++number) {
            shop.run_for(shop.some(5 * kSecond));
            EXPECT_TRUE(shop.nodes[number]->close(30 * kSecond).ok());
            shop.run_for(shop.some(5 * kSecond));
            shop.restart(number);
            shop.run_for(10 * kSecond);
        }
        shop.sells = false;
        shop.run_for(10 * kSecond);
        EXPECT_EQ(shop.heard, shop.told);
        EXPECT_GT(shop.instances, 1);
        EXPECT_EQ(shop.lost_numbers(), 0u);
    }
}

TEST(Singleton, AvoidsDrainedMembersWhileThereIsAnotherHost) {
    for (const uint64_t seed : sim_seeds()) {
        SCOPED_TRACE("seed " + std::to_string(seed));
        Shop shop(seed);
        const auto drain = [&shop](uint8_t number, bool drained) {
            EXPECT_TRUE(set_drained(*shop.nodes[number]->cluster(), shop.nodes[number]->system().log(), drained).ok());
            shop.run_for(shop.some(kSecond));
        };
        const auto settled_host = [&shop] {
            shop.run_for(10 * kSecond);
            return shop.at_work.begin()->second.first;
        };
        shop.sell(20 * kMillisecond);
        for (uint8_t number = 1; number <= Shop::kNodes; ++number) {
            drain(number, true);
        }
        EXPECT_EQ(settled_host(), 1);
        drain(3, false);
        EXPECT_EQ(settled_host(), 3);
        EXPECT_TRUE(shop.nodes[3]->close(30 * kSecond).ok());
        EXPECT_EQ(settled_host(), 1);
        shop.sells = false;
        shop.run_for(kSecond);
        EXPECT_EQ(shop.heard, shop.told);
        EXPECT_EQ(shop.lost_numbers(), 0u);
    }
}

TEST(Singleton, IsHandedOverSoon) {
    for (const uint64_t seed : sim_seeds()) {
        Shop shop(seed);
        const Nanos before = shop.simulation.scheduler.now().mono;
        EXPECT_TRUE(shop.nodes[1]->shutdown().run(ShutdownReason::process_exit).ok());
        EXPECT_TRUE(shop.simulation.scheduler.run_until(before + 3 * kSecond, [&] { return shop.instances == 2; }))
            << "seed " << seed;
    }
}

TEST(Singleton, MovesWhenItsNodeCrashes) {
    Shop shop(1);
    shop.sell(10 * kMillisecond);
    shop.run_for(kSecond);
    shop.simulation.crash(1);
    shop.nodes.erase(1);
    shop.tills.erase(1);
    const Nanos before = shop.simulation.scheduler.now().mono;
    EXPECT_TRUE(shop.simulation.scheduler.run_until(before + 15 * kSecond, [&] { return shop.instances == 2; }));
    shop.run_for(5 * kSecond);
    shop.sells = false;
    shop.run_for(kSecond);
    for (uint8_t number = 2; number <= Shop::kNodes; ++number) {
        EXPECT_EQ(shop.heard[number], shop.told[number]);
    }
}

// Three of four nodes end, so no vote could let the last one continue.
TEST(Singleton, MovesSoonWhenTheEndIsCertain) {
    for (const uint64_t seed : sim_seeds()) {
        Shop shop(seed);
        shop.sell(10 * kMillisecond);
        shop.run_for(shop.some(2 * kSecond));
        for (uint8_t number = 1; number < Shop::kNodes; ++number) {
            shop.simulation.crash(number, {Shop::kNodes});
            shop.tills.erase(number);
        }
        shop.run_for(3 * kSecond);
        EXPECT_EQ(shop.instances, 2) << "seed " << seed;
        shop.sells = false;
        shop.run_for(10 * kMillisecond);
        EXPECT_EQ(shop.heard[Shop::kNodes], shop.told[Shop::kNodes]) << "seed " << seed;
    }
}

// At no time do two instances run. At the end, there is one that all nodes can reach.
TEST(Singleton, IsNeverTwiceAtWork) {
    for (const uint64_t seed : sim_seeds()) {
        SCOPED_TRACE("seed " + std::to_string(seed));
        Shop shop(seed);
        shop.sell(50 * kMillisecond);
        for (int i = 0; i < 8; ++i) {
            shop.trouble();
        }
        shop.calm_down();
        const std::map<uint8_t, uint32_t> before = shop.told;
        shop.run_for(kSecond);
        shop.sells = false;
        shop.run_for(kSecond);
        for (uint8_t number = 1; number <= Shop::kNodes; ++number) {
            EXPECT_GT(shop.told[number], before.at(number)) << "node " << int{number};
        }
        EXPECT_EQ(shop.heard, shop.told);
    }
}

}  // namespace
}  // namespace motet
