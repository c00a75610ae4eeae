#include "support.h"

#include <set>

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
    answers(motet::pool(worker(), motet::routing::Balancing{}, 2));
    system.close(patience);
}

TEST(CppRouter, APoolResizesItself) {
    motet::System system(quiet());
    auto routees = [&](const motet::Props &props) {
        motet::Ref pool = system.spawn(props);
        EXPECT_FALSE(done_by(pool, RoutedJob{}).empty());
        return pool.ask<motet::router::Routees>(motet::router::GetRoutees{}, patience).get().routees.size();
    };
    EXPECT_EQ(routees(motet::pool(worker(), motet::routing::Balancing{},
                                  motet::routing::Pressure{.lower_bound = 3, .upper_bound = 3, .rampup_rate = 0.25})),
              3u);
    system.close(patience);
}

TEST(CppRouter, AKeyStaysWithItsRoutee) {
    motet::System system(quiet());
    motet::Ref pool = system.spawn(motet::pool(worker(), motet::routing::ConsistentHashing{"customer"}, 5));
    auto enveloped = [&](const auto &key) {
        return pool.ask<Done>(motet::router::ConsistentHashableEnvelope(key, RoutedJob{"any"}), patience).get().routee;
    };
    std::set<std::string> used;
    for (std::string customer : {"ada", "grace", "edsger", "barbara", "donald", "alan", "john", "leslie"}) {
        std::string routee = done_by(pool, RoutedJob{customer, 1});
        EXPECT_EQ(done_by(pool, RoutedJob{customer, 2}), routee);
        EXPECT_EQ(enveloped(customer), routee);
        EXPECT_EQ(enveloped(customer.c_str()), routee);
        used.insert(routee);
    }
    EXPECT_GT(used.size(), 1u);
    EXPECT_EQ(enveloped(42), enveloped("42"));
    EXPECT_EQ(pool.tell(Ping{}), motet::Code::invalid) << "without a key";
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
    EXPECT_EQ(guest.tell(RoutedJob{}), motet::Code::ok) << "who only was a guest lives on";

    auto ends = std::make_shared<Box<motet::Ref>>();
    system.spawn(
        motet::actor<int>([pool](int &, motet::Context &context, const motet::PreStart &) { context.watch(pool); },
                          [ends](motet::Context &, const motet::Terminated &end) { ends->put(end.ref); }));
    pool.tell(motet::router::Broadcast(motet::PoisonPill{}));
    EXPECT_EQ(ends->take(1)[0], pool);
    system.close(patience);
}

TEST(CppRouter, SaysWhatIsWrong) {
    motet::System system(quiet());
    auto code_of = [&](auto make) {
        try {
            system.spawn(make());
        } catch (const motet::Error &error) {
            EXPECT_NE(std::string(error.what()).find("router"), std::string::npos) << error.what();
            return error.code();
        }
        return motet::Code::ok;
    };
    EXPECT_EQ(code_of([] { return motet::pool(worker(), motet::routing::Random{}, 0); }), motet::Code::bad_value);
    EXPECT_EQ(code_of([] { return motet::pool(worker(), motet::routing::Random{}, -3); }), motet::Code::bad_value);
    EXPECT_EQ(code_of([] { return motet::group(motet::routing::Random{}, {"/user/a", ""}); }), motet::Code::bad_value);
    EXPECT_EQ(code_of([] { return motet::pool(worker(), motet::routing::ScatterGather{.within = 0s}, 1); }),
              motet::Code::bad_value);
    EXPECT_EQ(code_of([] { return motet::group(motet::routing::Balancing{}, {"/user/a"}); }), motet::Code::bad_value);
    EXPECT_EQ(code_of([] {
                  return motet::pool(worker(), motet::routing::Random{},
                                     motet::routing::Pressure{.lower_bound = 3, .upper_bound = 2});
              }),
              motet::Code::bad_value);
    EXPECT_EQ(code_of([] { return worker().set("router", "fastest-pool"); }), motet::Code::bad_value);
    EXPECT_EQ(code_of([] { return worker().set("router.instances", "2"); }), motet::Code::bad_value);
    system.close(patience);
}

TEST(CppRouter, ShareWithoutWeightHasTheDefaultOne) {
    EXPECT_EQ(motet::partition::SetPartitionShare{.preferred = "1"}.weight, 100);
}

}  // namespace
