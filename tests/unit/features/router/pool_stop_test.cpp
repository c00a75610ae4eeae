// Routees finish their work when their pool stops or shrinks.
#include "tests/unit/features/router/simulated_routers.h"

namespace motet {
namespace {

class PoolStopTest : public SimulatedRouterTest {
  protected:
    Ptr<Cell> pool(const std::string &logic, int size, Ptr<Props> routee = nullptr) {
        return spawn({{"router", logic + "-pool"}, {"router.instances", std::to_string(size)}}, std::move(routee),
                     "pool-" + std::to_string(++pools_));
    }

    bool stops_within(Nanos time, const Ptr<Cell> &actor) {
        return within(time, [&] { return actor->stopped(); });
    }

    // Gives an order to both routees of a new pool, and returns the one that the pool then removes.
    Ptr<Cell> retire_after(std::string_view order, int times = 1) {
        const Ptr<Cell> router = pool("round-robin", 2);
        const Ptr<Cell> second = routees_of(router)[1].actor;
        tell(router, order, 2 * times);
        adjust(router, -1);
        pass(0);
        EXPECT_EQ(routees_of(router).size(), 1u);
        return second;
    }

  private:
    int pools_ = 0;
};

TEST_F(PoolStopTest, PoisonPillLetsAllWaitingJobsFinish) {
    const ByteVector pill_for_all = encode_value([](BodyPacker &packer) {
        packer.pack_map(2).pack("type").pack("motet.PoisonPill").pack("payload").pack_bin(0);
    });
    for (const char *logic : {"round-robin", "balancing"}) {
        for (const TypeId type : {types::poison_pill, types::stop_after_calls, types::broadcast}) {
            done = 0;
            const Ptr<Cell> router = pool(logic, 3);
            tell(router, "slow", 120);  // longer than the grace period
            send(router, type, type == types::broadcast ? Bytes(pill_for_all) : Bytes());
            ASSERT_TRUE(stops_within(41 * kSecond, router)) << logic << type;
            EXPECT_EQ(done, 120) << logic << type;
        }
    }
    EXPECT_TRUE(system().dead_letters().counts().empty());
}

TEST_F(PoolStopTest, DrainingPoolRefusesNewMessagesAndDoesNotGrow) {
    const Ptr<Cell> router = pool("balancing", 2);
    tell(router, "slow", 10);
    send(router, types::poison_pill);
    adjust(router, 3);
    pass(kSecond);
    EXPECT_EQ(ask(router, "echo").code(), Code::STOPPED);
    EXPECT_EQ(router->children().all().size(), 2u);
    EXPECT_TRUE(stops_within(5 * kSecond, router));
    EXPECT_EQ(done, 10);
}

TEST_F(PoolStopTest, RouteeThatFailsWhileDrainingContinuesAfterItsRestart) {
    for (const char *logic : {"round-robin", "balancing"}) {
        done = 0;
        const Ptr<Cell> router = pool(logic, 2);
        for (const char *order : {"slow", "fail", "slow"}) {
            tell(router, order, 2);
        }
        send(router, types::poison_pill);
        EXPECT_TRUE(stops_within(60 * kSecond, router)) << logic;
        EXPECT_EQ(done, 4) << logic;
    }
}

TEST_F(PoolStopTest, DrainingPoolStopsIfAFailureEndsItsRoutees) {
    for (const Directive directive : {Directive::stop, Directive::escalate}) {
        const Ptr<Props> routee = worker();
        routee->supervision.directive = directive;
        const Ptr<Cell> router = pool("balancing", 2, routee);
        tell(router, "slow", 2);
        adjust(router, -1);  // a retired routee takes nothing from the shared mailbox, and must not be waited for
        tell(router, "fail");
        tell(router, "slow", 2);
        send(router, types::poison_pill);
        EXPECT_TRUE(stops_within(5 * kSecond, router));
    }
}

TEST_F(PoolStopTest, FullMailboxDoesNotRefuseThePill) {
    const Ptr<Props> routee = worker();
    routee->mailbox_capacity = 2;
    const Ptr<Cell> router = pool("round-robin", 1, routee);
    tell(router, "slow");
    pass(0);
    tell(router, "slow", 2);
    send(router, types::poison_pill);
    EXPECT_TRUE(stops_within(4 * kSecond, router));
    EXPECT_EQ(done, 3);
}

TEST_F(PoolStopTest, StopEndsADrainThatHangs) {
    const Ptr<Cell> router = pool("round-robin", 1);
    tell(router, "slow", 1000);
    send(router, types::poison_pill);
    pass(kSecond);
    router->deliver_system(new SystemMessage{SystemKind::stop, {}});
    EXPECT_TRUE(stops_within(kMillisecond, router));
}

TEST_F(PoolStopTest, ThousandRouteesShrinkAndDrain) {
    const Ptr<Cell> router = pool("balancing", 1000);
    tell(router, "slow", 2000);
    adjust(router, -500);
    pass(2 * kSecond);
    EXPECT_EQ(router->children().all().size(), 500u);
    send(router, types::poison_pill);
    EXPECT_TRUE(stops_within(2 * kSecond, router));
    EXPECT_EQ(done, 2000);
}

TEST_F(PoolStopTest, RouteesOnAnotherNodeFinishTheirJobs) {
    start(2);
    const Ptr<Cell> router = spawn(
        {{"router", "round-robin-pool"}, {"router.instances", "3"}, {"router.target-nodes", address(2)}}, of_type());
    tell(router, "later", 3);
    adjust(router, -1);
    EXPECT_TRUE(within(31 * kSecond, [&] { return done == 3 && alive["10.0.0.2"] == 2; }));
    tell(router, "slow", 10);
    send(router, types::poison_pill);
    EXPECT_TRUE(stops_within(6 * kSecond, router));
    EXPECT_EQ(done, 13);
    EXPECT_EQ(alive["10.0.0.2"], 0);
}

TEST_F(PoolStopTest, RetiredRouteeWithoutWorkStopsAtOnce) {
    EXPECT_TRUE(stops_within(10 * kMillisecond, retire_after("job")));
}

TEST_F(PoolStopTest, RetiredRouteeWaitsForItsTimersAndThoseOfItsChildren) {
    for (const char *order : {"later", "delegate"}) {
        done = 0;
        EXPECT_TRUE(stops_within(8 * kSecond, retire_after(order))) << order;
        EXPECT_EQ(done, 2) << order;
    }
}

TEST_F(PoolStopTest, RetiredRouteeWithEndlessTimersStopsAfterTheGracePeriod) {
    EXPECT_TRUE(stops_within(31 * kSecond, retire_after("tick")));
}

TEST_F(PoolStopTest, RetiredRouteeHandlesABacklogThatOutlastsTheGracePeriod) {
    EXPECT_TRUE(stops_within(51 * kSecond, retire_after("slow", 50)));
    pass(0);
    EXPECT_EQ(done, 100);
}

TEST_F(PoolStopTest, CloseDoesNotWaitForTheTimersOfARetiredRoutee) {
    const Ptr<Cell> retired = retire_after("tick");
    const Nanos before = simulation.scheduler.elapsed();
    EXPECT_TRUE(nodes.at(1)->close(60 * kSecond).ok());
    EXPECT_TRUE(retired->stopped());
    EXPECT_LT(simulation.scheduler.elapsed() - before, kSecond);
}

}  // namespace
}  // namespace motet
