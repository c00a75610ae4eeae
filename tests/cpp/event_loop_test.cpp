// Actors in an event loop of the program.
#include "support.h"

#include <poll.h>

#include <thread>

namespace loops {

// Returns false once the system has closed.
bool wait_and_run(const motet::EventLoop &loop) {
    pollfd work{loop.descriptor(), POLLIN, 0};
    EXPECT_EQ(poll(&work, 1, 60'000), 1);
    return loop.run();
}

// Adds up numbers, but only on the thread that has created its props.
motet::Props adder(std::int64_t &sum) {
    return motet::actor([&sum, thread = std::this_thread::get_id()](motet::Context &, const Number &number) {
        sum += std::this_thread::get_id() == thread ? number.number : 0;
    });
}

TEST(CppEventLoop, CoroutineContinuesInTheLoopAndCanCloseTheSystem) {
    std::string seen;
    motet::System system(quiet());
    const motet::EventLoop loop(system, "main");
    const motet::Ref echo = system.spawn(motet::actor([](motet::Context &, const Text &text) { return text; }));
    const motet::Ref silent = system.spawn(motet::actor([](motet::Context &, const Ping &) {}));
    const auto handler = [&, thread = std::this_thread::get_id()](motet::Context &context,
                                                                  const Text &text) -> motet::Coroutine<> {
        seen = (co_await echo.ask<Text>(text, patience)).text;
        EXPECT_EQ(std::this_thread::get_id(), thread);
        EXPECT_PRED2(contains, error_of([&] { return silent.ask<Ping>(Ping{}).get(); }), "must not wait");
        context.system().close();
    };
    system.spawn(motet::with_dispatcher(motet::actor(handler), loop.name())).tell(Text{"la"});
    while (wait_and_run(loop)) {
    }
    EXPECT_EQ(seen, "la");
    system.wait_closed(patience);
}

TEST(CppEventLoop, DestructorOfTheSystemRunsTheLoopsOfItsThreadAndOfEndedOnes) {
    std::int64_t sum = 0;
    {
        const motet::System system(quiet());
        const motet::EventLoop own(system, "own");
        const motet::EventLoop left(system, "left");
        std::thread([&] { left.run(); }).join();
        system.spawn(motet::with_dispatcher(adder(sum), own.name())).tell(Number{1});
        system.spawn(motet::with_dispatcher(adder(sum), left.name())).tell(Number{10});
    }
    EXPECT_EQ(sum, 11);
}

TEST(CppEventLoop, CloseLeavesTheLoopOfAnotherThreadToThatThread) {
    std::int64_t sum = 0;
    const motet::System system(quiet());
    Box<motet::Ref> spawned;
    std::thread other([&] {
        const motet::EventLoop loop(system, "other");
        spawned.put(system.spawn(motet::with_dispatcher(adder(sum), loop.name())));
        while (wait_and_run(loop)) {
        }
    });
    const motet::Ref actor = spawned.take(1)[0];
    for (int i = 0; i < 10'000; ++i) {
        actor.tell(Number{1});
    }
    system.close();
    other.join();
    EXPECT_EQ(sum, 10'000);
}

}  // namespace loops
