// Tasks in C++: their options, their progress and their threads. tests/vectors/methods.tsv has their rules.
#include "support.h"

#include <motet/testkit.hpp>

#include <atomic>
#include <functional>
#include <future>

namespace task_call_test {

using Context = const motet::EntityContext;
using Texts = std::vector<std::string>;

// What the two classes have seen.
struct Journal {
    std::function<motet::Coroutine<>(Context &)> run;
    Texts attempts, outcomes;
    bool was_canceled = false;
} journal;

struct Provider {
    int charge(int cents) {
        journal.attempts.push_back(motet::attempt().task_id);
        return 2 * cents;
    }

    // After its words, it waits for the answer of the actor at this path.
    motet::Generator<std::string> speak(Texts words, std::string path) {
        for (const std::string &word : words) {
            co_yield word;
        }
        try {
            co_await motet::attempt().system.ref(path).ask<Ping>(Ping{}, 1h);
        } catch (const motet::Error &) {
            journal.was_canceled = motet::attempt().canceled();
            throw;
        }
    }

    MOTET_METHODS(Provider, "providers", (charge, cents), (speak, words, path))
};

struct Order : motet::Entity {
    motet::Coroutine<> run() { co_await journal.run(context()); }
    void charged(int outcome) { journal.outcomes.push_back(std::to_string(outcome)); }
    void spoken(Texts outcome) { journal.outcomes = std::move(outcome); }

    MOTET_METHODS(Order, "orders", (run), (charged, outcome), (spoken, outcome))
    MOTET_OPTIONS(Order, .followed = {"progress"})
};

class CppTaskCall : public testing::Test {
  protected:
    CppTaskCall() {
        journal = {};
        system.host<Order>();
    }

    void run(std::function<motet::Coroutine<>(Context &)> body) {
        journal.run = std::move(body);
        order.call<&Order::run>().ask(patience).get();
    }

    std::string start(const motet::TaskCall &task, motet::TaskOptions options = {}) {
        if (options.done.type == 0) {
            options.done = order.call<&Order::charged>();
        }
        std::string id;
        run([&](Context &context) -> motet::Coroutine<> {
            EXPECT_EQ(context.task_id(), "");
            EXPECT_PRED2(contains, error_of([] { return motet::attempt(); }), "only in a method that runs as a task");
            id = context.start_task("job", task, options);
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

TEST_F(CppTaskCall, StartReturnsTheIdOfTheTaskAndChecksItsGroup) {
    system.serve(motet::actor<Provider>(), 2);
    const std::string id = start(motet::task<&Provider::charge>(21), {.group = "acme"});
    await_outcomes(1);
    EXPECT_EQ(journal.outcomes, Texts{"42"});
    EXPECT_EQ(journal.attempts, Texts{id});
    EXPECT_FALSE(contains(system.schemas(), "\"providers\""));  // the state
    EXPECT_PRED2(contains, error_of([&] { start(motet::task<&Provider::charge>(1), {.group = "\n"}); }),
                 "group of a task");
}

TEST_F(CppTaskCall, TasksBeginAtTheRateOfTheirServer) {
    system.serve<Provider>(2, {.cluster_limit = 2, .rate = 0.05});
    start(motet::task<&Provider::charge>(1));
    await_outcomes(1);
    start(motet::task<&Provider::charge>(2));
    kit.advance(10s);
    EXPECT_EQ(journal.outcomes.size(), 1u);
    await_outcomes(2);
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
        context.cancel_task("job");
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
                 "must be one of this entity");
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
        context.start_task("sleep", motet::task<&Sleeper::sleep>());
        co_return;
    };
    for (int key = 0; key < Sleeper::limit; ++key) {
        system.entity<Order>(key).call<&Order::run>().ask(patience).get();
    }
    ASSERT_EQ(Sleeper::all_begun.get_future().wait_for(patience), std::future_status::ready);
    system.entity<Order>("other").call<&Order::run>().ask(patience).get();
}

}  // namespace task_call_test
