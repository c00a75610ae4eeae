// A pool returns to its size and spread, or says why it cannot.
#include "core/cluster/state/available_nodes.h"
#include "core/features/router/spread.h"
#include "tests/unit/features/router/simulated_routers.h"

namespace motet {
namespace {

TEST(SpreadTest, FillsTheEmptiestNodeAndMovesOnlyIfAllowed) {
    using Numbers = std::vector<int64_t>;
    EXPECT_EQ(spread_routees({0, 0, 0}, 4, false), (Numbers{2, 1, 1}));
    EXPECT_EQ(spread_routees({3, 0, 3}, 7, false), (Numbers{3, 1, 3}));
    EXPECT_EQ(spread_routees({3, 2, 3}, 6, false), (Numbers{2, 2, 2}));
    EXPECT_EQ(spread_routees({3, 0, 3}, 6, false), (Numbers{3, 0, 3}));
    EXPECT_EQ(spread_routees({3, 0, 3}, 6, true), (Numbers{2, 2, 2}));
    EXPECT_EQ(spread_routees({1, 2, 1}, 4, true), (Numbers{1, 2, 1}));
    EXPECT_EQ(spread_routees({}, 0, true), Numbers());
}

class PoolSizeTest : public SimulatedRouterTest {
  protected:
    bool has_size_within(Nanos time, const Ptr<Cell> &pool, size_t size) {
        return within(time, [&] { return routees_of(pool).size() == size; });
    }

    bool has_spread_within(Nanos time, const Ptr<Cell> &pool, const Counts &counts) {
        return within(time, [&] { return spread_of(pool) == counts; });
    }

    static bool has_timer(const Ptr<Cell> &pool) { return pool->timers().time_left() != INT64_MAX; }

    Ptr<Cell> on_named_nodes(const std::string &type = "test.Worker") {
        const std::string named = address(2) + "," + address(3);
        const Ptr<Cell> pool = spawn(
            {{"router", "round-robin-pool"}, {"router.instances", "4"}, {"router.target-nodes", named}}, of_type(type));
        pass(kSecond);
        return pool;
    }

    void start_cluster(uint8_t count) {
        ASSERT_TRUE(nodes.at(1)->close(30 * kSecond).ok());
        settings = {{"cluster.seed-nodes", address(1)}};
        for (uint8_t number = 1; number <= count; ++number) {
            start(number);
        }
        ASSERT_TRUE(within(60 * kSecond, [&] { return AvailableNodes::of(system()).all().size() == count; }));
    }

    Ptr<Cell> across_cluster(int size) {
        const Ptr<Cell> pool = spawn({{"router", "round-robin-pool"},
                                      {"router.cluster", "on"},
                                      {"router.instances", std::to_string(size)},
                                      {"router.max-instances-per-node", std::to_string(size)}},
                                     of_type());
        pass(10 * kSecond);
        return pool;
    }

    const Counts on_both = {{"10.0.0.2", 2}, {"10.0.0.3", 2}};
    const Counts on_three = {{"10.0.0.1", 2}, {"10.0.0.2", 2}, {"10.0.0.3", 2}};
};

TEST_F(PoolSizeTest, ResizerFollowsABatchAndThenSleeps) {
    const Ptr<Cell> pool = spawn({{"router", "balancing-pool"}, {"router.resizer", "pressure"}});
    EXPECT_FALSE(has_timer(pool));
    for (const int jobs : {203, 5}) {  // the second batch is smaller than messages-per-resize
        done = 0;
        tell(pool, "slow", jobs);
        EXPECT_TRUE(has_size_within(10 * kSecond, pool, jobs > 10 ? 10 : 2));
        EXPECT_TRUE(within(25 * kSecond, [&] { return done == jobs; }));
        EXPECT_TRUE(has_size_within(15 * kSecond, pool, 1));
        pass(3 * kSecond);
        EXPECT_FALSE(has_timer(pool));
    }
}

TEST_F(PoolSizeTest, ResizerRemovesOnlyIdleRouteesAndLosesNoJob) {
    const Ptr<Cell> pool = spawn({{"router", "round-robin-pool"}, {"router.resizer", "pressure"}});
    adjust(pool, 100);
    pass(0);
    ASSERT_EQ(routees_of(pool).size(), 10u) << "the upper bound";
    const Ptr<Cell> newest = routees_of(pool).back().actor;
    tell(newest, "slow", 100);
    tell(pool, "later", 9);
    ASSERT_TRUE(has_size_within(60 * kSecond, pool, 3));
    EXPECT_EQ(routees_of(pool).back().actor, newest);
    EXPECT_TRUE(within(100 * kSecond, [&] { return done == 109; }));
}

TEST_F(PoolSizeTest, PoolWithAResizerReturnsToItsLowerBound) {
    const Ptr<Cell> pool = spawn({{"router", "random-pool"}, {"router.resizer", "pressure"}});
    send(routees_of(pool)[0].actor, types::poison_pill);
    ASSERT_TRUE(has_size_within(kMillisecond, pool, 0));
    EXPECT_EQ(ask(pool, "echo").code(), Code::NOT_BEGUN);
    EXPECT_TRUE(has_size_within(2 * kSecond, pool, 1));
    EXPECT_TRUE(ask(pool, "echo").ok());
}

TEST_F(PoolSizeTest, PoolOutlivesARollingRestartOfItsNamedNodes) {
    start(2);
    start(3);
    const Ptr<Cell> pool = on_named_nodes();
    for (const uint8_t number : {2, 3}) {
        ASSERT_TRUE(nodes.at(number)->close(30 * kSecond).ok());
        pass(2 * kSecond);
        start(number);
        EXPECT_TRUE(has_spread_within(20 * kSecond, pool, on_both));
    }
    for (int i = 0; i < 4; ++i) {
        EXPECT_TRUE(ask(pool, "echo").ok());
    }
    pass(60 * kSecond);
    EXPECT_EQ(alive, on_both);
    EXPECT_FALSE(has_timer(pool));
}

TEST_F(PoolSizeTest, OtherNamedNodesStandInForOneThatHasCrashed) {
    start(2);
    start(3);
    const Ptr<Cell> pool = on_named_nodes();
    simulation.crash(3);
    ASSERT_TRUE(has_spread_within(60 * kSecond, pool, {{"10.0.0.2", 4}}));
    for (int second = 0; second < 60; ++second) {
        EXPECT_TRUE(ask(pool, "echo").ok()) << "no routee is created on the absent node";
        pass(kSecond);
    }
    start(3);
    EXPECT_TRUE(has_spread_within(30 * kSecond, pool, on_both));
}

TEST_F(PoolSizeTest, PoolWaitsForNamedNodesThatStartLate) {
    const Ptr<Cell> pool = on_named_nodes();
    ASSERT_TRUE(within(120 * kSecond, [&] { return !problem().empty(); }));
    EXPECT_TRUE(problem().starts_with("the pool /user/router misses 4 of its routees; the last one, at ")) << problem();
    EXPECT_EQ(ask(pool, "echo").code(), Code::NOT_BEGUN);
    start(2);
    start(3);
    EXPECT_TRUE(has_spread_within(30 * kSecond, pool, on_both));
    EXPECT_TRUE(within(10 * kSecond, [&] { return problem().empty(); }));
}

TEST_F(PoolSizeTest, RefusedCreationIsAProblemWithItsReason) {
    start(2);
    start(3);
    const Ptr<Cell> pool = on_named_nodes("test.Unknown");
    ASSERT_TRUE(within(15 * kSecond, [&] { return !problem().empty(); }));
    EXPECT_TRUE(problem().contains("no actor type \"test.Unknown\" is registered")) << problem();
    send(pool, types::poison_pill);
    EXPECT_TRUE(within(kSecond, [&] { return pool->stopped(); }));
}

TEST_F(PoolSizeTest, RouteeThatAFailureHasStoppedIsAProblemUntilTheSizeIsAdjusted) {
    const Ptr<Props> routee = worker();
    routee->supervision.directive = Directive::stop;
    const Ptr<Cell> pool = spawn({{"router", "round-robin-pool"}, {"router.instances", "3"}}, routee);
    send(routees_of(pool)[2].actor, types::poison_pill);  // is meant to stop
    tell(pool, "fail");
    ASSERT_TRUE(within(15 * kSecond, [&] { return !problem().empty(); }));
    EXPECT_EQ(problem(), "the pool /user/router misses 1 of its routees; the last one has ended: the actor has failed "
                         "and was stopped: told to");
    adjust(pool, 1);
    EXPECT_TRUE(within(10 * kSecond, [&] { return problem().empty(); }));
    EXPECT_EQ(routees_of(pool).size(), 2u);
}

TEST_F(PoolSizeTest, MemberGetsItsRouteesBackAfterAShortOutage) {
    start_cluster(3);
    const Ptr<Cell> pool = across_cluster(6);
    ASSERT_EQ(spread_of(pool), on_three);
    simulation.network.split({1, 2}, {3});
    ASSERT_TRUE(has_spread_within(10 * kSecond, pool, {{"10.0.0.1", 3}, {"10.0.0.2", 3}}));
    simulation.network.mend_all();
    ASSERT_TRUE(has_spread_within(25 * kSecond, pool, on_three));
    pass(kSecond);
    EXPECT_EQ(alive["10.0.0.3"], 2) << "they are the same ones";
    pass(60 * kSecond);
    EXPECT_EQ(alive, on_three);
    EXPECT_FALSE(has_timer(pool));
}

TEST_F(PoolSizeTest, NewMemberGetsItsShareAndMovedRouteesFinishTheirJobs) {
    start_cluster(2);
    const Ptr<Cell> pool = across_cluster(6);
    start(3);
    int jobs = 0;
    for (; spread_of(pool) != on_three && jobs < 600; ++jobs) {
        tell(pool, "later");
        pass(100 * kMillisecond);
    }
    pass(60 * kSecond);
    EXPECT_EQ(alive, on_three);
    EXPECT_EQ(done, jobs);
}

TEST_F(PoolSizeTest, ErrorAndProblemNameTheMissingRole) {
    start_cluster(1);
    const Ptr<Cell> pool =
        spawn({{"router", "random-pool"}, {"router.cluster", "on"}, {"router.use-roles", "gpu"}}, of_type());
    const Status failed = ask(pool, "echo");
    EXPECT_EQ(failed.code(), Code::NOT_BEGUN);
    EXPECT_TRUE(std::string(failed.message()).ends_with("router.use-roles: gpu")) << failed.message();
    EXPECT_TRUE(within(15 * kSecond, [&] { return problem().ends_with("router.use-roles: gpu"); }));
}

}  // namespace
}  // namespace motet
