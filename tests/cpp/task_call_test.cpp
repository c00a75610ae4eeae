// Tasks that an entity starts: their outcomes, their ids and their progress.
#include "support.h"

#include <motet/testkit.hpp>

#include <atomic>
#include <functional>
#include <future>
#include <stdexcept>

namespace task_call_test {

using motet::Context;
using Texts = std::vector<std::string>;

MOTET_REFUSAL(Declined);

// What the two classes have seen.
struct Journal {
    std::function<motet::Coroutine<>(Context &)> run;
    Texts attempts, outcomes, ids;
    bool was_canceled = false;
} journal;

struct Provider {
    int charge(int cents) {
        journal.attempts.push_back(motet::attempt().task_id + "/" + std::to_string(motet::attempt().number));
        if (cents < 0) {
            throw Declined("negative");
        }
        if (cents == 0) {
            throw std::runtime_error("away");
        }
        if (cents == 429 && journal.attempts.size() == 1) {
            throw motet::RetryAfter(20s);
        }
        return 2 * cents;
    }

    // After its words, it waits for the answer of the actor at this path, if there is one.
    motet::Generator<std::string> speak(Texts words, std::string path) {
        for (const std::string &word : words) {
            co_yield word;
        }
        journal.attempts.push_back(motet::attempt().task_id);
        try {
            if (!path.empty()) {
                co_await motet::attempt().system.ref(path).ask<Ping>(Ping{}, 1h);
            }
        } catch (const motet::Error &) {
            journal.was_canceled = motet::attempt().call.canceled();
            throw;
        }
    }

    MOTET_METHODS(Provider, "providers", (charge, cents), (speak, words, path))
};

struct Order : motet::Entity {
    motet::Coroutine<> run() { return journal.run(context()); }
    void charged(int outcome) { note(std::to_string(outcome)); }
    void failed(const motet::Failure &outcome) { note(motet::Error(outcome.code, "").name()); }
    void spoken(Texts outcome) { journal.outcomes = std::move(outcome); }

    static void note(const std::string &outcome) {
        journal.outcomes.push_back(outcome);
        journal.ids.push_back(context().task_id());
    }

    MOTET_METHODS(Order, "orders", (run), (charged, outcome), (failed, outcome), (spoken, outcome))
};

class CppTaskCall : public testing::Test {
  protected:
    CppTaskCall() {
        journal = {};
        system.host<Order>({.store = {.followed = {"progress"}}});
    }

    void run(std::function<motet::Coroutine<>(Context &)> body) {
        journal.run = std::move(body);
        order.call<&Order::run>().ask(patience).get();
    }

    std::string start(const motet::TaskCall &task, motet::TaskOptions options = {}) {
        if (options.done.type == 0) {
            options.done = order.call<&Order::charged>();
        }
        options.failed = order.call<&Order::failed>();
        std::string id;
        run([&](Context &context) -> motet::Coroutine<> {
            EXPECT_EQ(context.task_id(), "");
            EXPECT_PRED2(contains, error_of([] { return motet::attempt(); }), "only in a method that runs as a task");
            id = context.start("job", task, options);
            co_return;
        });
        return id;
    }

    void await_outcomes(std::size_t count) {
        kit.await_until([&] { return journal.outcomes.size() >= count; }, patience);
    }

    motet::TestKit kit;
    motet::System system =
        kit.start(motet::Config::with_messages<>().set("cluster.url", "sqlite:test.db").set("log.level", "off"));
    motet::RefTo<Order> order = system.entity<Order>("1");
};

TEST_F(CppTaskCall, TaskWaitsForItsDelayAndItsResultComesBack) {
    system.serve<Provider>(2);
    const std::string id = start(motet::task<&Provider::charge>(21), {.delay = 10s});
    kit.advance(5s);
    EXPECT_EQ(journal.attempts, Texts{});
    await_outcomes(1);
    EXPECT_EQ(journal.outcomes, Texts{"42"});
    EXPECT_EQ(journal.attempts, Texts{id + "/1"});
    EXPECT_EQ(journal.ids, Texts{id});
    EXPECT_FALSE(contains(system.schemas(), "\"providers\""));  // the state
}

TEST_F(CppTaskCall, FailureComesAfterTheTimeoutARefusalOrTheLastAttemptAndARetryKeepsTheId) {
    const std::string first = start(motet::task<&Provider::charge>(1), {.timeout = 2s});
    await_outcomes(1);
    system.serve(motet::actor<Provider>(), 1);
    const std::string id = start(motet::task<&Provider::charge>(0), {.attempts = 2});
    await_outcomes(2);
    EXPECT_EQ(start(motet::task<&Provider::charge>(-1), {.retry_of = id}), id);
    await_outcomes(3);
    EXPECT_NE(first, id);
    EXPECT_EQ(journal.outcomes, (Texts{"TIMEOUT", "FAILED", "REFUSAL"}));
    EXPECT_EQ(journal.attempts, (Texts{id + "/1", id + "/2", id + "/1"}));
    EXPECT_EQ(journal.ids, (Texts{first, id, id}));
}

TEST_F(CppTaskCall, RetryAfterCostsNoAttempt) {
    system.serve<Provider>(1);
    const std::string id = start(motet::task<&Provider::charge>(429), {.attempts = 1, .group = "acme"});
    kit.advance(19s);
    EXPECT_EQ(journal.attempts.size(), 1U);
    await_outcomes(1);
    EXPECT_EQ(journal.attempts, (Texts{id + "/1", id + "/1"}));
    EXPECT_PRED2(contains, error_of([&] { start(motet::task<&Provider::charge>(1), {.group = "\n"}); }),
                 "group of a task");
}

struct Supplier {
    int charge(int cents) { return cents; }

    MOTET_STATE_WAS("providers")
    MOTET_METHODS(Supplier, "suppliers", (charge, cents))
};

TEST_F(CppTaskCall, RenamedClassRunsTheTasksOfItsFormerNameAtItsRate) {
    system.serve<Supplier>(2, {.cluster_limit = 2, .rate = 0.05});
    start(motet::task<&Provider::charge>(1));
    await_outcomes(1);
    start(motet::task<&Provider::charge>(2));
    kit.advance(10s);
    EXPECT_EQ(journal.outcomes, Texts{"1"});
    await_outcomes(2);
}

TEST_F(CppTaskCall, OutcomeOfAGeneratorHasAllItems) {
    system.serve<Provider>(1);
    const std::string id =
        start(motet::task<&Provider::speak>(Texts{"a", "b"}, ""), {.done = order.call<&Order::spoken>()});
    await_outcomes(1);
    EXPECT_EQ(journal.outcomes, (Texts{"a", "b"}));
    EXPECT_EQ(journal.attempts, Texts{id});
}

TEST_F(CppTaskCall, CancelKeepsTheProgressAndTellsTheMethodAndTheFollowers) {
    system.serve<Provider>(1);
    motet::Probe probe(system);
    start(motet::task<&Provider::speak>(Texts{"a", "b"}, probe.ref().path()), {.done = order.call<&Order::spoken>()});
    probe.expect<Ping>(patience);
    auto parts = motet::follow_progress<std::string>(order, "job");
    using Kind = motet::ProgressKind;
    const auto expect_next = [&](Kind kind, const std::optional<std::string> &value) {
        const auto event = parts.next().get().value();
        EXPECT_EQ(event.kind, kind);
        EXPECT_EQ(event.value, value);
    };
    expect_next(Kind::begin, std::nullopt);
    expect_next(Kind::item, "a");
    expect_next(Kind::item, "b");

    Texts words;
    run([&](Context &context) -> motet::Coroutine<> {
        context.cancel("job");
        words = co_await context.progress<std::string>("job");
    });
    EXPECT_EQ(words, (Texts{"a", "b"}));
    expect_next(Kind::end, std::nullopt);
    kit.advance(30s);
    EXPECT_TRUE(journal.was_canceled);
    EXPECT_EQ(journal.outcomes, Texts{});
}

TEST_F(CppTaskCall, OutcomeCannotGoToAnotherEntity) {
    const auto other = system.entity<Order>("2").call<&Order::charged>();
    EXPECT_PRED2(contains, error_of([&] { start(motet::task<&Provider::charge>(1), {.done = other}); }),
                 "must be one of this actor");
}

struct Sleeper {
    static constexpr int limit = 40;
    static inline std::atomic<int> begun;
    static inline std::promise<void> all_begun;
    static inline std::shared_future<void> end;

    void sleep() {
        if (++begun == limit) {
            all_begun.set_value();
        }
        end.wait();
    }

    MOTET_METHODS(Sleeper, "sleepers", (sleep))
};

TEST(CppTaskThreads, AllTasksOfTheLimitBlockAtOnceWhileEntitiesAnswer) {
    motet::System system(motet::Config::with_messages<>().set("cluster.url", "memory").set("log.level", "off"));
    std::promise<void> end;  // its destructor lets the tasks return
    Sleeper::end = end.get_future().share();
    system.host<Order>();
    system.serve<Sleeper>(Sleeper::limit);
    journal.run = [](Context &context) -> motet::Coroutine<> {
        context.start("sleep", motet::task<&Sleeper::sleep>());
        co_return;
    };
    for (int key = 0; key < Sleeper::limit; ++key) {
        system.entity<Order>(key).call<&Order::run>().ask(patience).get();
    }
    ASSERT_EQ(Sleeper::all_begun.get_future().wait_for(patience), std::future_status::ready);
    system.entity<Order>("other").call<&Order::run>().ask(patience).get();
}

}  // namespace task_call_test
