// Whole nodes with cluster.url: a singleton under faults of nodes, of the network and of the table.
#include <gtest/gtest.h>

#include "core/cluster/state/available_nodes.h"
#include "core/local/actor/context.h"
#include "core/local/message/type_table.h"
#include "core/node/manage/drain_command.h"
#include "core/node/modules.h"
#include "tests/sim/fencing_tokens.h"
#include "tests/sim/seeds.h"
#include "tests/sim/troubled_cluster.h"

namespace motet {
namespace {

// Each node asks the singleton "clock" for a tick ten times a second.
class TableCluster final : public TroubledCluster {
  public:
    explicit TableCluster(uint64_t seed, uint8_t count = 3, Settings settings = {})
        : TroubledCluster(seed, count, with_table(std::move(settings))) {
        for (uint8_t number = 1; number <= count; ++number) {
            restart(number);
            run_for(kMillisecond);
        }
        send_ticks();
        EXPECT_TRUE(within(10 * kSecond, [&] { return up() == count && owner == 1; }));
    }
    ~TableCluster() override { end_all(); }

    bool within(Nanos time, const std::function<bool()> &condition) {
        return simulation.scheduler.run_until(now() + time, condition);
    }
    // Whether a node handles a tick within this time.
    bool ticks_on(uint8_t number, Nanos time) {
        owner = 0;
        return within(time, [&] { return owner == number; });
    }
    bool is_member(uint8_t number) const {
        return nodes.at(number)->cluster()->inspect(
            [](const Membership &machine, Now) { return machine.state().own() && !machine.ended(); });
    }

    // Returns how often a node has begun to join again.
    uint64_t rejoins(uint8_t number) const { return nodes.at(number)->cluster()->term.uid() / kNextMember; }

    // Returns the number of members, if each has a lease and knows just these. Otherwise 0.
    size_t up() const {
        const auto runs = [this](const auto &entry) { return !entry.second->closed() && is_member(entry.first); };
        const auto running = static_cast<size_t>(std::ranges::count_if(nodes, runs));
        const auto is_up = [&](const Cluster &cluster) {
            return cluster.fencing_token() != 0 && cluster.inspect([&](const Membership &machine, Now) {
                return machine.state().members().size() == running;
            });
        };
        return std::ranges::all_of(nodes,
                                   [&](const auto &entry) { return !runs(entry) || is_up(*entry.second->cluster()); })
                   ? running
                   : 0;
    }
    void cut(uint8_t one, uint8_t other) {
        simulation.network.cut(one, other);
        simulation.network.cut(other, one);
    }

    uint8_t owner = 0;  // of the last tick
    int instances = 0;

  private:
    class Ticker final : public Behavior {
      public:
        Ticker(TableCluster &cluster, uint8_t node) : cluster_(cluster), node_(node) { ++cluster.instances; }

        Code receive(Context &, const Envelope &envelope) override {
            if (envelope.type() != cluster_.tick_) {
                return Code::UNHANDLED;
            }
            for (const auto &[other, holder] : cluster_.holders_) {
                EXPECT_TRUE(other == this || holder->cluster()->fencing_token() == 0 || holder->closed())
                    << "node " << int{node_} << " acts while " << holder->system().address().text() << " may";
            }
            cluster_.holders_[this] = cluster_.nodes[node_];
            cluster_.tokens_.check(*cluster_.nodes[node_]->cluster(), "clock");
            cluster_.owner = node_;
            return Code::OK;
        }
        ~Ticker() override { cluster_.holders_.erase(this); }

      private:
        TableCluster &cluster_;
        const uint8_t node_;
    };

    static Settings with_table(Settings settings) {
        settings.emplace("cluster.url", "sqlite:members.db");
        return settings;
    }
    Nanos now() const { return simulation.scheduler.now().mono; }

    void send_ticks() {
        for (const auto &[number, clock] : clocks_) {
            if (!nodes[number]->closed() && !clock->stopped()) {
                (void)clock->deliver(Envelope::make(tick_, {}, nullptr, {}));
            }
        }
        simulation.scheduler.after(100 * kMillisecond, [this] { send_ticks(); });
    }

    void furnish(uint8_t number, System &system) override {
        tick_ = system.types().intern("test.Tick").value();
        auto props = make_counted<Props>();
        props->make_behavior = [this, number](Context &) -> Result<std::unique_ptr<Behavior>> {
            return std::unique_ptr<Behavior>(std::make_unique<Ticker>(*this, number));
        };
        EXPECT_TRUE(set_property(*props, "singleton", "on").ok());
        clocks_[number] = system.spawn(*system.user_guardian(), Ptr<const Props>(props), "clock").value();
    }

    TypeId tick_ = 0;
    std::map<uint8_t, Ptr<Cell>> clocks_;
    std::map<const Ticker *, Ptr<Node>> holders_;  // the instances that have acted and still exist
    FencingTokens tokens_;
};

TEST(MemberTable, TheLastSurvivorGoesOn) {
    TableCluster cluster(1);
    cluster.simulation.crash(1);
    cluster.simulation.crash(2);
    EXPECT_TRUE(cluster.ticks_on(3, 5 * kSecond));
    EXPECT_EQ(cluster.up(), 1u);
}

TEST(MemberTable, AClientFindsTheMembersOnceTheTableAnswers) {
    TableCluster cluster(1);
    Config config;
    for (const auto &[key, value] : TroubledCluster::Settings{{"system.name", "Sim"},
                                                              {"log.level", "off"},
                                                              {"cluster.url", "sqlite:members.db"},
                                                              {"cluster.client.enabled", "on"}}) {
        ASSERT_TRUE(config.set(key, value).ok()) << key;
    }
    cluster.simulation.table.set_blocked(9, true);
    const Ptr<Node> client = cluster.simulation.start(9, config).value();
    const auto known = [&] { return AvailableNodes::of(client->system()).with({}).size(); };
    EXPECT_FALSE(cluster.within(10 * kSecond, [&] { return known() > 0; }));
    cluster.simulation.table.set_blocked(9, false);
    EXPECT_TRUE(cluster.within(30 * kSecond, [&] { return known() == 3; }));
    EXPECT_EQ(cluster.up(), 3u);
}

TEST(MemberTable, ADrainEndsOnlyIfAnotherMemberTakesOver) {
    TableCluster cluster(1, 2);
    const auto drain = [&](uint8_t number) {
        return set_drained(*cluster.nodes[number]->cluster(), cluster.nodes[number]->system().log(), true);
    };
    const auto status = [&](uint8_t number) {
        const Result<size_t> left = drain_status(*cluster.nodes[number]->cluster(), cluster.nodes[number]->system());
        return left.ok() ? std::to_string(left.value()) : left.status().message();
    };
    EXPECT_TRUE(status(1).starts_with("this node is not drained")) << status(1);
    ASSERT_TRUE(drain(1).ok());
    EXPECT_TRUE(cluster.ticks_on(2, 10 * kSecond));
    EXPECT_EQ(status(1), "0");

    cluster.simulation.crash(1);
    ASSERT_TRUE(cluster.within(10 * kSecond, [&] { return cluster.up() == 1; }));
    ASSERT_TRUE(drain(2).ok());
    cluster.run_for(5 * kSecond);
    EXPECT_TRUE(status(2).starts_with("this node still runs /user/clock, because no other")) << status(2);
    EXPECT_TRUE(cluster.ticks_on(2, kSecond));
}

TEST(MemberTable, ANewNodeGoesOnAfterAllHaveCrashed) {
    TableCluster cluster(2);
    for (uint8_t number = 1; number <= 3; ++number) {
        cluster.simulation.crash(number);
    }
    cluster.restart(3);
    EXPECT_TRUE(cluster.ticks_on(3, 5 * kSecond));
}

TEST(MemberTable, ANodeThatLeavesIsNotWaitedFor) {
    TableCluster cluster(3);
    EXPECT_TRUE(cluster.nodes[1]->close(30 * kSecond).ok());
    EXPECT_TRUE(cluster.within(2 * kSecond, [&] { return cluster.simulation.table.content("Sim").rows.size() == 2; }));
    EXPECT_TRUE(cluster.ticks_on(2, kSecond));
}

TEST(MemberTable, ANodeWithoutTheDatabaseLosesItsWorkAndJoinsAgain) {
    TableCluster cluster(4);
    cluster.simulation.table.set_blocked(1, true);
    EXPECT_TRUE(cluster.ticks_on(2, 5 * kSecond));
    cluster.run_for(60 * kSecond);
    EXPECT_EQ(cluster.up(), 2u);
    EXPECT_NE(cluster.nodes[1]->cluster()->hindrance().find("database"), std::string::npos);

    cluster.simulation.table.set_blocked(1, false);
    EXPECT_TRUE(cluster.within(6 * kSecond, [&] { return cluster.up() == 3; }));
    EXPECT_EQ(cluster.rejoins(1), 1u);
    EXPECT_TRUE(cluster.ticks_on(2, kSecond));  // it is the youngest member now

    cluster.simulation.crash(2);
    cluster.simulation.crash(3);
    EXPECT_TRUE(cluster.ticks_on(1, 6 * kSecond));
    EXPECT_EQ(cluster.instances, 3);  // its first one has not come back to life
}

TEST(MemberTable, ACutOffNodeThatRestartsFoundsNothing) {
    TableCluster cluster(5);
    cluster.cut(1, 2);
    cluster.cut(1, 3);
    EXPECT_TRUE(cluster.ticks_on(2, 12 * kSecond));
    for (int restarts = 0; restarts < 2; ++restarts) {
        cluster.restart(1);
        EXPECT_TRUE(cluster.within(30 * kSecond, [&] { return cluster.nodes[1]->closed(); }));  // it was never admitted
    }
    cluster.simulation.network.mend_all();
    cluster.restart(1);
    EXPECT_TRUE(cluster.within(10 * kSecond, [&] { return cluster.up() == 3; }));
    EXPECT_EQ(cluster.instances, 2);
}

TEST(MemberTable, TheLargerSideOfASplitGoesOn) {
    TableCluster cluster(14, 9);
    for (uint8_t one = 1; one <= 4; ++one) {
        for (uint8_t other = 5; other <= 9; ++other) {
            cluster.cut(one, other);
        }
    }
    EXPECT_TRUE(cluster.within(12 * kSecond, [&] { return cluster.owner >= 5; }));
    EXPECT_TRUE(cluster.within(30 * kSecond, [&] { return cluster.up() == 5; }));
}

TEST(MemberTable, OneBrokenLinkKeepsItsYoungerNodeOutUntilItIsMended) {
    TableCluster cluster(6, 4);
    cluster.simulation.network.cut(2, 3);
    cluster.simulation.crash(1);
    EXPECT_TRUE(cluster.ticks_on(2, 12 * kSecond));
    EXPECT_TRUE(cluster.within(30 * kSecond, [&] { return cluster.up() == 2; }));
    EXPECT_FALSE(cluster.within(120 * kSecond, [&] { return cluster.is_member(3) || cluster.nodes[3]->closed(); }));
    EXPECT_LT(cluster.rejoins(3), 13u);  // without growing pauses, there would be about twenty
    EXPECT_EQ(cluster.instances, 2);

    cluster.simulation.network.mend_all();
    EXPECT_TRUE(cluster.within(30 * kSecond, [&] { return cluster.up() == 3; }));
}

TEST(MemberTable, NewNodesThatReachNoMemberCannotOutnumberIt) {
    TableCluster cluster(7, 1);
    for (uint8_t number = 2; number <= 3; ++number) {
        cluster.cut(1, number);
        cluster.restart(number);
    }
    EXPECT_TRUE(cluster.within(30 * kSecond, [&] { return cluster.nodes[2]->closed() && cluster.nodes[3]->closed(); }));
    EXPECT_TRUE(cluster.ticks_on(1, kSecond));
}

TEST(MemberTable, AllWaitWhileTheDatabaseIsAway) {
    TableCluster cluster(8);
    cluster.simulation.table.set_away(true);
    cluster.run_for(3 * kSecond);
    EXPECT_FALSE(cluster.ticks_on(1, 60 * kSecond));
    EXPECT_NE(cluster.nodes[1]->cluster()->hindrance().find("cluster.url"), std::string::npos);
    cluster.simulation.table.fail_over(0);
    cluster.simulation.table.set_away(false);
    EXPECT_TRUE(cluster.ticks_on(1, 5 * kSecond));
    EXPECT_TRUE(cluster.within(kSecond, [&] { return cluster.up() == 3; }));
    EXPECT_EQ(cluster.instances, 1);
}

TEST(MemberTable, ANodeThatDiedDuringAnOutageIsNotAPartyToASplit) {
    TableCluster cluster(9, 2);
    cluster.simulation.table.set_away(true);
    cluster.simulation.crash(1);
    cluster.run_for(20 * kSecond);
    cluster.simulation.table.set_away(false);
    EXPECT_TRUE(cluster.ticks_on(2, 5 * kSecond));
}

TEST(MemberTable, ARowThatAFailoverBringsBackIsRemovedAgain) {
    TableCluster cluster(10);
    cluster.simulation.table.set_blocked(1, true);
    cluster.cut(1, 2);
    cluster.cut(1, 3);
    ASSERT_TRUE(cluster.ticks_on(2, 5 * kSecond));
    cluster.simulation.table.fail_over(2 * kSecond);
    ASSERT_EQ(cluster.simulation.table.content("Sim").rows.size(), 3u);
    cluster.simulation.table.set_blocked(1, false);
    cluster.run_for(4 * kSecond);
    EXPECT_TRUE(cluster.ticks_on(2, kSecond));
    EXPECT_TRUE(cluster.within(30 * kSecond, [&] { return cluster.up() == 2; }));
}

TEST(MemberTable, AMemberThatIsDeclaredDownLosesItsWorkAndEnds) {
    TableCluster cluster(11);
    EXPECT_TRUE(cluster.nodes[3]->cluster()->down(Simulation::address(1, "Sim")).ok());
    EXPECT_TRUE(cluster.ticks_on(2, 5 * kSecond));
    EXPECT_TRUE(cluster.within(5 * kSecond, [&] { return cluster.nodes[1]->closed(); }));
}

TEST(MemberTable, AMemberThatMissesItsDowningEndsWhenItTriesToReturn) {
    TableCluster cluster(15);
    cluster.simulation.table.set_blocked(1, true);
    cluster.cut(1, 2);
    cluster.cut(1, 3);
    EXPECT_TRUE(cluster.nodes[3]->cluster()->down(Simulation::address(1, "Sim")).ok());
    cluster.run_for(20 * kSecond);
    cluster.simulation.table.set_blocked(1, false);
    ASSERT_TRUE(cluster.within(5 * kSecond, [&] { return cluster.rejoins(1) == 1; }));
    cluster.simulation.network.mend_all();
    EXPECT_TRUE(cluster.within(30 * kSecond, [&] { return cluster.nodes[1]->closed(); }));
    EXPECT_EQ(cluster.nodes[1]->shutdown().reason(), ShutdownReason::cluster_downing);
}

TEST(MemberTable, ANodeClosesInOrderWhileItWaitsToJoinAgain) {
    TableCluster cluster(16);
    cluster.simulation.table.set_blocked(1, true);
    ASSERT_TRUE(cluster.within(30 * kSecond, [&] { return cluster.rejoins(1) == 1; }));
    EXPECT_TRUE(cluster.nodes[1]->close(10 * kSecond).ok());
}

TEST(MemberTable, TheLeaseChangesInARollingRestart) {
    TableCluster cluster(12);
    for (const Nanos lease : {15 * kSecond, 3 * kSecond}) {
        cluster.set("cluster.quorum-lease.duration", std::to_string(lease / kSecond) + "s");
        for (uint8_t number = 1; number <= 3; ++number) {
            EXPECT_TRUE(cluster.nodes[number]->close(30 * kSecond).ok());
            cluster.restart(number);
            ASSERT_TRUE(cluster.within(10 * kSecond, [&] { return cluster.up() == 3; }));
        }
        cluster.run_for(61 * kSecond);
        const int instances = cluster.instances;
        cluster.simulation.table.set_blocked(1, true);
        cluster.run_for(8 * kSecond);
        EXPECT_TRUE(cluster.ticks_on(lease > 8 * kSecond ? 1 : 2, kSecond));
        EXPECT_EQ(cluster.instances, instances + (lease > 8 * kSecond ? 0 : 1));
        cluster.simulation.table.set_blocked(1, false);
        ASSERT_TRUE(cluster.within(30 * kSecond, [&] { return cluster.up() == 3; }));
    }
}

TEST(MemberTable, ANodeWithAnotherMarginIsRefusedAndRemovesNoMember) {
    TableCluster cluster(12, 2, {{"cluster.quorum-lease.duration", "60s"}});
    cluster.set("cluster.quorum-lease.duration", "3s");
    cluster.set("cluster.quorum-lease.margin", "100ms");
    cluster.cut(1, 3);
    cluster.cut(2, 3);
    cluster.restart(3);
    cluster.run_for(4 * kSecond);
    cluster.simulation.network.mend_all();
    const Status refusal = cluster.nodes[3]->cluster()->wait_up(20 * kSecond);
    EXPECT_NE(refusal.message().find("cluster.quorum-lease.margin"), std::string::npos) << refusal.message();
    EXPECT_TRUE(cluster.within(30 * kSecond, [&] { return cluster.simulation.table.content("Sim").rows.size() == 2; }));
    EXPECT_TRUE(cluster.within(kSecond, [&] { return cluster.up() == 2; }));
    EXPECT_EQ(cluster.instances, 1);
}

TEST(MemberTable, ANodeWithAnotherProtocolGivesUpWithTheReasonAndRemovesNoMember) {
    TableCluster cluster(14, 2);
    const auto rows = [&] { return cluster.simulation.table.content("Sim").rows.size(); };
    const auto refuse = [&](uint8_t node, uint8_t by) {
        cluster.nodes[node]->cluster()->refused(Simulation::address(by, "Sim"), Code::VERSION_MISMATCH, "Motet 7.8.9",
                                                Reason::none);
    };
    for (const uint8_t joiner : {3, 4}) {
        cluster.cut(1, joiner);
        cluster.cut(2, joiner);
        cluster.restart(joiner);
        ASSERT_TRUE(cluster.within(kSecond, [&] { return rows() == joiner; }));
    }
    cluster.run_for(2 * kSecond);
    refuse(1, 3);
    refuse(3, 4);
    EXPECT_EQ(cluster.nodes[3]->cluster()->wait_up(100 * kMillisecond).code(), Code::TIMEOUT);
    for (const uint8_t joiner : {3, 4}) {
        refuse(joiner, 1);
        const Status refusal = cluster.nodes[joiner]->cluster()->wait_up(kSecond);
        EXPECT_EQ(refusal.code(), Code::JOIN_REFUSED);
        EXPECT_NE(refusal.message().find("Motet 7.8.9"), std::string::npos) << refusal.message();
    }
    EXPECT_TRUE(cluster.within(30 * kSecond, [&] { return rows() == 2 && cluster.up() == 2; }));
    EXPECT_EQ(cluster.instances, 1);
}

TEST(MemberTable, SeedNodesAndJoinAreRefused) {
    TableCluster cluster(13, 1);
    EXPECT_EQ(cluster.nodes[1]->cluster()->join(Simulation::address(2, "Sim")).code(), Code::INVALID_STATE);
    Config config;
    EXPECT_TRUE(config.set("cluster.url", "sqlite:members.db").ok() && config.set("log.level", "off").ok());
    EXPECT_EQ(config.text("store.url"), "sqlite:members.db");
    EXPECT_TRUE(config.set("cluster.seed-nodes", "motet.tcp://motet@10.0.0.1:2551").ok());
    EXPECT_EQ(cluster.simulation.start(2, config).status().code(), Code::BAD_VALUE);
}

void trouble_with_the_table(TableCluster &cluster) {
    SimulatedTable &table = cluster.simulation.table;
    switch (cluster.random.below(6)) {
    case 0:
        table.set_blocked(cluster.any(), true);
        break;
    case 1:
        table.set_away(true);
        break;
    case 2:
        table.set_faults(cluster.random.unit());
        break;
    case 3:
        cluster.cut(cluster.any(), cluster.any());
        break;
    case 4:
        for (int restarts = 0; restarts < 3; ++restarts) {
            cluster.restart(cluster.any());
            cluster.run_for(cluster.some(kSecond));
        }
        break;
    default:
        cluster.trouble();
    }
    cluster.run_for(cluster.some(8 * kSecond));
    if (cluster.random.below(3) == 0) {
        table.fail_over(cluster.some(6 * kSecond));
    }
}

TEST(MemberTable, OneOwnerUnderRandomFaults) {
    for (const uint64_t seed : sim_seeds()) {
        SCOPED_TRACE("MOTET_SIM_SEED=" + std::to_string(seed));
        TableCluster cluster(seed, 4);
        for (int troubles = 0; troubles < 4; ++troubles) {
            trouble_with_the_table(cluster);
            trouble_with_the_table(cluster);
            cluster.simulation.network.mend_all();
            cluster.simulation.table.set_away(false);
            cluster.simulation.table.set_faults(0);
            for (uint8_t number = 1; number <= 4; ++number) {
                cluster.simulation.table.set_blocked(number, false);
            }
            cluster.run_for(cluster.some(5 * kSecond));
            cluster.restart_the_closed();
        }
        EXPECT_TRUE(cluster.within(60 * kSecond, [&] { return cluster.up() != 0; }));
        do {
            cluster.run_for(15 * kSecond);
        } while (cluster.restart_the_closed());
        cluster.owner = 0;
        EXPECT_TRUE(cluster.within(30 * kSecond, [&] { return cluster.up() == 4 && cluster.owner != 0; }));
    }
}

}  // namespace
}  // namespace motet
