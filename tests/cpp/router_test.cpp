// The options and messages of routers. tests/unit/features/router has the rules.
#include "support.h"

namespace {

struct RoutedJob {
    std::string customer;
    std::int64_t number = 0;
    MOTET_FIELDS(customer, number)
};

// Names the worker that has done a job.
struct Done {
    std::string routee;
    MOTET_FIELDS(routee)
};

}  // namespace

MOTET_MESSAGE(RoutedJob, "test.Job");
MOTET_MESSAGE(Done, "test.Done");

namespace {

motet::Props worker() {
    return motet::actor([](motet::Context &context, const RoutedJob &) { context.reply(Done{context.self().path()}); });
}

std::string done_by(const motet::Ref &router, const RoutedJob &job) {
    return router.ask<Done>(job, patience).get().routee;
}

TEST(CppRouter, EveryLogicAnswers) {
    motet::System system(quiet());
    auto answers = [&](const motet::Props &props) {
        motet::Ref router = system.spawn(props);
        EXPECT_FALSE(done_by(router, RoutedJob{"ada"}).empty());
    };
    std::string worker_path = system.spawn(worker(), "worker").path();
    auto both = [&](const auto &logic) {
        answers(motet::pool(worker(), logic, 2));
        answers(motet::group(logic, {"/user/worker", worker_path}));
    };
    both(motet::routing::RoundRobin{});
    both(motet::routing::Random{});
    both(motet::routing::SmallestMailbox{});
    both(motet::routing::Broadcasting{});
    both(motet::routing::ScatterGather{.within = 10s});
    both(motet::routing::TailChopping{.interval = 1ms});
    both(motet::routing::ConsistentHashing{.hash_key = "customer"});
    both(motet::routing::Affinity{.hash_key = "customer"});
    const motet::routing::Pressure three{.lower_bound = 3, .upper_bound = 3, .rampup_rate = 0.25};
    const motet::Ref pool = system.spawn(motet::pool(worker(), motet::routing::Balancing{}, three));
    EXPECT_FALSE(done_by(pool, RoutedJob{}).empty());
    EXPECT_EQ(pool.ask<motet::router::Routees>(motet::router::GetRoutees{}, patience).get().routees.size(), 3u);
    system.close(patience);
}

TEST(CppRouter, AnEnvelopeTakesEachTypeOfKey) {
    motet::System system(quiet());
    motet::Ref pool = system.spawn(motet::pool(worker(), motet::routing::ConsistentHashing{"customer"}, 5));
    auto enveloped = [&](const auto &key) {
        return pool.ask<Done>(motet::router::ConsistentHashableEnvelope(key, RoutedJob{"any"}), patience).get().routee;
    };
    EXPECT_EQ(enveloped(std::string("42")), done_by(pool, RoutedJob{"42"}));
    EXPECT_EQ(enveloped("42"), done_by(pool, RoutedJob{"42"}));
    EXPECT_EQ(enveloped(42), done_by(pool, RoutedJob{"42"}));
    system.close(patience);
}

TEST(CppRouter, IsManagedByMessages) {
    motet::System system(quiet());
    auto [box, props] = collector<RoutedJob>();
    motet::Ref guest = system.spawn(props, "guest");
    motet::Ref pool = system.spawn(motet::pool(std::move(props), motet::routing::Random{}, 1), "pool");
    auto routees = [&] {
        return pool.ask<motet::router::Routees>(motet::router::GetRoutees{}, patience).get().routees;
    };
    EXPECT_EQ(routees().size(), 1u);
    pool.tell(motet::router::AdjustPoolSize{2});
    pool.tell(motet::router::AddRoutee{guest});
    EXPECT_EQ(routees().size(), 4u);
    EXPECT_EQ(routees().back(), guest);
    EXPECT_EQ(pool.tell(motet::router::Broadcast(RoutedJob{"ada", 7})), motet::Code::ok);
    for (const RoutedJob &job : box->take(4)) {
        EXPECT_EQ(job.number, 7);
    }
    pool.tell(motet::router::RemoveRoutee{guest});
    pool.tell(motet::router::AdjustPoolSize{-5});
    EXPECT_EQ(routees().size(), 1u);
    system.close(patience);
}

TEST(CppRouter, ValuesReachTheEngineUnchanged) {
    const auto error_of_pool = [](const auto &logic, int instances) {
        return error_of([&] { return motet::pool(worker(), logic, instances); });
    };
    EXPECT_PRED2(contains, error_of_pool(motet::routing::Random{}, -3), "router.instances");
    EXPECT_PRED2(contains, error_of_pool(motet::routing::ScatterGather{.within = 0s}, 1), "router.within");
    EXPECT_PRED2(contains, error_of_pool(motet::routing::Adaptive{"no metric!"}, 1), "router.metrics");
    EXPECT_THROW((void)motet::group(motet::routing::Random{}, {"", "/user/a"}), motet::Error);
}

TEST(CppRouter, ShareWithoutWeightHasTheDefaultOne) {
    EXPECT_EQ(motet::partition::SetPartitionShare{.preferred = "1"}.weight, 100);
}

}  // namespace
