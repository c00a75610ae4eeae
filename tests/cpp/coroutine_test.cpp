#include "support.h"

#include <motet/testkit.hpp>

#include <functional>
#include <stdexcept>

namespace {

struct Greet {
    std::string name;
    std::vector<std::string> titles;
    MOTET_FIELDS(name, titles)
};
struct Greeting {
    std::string text;
    MOTET_FIELDS(text)
};
struct Visit {
    motet::Ref host;
    std::string name;
    MOTET_FIELDS(host, name)
};

}  // namespace

MOTET_MESSAGE(Greet, "test.Greet");
MOTET_MESSAGE(Greeting, "test.Greeting");
MOTET_MESSAGE(Visit, "test.Visit");

namespace {

// Forbidden combinations of a coroutine and an awaited object are refused at compile time.
template <class Coroutine, class Awaited>
concept Waits = requires(typename Coroutine::promise_type promise, Awaited &&awaited) {
    promise.await_transform(std::forward<Awaited>(awaited));
};
template <class Awaited>
concept WaitsAnywhere = requires(Awaited &&awaited) { std::forward<Awaited>(awaited).operator co_await(); };
static_assert(Waits<motet::Coroutine<>, motet::Future<Text>>);
static_assert(Waits<motet::Coroutine<int>, motet::Coroutine<Text>>);
static_assert(!Waits<motet::Coroutine<>, motet::Future<Text> &>, "it is moved into the wait");
static_assert(!Waits<motet::Coroutine<>, motet::Coroutine<> &>);
static_assert(!Waits<motet::Coroutine<>, std::suspend_always>, "what might go on outside of the actor");
static_assert(!WaitsAnywhere<motet::Future<Text>>, "outside of a motet::Coroutine");
static_assert(!WaitsAnywhere<motet::Coroutine<>>);

// Alive counts objects, such as the variables of coroutines.
struct Alive {
    explicit Alive(std::shared_ptr<int> counter) : count(std::move(counter)) { ++*count; }
    Alive(const Alive &) = delete;
    Alive &operator=(const Alive &) = delete;
    ~Alive() { --*count; }
    std::shared_ptr<int> count;
};

// World is a system in which a test runs: once in a test kit, once with threads.
struct World {
    motet::System &system;
    motet::Probe host;  // gets the asks
    motet::DeadLetterWatch letters;

    explicit World(motet::System &in) : system(in), host(in, "host"), letters(in) {}

    // Replies to one request of the actors. Returns the request.
    Greet answer(const std::string &text) {
        auto greet = host.expect<Greet>(patience);
        EXPECT_EQ(host.reply(Greeting{text}), motet::Code::ok);
        return greet;
    }
};

void in_kit(const std::function<void(World &)> &test, std::uint64_t seed = 1) {
    motet::TestKit kit(seed);
    motet::System system = kit.start(quiet().set("log.level", "off"));
    {
        World world(system);
        test(world);
    }
    system.close(patience);
}

void in_both(const std::function<void(World &)> &test) {
    in_kit(test);
    motet::System system(quiet().set("log.level", "off"));
    {
        World world(system);
        test(world);
    }
    system.close(patience);
}

// Guest asks for a greeting and replies with it. It handles other messages meanwhile.
class Guest {
  public:
    using Messages = motet::Messages<Visit, Ping, Text>;

    explicit Guest(std::shared_ptr<int> alive) : alive_(std::move(alive)) {}

    motet::Coroutine<> receive(motet::Context &context, const Visit &visit) {
        context.interleave();
        EXPECT_FALSE(std::exchange(inside_, true));
        const Alive alive(alive_);
        const motet::Ref sender = context.sender();
        inside_ = false;
        const std::vector<std::string> titles{"first", std::string(100, 'x')};
        const Greet greet{visit.name, titles};
        Greeting greeting = co_await visit.host.ask<Greeting>(greet, patience);
        EXPECT_FALSE(std::exchange(inside_, true));
        EXPECT_EQ(context.sender(), sender);
        ++visits_;
        context.reply(Text{visit.name + ": " + greeting.text});
        inside_ = false;
    }

    void receive(motet::Context &context, const Ping &) {
        EXPECT_FALSE(inside_);
        context.reply(Number{visits_});
    }

    void receive(motet::Context &, const Text &text) { throw std::runtime_error(text.text); }

  private:
    std::shared_ptr<int> alive_;
    bool inside_ = false;
    std::int64_t visits_ = 0;
};

// Partner asks the host of a visit to visit it in turn.
struct Partner {
    using Messages = motet::Messages<Visit>;

    motet::Coroutine<> receive(motet::Context &context, const Visit &visit) {
        co_await visit.host.ask<Text>(Visit{context.self(), visit.name}, 20s);
    }
};

TEST(CppCoroutine, HandlersThatAwaitEachOtherNameTheirCycle) {
    in_kit([](World &world) {
        const motet::Ref one = world.system.spawn(motet::actor<Partner>(), "one");
        const motet::Ref two = world.system.spawn(motet::actor<Partner>(), "two");
        auto first = one.ask<Text>(Visit{two, "alto"}, patience);
        try {
            (void)one.ask<Text>(Visit{two, "bass"}, 8s).get();
            FAIL();
        } catch (const motet::Error &error) {
            EXPECT_PRED2(contains, error.what(), "/user/one, which has handled test.Visit for ");
            EXPECT_PRED2(contains, error.what(), "a cycle of asks: ");
            EXPECT_PRED2(contains, error.what(), "/user/two, which waits for ");
        }
    });
}

TEST(CppCoroutine, AHandlerThatInterleavesIsNotStuck) {
    in_kit([](World &world) {
        const motet::Ref guest = world.system.spawn(motet::actor<Guest>(std::make_shared<int>(0)));
        auto future = guest.ask<Text>(Visit{world.host.ref(), "alto"}, patience);
        (void)world.host.expect<Greet>(patience);
        world.letters.expect_none(15s);
        EXPECT_PRED2(contains, world.system.metrics(), "motet_problems{kind=\"stuck\"} 0");
        EXPECT_EQ(world.host.reply(Greeting{"hello"}), motet::Code::ok);
    });
}

TEST(CppCoroutine, AHandlerWaitsForAnAnswer) {
    in_both([](World &world) {
        auto alive = std::make_shared<int>(0);
        motet::Ref guest = world.system.spawn(motet::actor<Guest>(alive));
        auto future = guest.ask<Text>(Visit{world.host.ref(), "alto"}, patience);
        const Greet greet = world.answer("hello");
        EXPECT_EQ(greet.name, "alto");
        EXPECT_EQ(greet.titles[1], std::string(100, 'x'));
        EXPECT_EQ(future.get().text, "alto: hello");
        EXPECT_EQ(guest.ask<Number>(Ping{}, patience).get().number, 1);
        EXPECT_EQ(*alive, 0);
    });
}

TEST(CppCoroutine, ManyAreUnderWayAtOnce) {
    in_both([](World &world) {
        auto alive = std::make_shared<int>(0);
        motet::Ref guest = world.system.spawn(motet::actor<Guest>(alive));
        std::vector<motet::Future<Text>> futures;
        std::vector<motet::Ref> askers;
        for (int i = 0; i < 100; ++i) {
            futures.push_back(guest.ask<Text>(Visit{world.host.ref(), std::to_string(i)}, patience));
        }
        for (int i = 0; i < 100; ++i) {
            EXPECT_EQ(world.host.expect<Greet>(patience).name, std::to_string(i));
            askers.push_back(world.host.sender());
        }
        // The actor handles other messages meanwhile.
        EXPECT_EQ(guest.ask<Number>(Ping{}, patience).get().number, 0);
        EXPECT_EQ(*alive, 100);
        for (std::size_t i = 100; i-- > 0;) {
            askers[i].tell(Greeting{"hello " + std::to_string(i)});
        }
        for (std::size_t i = 0; i < 100; ++i) {
            EXPECT_EQ(futures[i].get().text, std::to_string(i) + ": hello " + std::to_string(i));
        }
        EXPECT_EQ(guest.ask<Number>(Ping{}, patience).get().number, 100);
        EXPECT_EQ(*alive, 0);
    });
}

TEST(CppCoroutine, AnErrorIsThrownWhereItWaits) {
    in_both([](World &world) {
        motet::Ref nobody = world.system.ref("/user/nobody");
        motet::Ref guest = world.system.spawn(motet::actor(
            [](motet::Context &context, const Visit &visit) -> motet::Coroutine<> {
                try {
                    const Greet greet{visit.name, {}};
                    const std::chrono::milliseconds within = visit.name == "hasty" ? 30ms : patience;
                    (void)co_await visit.host.ask<Greeting>(greet, within);
                } catch (const motet::Error &error) {
                    context.reply(Text{std::string(error.name()) + ": " + error.what()});
                }
            },
            [](motet::Context &context, const Ping &) -> motet::Coroutine<> {  // refused before it waits
                try {
                    const Greet greet{"", {}};
                    (void)co_await context.self().ask<Greeting>(greet, -1s);
                } catch (const motet::Error &error) {
                    context.reply(Text{error.what()});
                }
            }));
        auto visit = [&](const motet::Ref &host, const std::string &name = "alto") {
            return guest.ask<Text>(Visit{host, name}, patience);
        };
        EXPECT_TRUE(visit(nobody).get().text.starts_with("STOPPED: ask to "));
        EXPECT_NE(visit(world.host.ref(), "hasty").get().text.find(": no answer within 30 ms"), std::string::npos);
        (void)world.host.expect<Greet>(patience);
        auto failing = visit(world.host.ref());
        (void)world.host.expect<Greet>(patience);
        world.host.reply(motet::Failure{motet::Code::not_found, "no score"});
        EXPECT_EQ(failing.get().text, "NOT_FOUND: no score");
        auto wrong = visit(world.host.ref());
        (void)world.host.expect<Greet>(patience);
        world.host.reply(Number{7});
        EXPECT_EQ(wrong.get().text, "TYPE_MISMATCH: a message of type test.Number is not a test.Greeting");
        EXPECT_EQ(guest.ask<Text>(Ping{}, patience).get().text,
                  "timeout_ns -1000000000: the timeout of an ask is above 0 and at most 146 years");
    });
}

TEST(CppCoroutine, WhatItThrowsIsAFailureOfItsActor) {
    in_both([](World &world) {
        motet::Probe restarts(world.system);
        motet::Ref guest = world.system.spawn(motet::actor<int>(
            [](int &, motet::Context &, const Visit &visit) -> motet::Coroutine<> {
                const Greet greet{visit.name, {}};
                auto greeting = co_await visit.host.ask<Greeting>(greet, patience);
                throw std::out_of_range("no " + greeting.text);
            },
            [ref = restarts.ref()](int &, motet::Context &, const motet::PreRestart &restart) {
                ref.tell(Text{restart.type + ", " + restart.error});
            },
            [](int &count, motet::Context &context, const Ping &) { context.reply(Number{++count}); }));
        EXPECT_EQ(guest.ask<Number>(Ping{}, patience).get().number, 1);
        auto visit = guest.ask<Text>(Visit{world.host.ref(), "alto"}, patience);
        world.answer("bar");
        try {
            (void)visit.get();
            FAIL() << "answered";
        } catch (const motet::Error &error) {  // the ask fails at once
            EXPECT_EQ(error.code(), motet::Code::failed);
            EXPECT_STREQ(error.what(), "std::out_of_range: no bar");
        }
        EXPECT_EQ(restarts.expect<Text>(patience).text, "test.Visit, std::out_of_range: no bar");
        EXPECT_EQ(guest.ask<Number>(Ping{}, patience).get().number, 1) << "a fresh state";
    });
}

TEST(CppCoroutine, ItEndsWithItsInstance) {
    in_both([](World &world) {
        auto alive = std::make_shared<int>(0);
        motet::Ref guest = world.system.spawn(motet::actor<Guest>(alive));
        for (int i = 0; i < 2; ++i) {  // ended by a restart, then by a stop
            guest.tell(Visit{world.host.ref(), "alto"});
            guest.tell(Visit{world.host.ref(), "tenor"});
            (void)world.host.expect<Greet>(patience);
            const motet::Ref asker = world.host.sender();
            (void)world.host.expect<Greet>(patience);
            if (i == 0) {
                guest.tell(Text{"fail"});
                EXPECT_EQ(guest.ask<Number>(Ping{}, patience).get().number, 0);
            } else {
                guest.stop();
                (void)guest.graceful_stop(patience).get();
            }
            EXPECT_EQ(*alive, 0);
            EXPECT_EQ(asker.tell(Greeting{"late"}), motet::Code::stopped);
            EXPECT_EQ(world.host.reply(Greeting{"late"}), motet::Code::stopped);
        }
        world.letters.expect<Greeting>(motet::Code::stopped, 4, patience);
        world.letters.expect<Visit>(motet::Code::stopped, 4, patience);
    });
}

// Returns the error of an ask.
template <class Reply> std::string failure(motet::Future<Reply> future) {
    try {
        (void)future.get();
        return "answered";
    } catch (const motet::Error &error) {
        return std::string(error.name()) + ": " + error.what();
    }
}

TEST(CppCoroutine, AnAskFailsAtOnceAtTheEndOfItsInstance) {
    in_both([](World &world) {
        motet::Ref guest = world.system.spawn(motet::actor<Guest>(std::make_shared<int>(0)), "guest");
        auto visit = guest.ask<Text>(Visit{world.host.ref(), "alto"}, patience);
        (void)world.host.expect<Greet>(patience);
        guest.tell(Text{"fail"});
        EXPECT_EQ(failure(std::move(visit)), "FAILED: " + guest.path() + " was restarted before it had answered");
        visit = guest.ask<Text>(Visit{world.host.ref(), "alto"}, patience);
        (void)world.host.expect<Greet>(patience);
        guest.stop();
        EXPECT_EQ(failure(std::move(visit)), "STOPPED: " + guest.path() + " has stopped before it had answered");
    });
}

TEST(CppCoroutine, APoisonPillTakesEffectAfterIt) {
    in_both([](World &world) {
        motet::Ref guest = world.system.spawn(motet::actor<Guest>(std::make_shared<int>(0)));
        auto visit = guest.ask<Text>(Visit{world.host.ref(), "alto"}, patience);
        (void)world.host.expect<Greet>(patience);
        auto stopped = guest.graceful_stop(patience);
        guest.tell(Ping{});
        world.letters.expect<Ping>(motet::Code::stopped, 1, patience);
        EXPECT_FALSE(stopped.ready());
        EXPECT_EQ(world.host.reply(Greeting{"hello"}), motet::Code::ok);
        EXPECT_EQ(visit.get().text, "alto: hello");
        EXPECT_EQ(stopped.get().ref, guest);
    });
}

// An actor that is about to stop does not restart after a failure.
TEST(CppCoroutine, AFailureAfterAPoisonPillStopsItsActor) {
    in_both([](World &world) {
        motet::Ref guest = world.system.spawn(motet::actor<Guest>(std::make_shared<int>(0)));
        auto first = guest.ask<Text>(Visit{world.host.ref(), "alto"}, patience);
        (void)world.host.expect<Greet>(patience);
        auto second = guest.ask<Text>(Visit{world.host.ref(), "tenor"}, patience);
        (void)world.host.expect<Greet>(patience);
        auto stopped = guest.graceful_stop(patience);
        world.host.reply(motet::Failure{motet::Code::not_found, "no score"});
        EXPECT_TRUE(failure(std::move(second)).ends_with("no score"));
        EXPECT_TRUE(failure(std::move(first)).starts_with("STOPPED: "));
        EXPECT_EQ(stopped.get().ref, guest);
    });
}

// Uses the context when the handling ends.
struct Farewell {
    motet::Context &context;
    motet::Ref to;
    std::shared_ptr<std::vector<motet::Code>> codes;

    ~Farewell() {
        *codes = {context.reply(Ping{}), context.forward(to), context.stash()};
        EXPECT_FALSE(context.sender() || context.self());
    }
};

TEST(CppCoroutine, ItsVariablesAreDestroyedWithoutAContext) {
    in_both([](World &world) {
        auto codes = std::make_shared<std::vector<motet::Code>>();
        motet::Ref guest =
            world.system.spawn(motet::actor([codes](motet::Context &context, const Visit &visit) -> motet::Coroutine<> {
                const Farewell farewell{context, visit.host, codes};
                const Greet greet{visit.name, {}};
                (void)co_await visit.host.ask<Greeting>(greet, patience);
            }));
        guest.tell(Visit{world.host.ref(), "alto"});
        (void)world.host.expect<Greet>(patience);
        guest.stop();
        (void)guest.graceful_stop(patience).get();
        EXPECT_EQ(*codes, std::vector<motet::Code>(3, motet::Code::invalid_state));
    });
}

// Coroutines can call other coroutines, which may return values, throw, and wait.
motet::Coroutine<std::string> greeting_of(motet::Context &, motet::Ref host, std::string name) {
    const Greet greet{name, {}};
    auto greeting = co_await host.ask<Greeting>(greet, patience);
    if (greeting.text.empty()) {
        throw std::invalid_argument(name + " is not greeted");
    }
    co_return greeting.text;
}
motet::Coroutine<> greet_twice(motet::Context &context, const Visit &visit, std::vector<std::string> &greetings) {
    greetings.push_back(co_await greeting_of(context, visit.host, visit.name + " 1"));
    greetings.push_back(co_await greeting_of(context, visit.host, visit.name + " 2"));
}

TEST(CppCoroutine, APartMayWaitToo) {
    in_both([](World &world) {
        motet::Ref guest = world.system.spawn(motet::actor<std::vector<std::string>>(
            [](std::vector<std::string> &greetings, motet::Context &context, const Visit &visit) -> motet::Coroutine<> {
                try {
                    co_await greet_twice(context, visit, greetings);
                } catch (const std::invalid_argument &error) {
                    greetings.emplace_back(error.what());
                }
                context.reply(Text{greetings.front() + ", " + greetings.back()});
            }));
        auto visit = guest.ask<Text>(Visit{world.host.ref(), "alto"}, patience);
        EXPECT_EQ(world.answer("one").name, "alto 1");
        EXPECT_EQ(world.answer("two").name, "alto 2");
        EXPECT_EQ(visit.get().text, "one, two");
        visit = guest.ask<Text>(Visit{world.host.ref(), "tenor"}, patience);
        world.answer("");
        EXPECT_EQ(visit.get().text, "one, tenor 1 is not greeted");
    });
}

TEST(CppCoroutine, WithoutWaitingItIsAnOrdinaryHandler) {
    in_both([](World &world) {
        motet::Ref ref = world.system.spawn(motet::actor(
            [](motet::Context &context, const Text &text) -> motet::Coroutine<> {
                context.reply(Text{text.text + "!"});
                co_return;
            },
            [](motet::Context &, const Ping &) -> motet::Coroutine<> {
                throw std::runtime_error("at once");
                co_return;
            }));
        EXPECT_EQ(ref.ask<Text>(Text{"la"}, patience).get().text, "la!");
        EXPECT_THROW((void)ref.ask<Text>(Ping{}, patience).get(), motet::Error);
    });
}

TEST(CppCoroutine, ItForwardsWithinItsTrace) {
    in_both([](World &world) {
        const std::string traceparent = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-00";
        motet::Probe other(world.system);
        motet::Ref guest = world.system.spawn(
            motet::actor([ref = other.ref()](motet::Context &context, const Visit &visit) -> motet::Coroutine<> {
                const Greet greet{visit.name, {}};
                (void)co_await visit.host.ask<Greeting>(greet, patience);
                context.forward(ref);
            }));
        auto trace = motet::Trace::parse(traceparent).value();
        auto visit = guest.ask<Text>(Visit{world.host.ref(), "alto"}, patience, trace);
        (void)world.host.expect<Greet>(patience);
        EXPECT_EQ(world.host.message().trace().format(), traceparent);
        world.host.reply(Greeting{"hello"});
        EXPECT_EQ(other.expect<Visit>(patience).name, "alto");
        EXPECT_EQ(other.message().trace().format(), traceparent);
        other.reply(Text{"thanks"});
        EXPECT_EQ(visit.get().text, "thanks");
    });
}

// A coroutine continues although its actor has changed back to its previous behavior.
TEST(CppCoroutine, ContinuesAfterUnbecome) {
    in_both([](World &world) {
        motet::Ref ref = world.system.spawn(motet::actor([](motet::Context &context, const Ping &) {
            context.become([kept = std::string("kept by the function of the handler")](
                               motet::Context &inner, const Visit &visit) -> motet::Coroutine<> {
                EXPECT_EQ(inner.unbecome(), motet::Code::ok);
                inner.interleave();
                const Greet greet{visit.name, {}};
                (void)co_await visit.host.ask<Greeting>(greet, patience);
                inner.reply(Text{kept});
            });
            context.reply(Number{1});
        }));
        EXPECT_EQ(ref.ask<Number>(Ping{}, patience).get().number, 1);
        auto visit = ref.ask<Text>(Visit{world.host.ref(), "alto"}, patience);
        (void)world.host.expect<Greet>(patience);
        EXPECT_EQ(ref.ask<Number>(Ping{}, patience).get().number, 1) << "it is what it was before";
        world.host.reply(Greeting{});
        EXPECT_EQ(visit.get().text, "kept by the function of the handler");
    });
}

TEST(CppCoroutine, ItFindsAndStopsOthers) {
    in_both([](World &world) {
        motet::Ref ref =
            world.system.spawn(motet::actor([](motet::Context &context, const Text &path) -> motet::Coroutine<> {
                std::string said;
                try {
                    const motet::Ref found = co_await context.resolve(path.text, patience);
                    const motet::Stopped ended = co_await found.graceful_stop(patience);
                    said = ended.ref.path();
                } catch (const motet::Error &error) {
                    said = error.what();
                }
                context.reply(Text{said});
            }));
        motet::Ref victim = world.system.spawn(motet::actor([](motet::Context &, const Ping &) {}), "victim");
        auto ask = [&](const std::string &path) { return ref.ask<Text>(Text{path}, patience).get().text; };
        EXPECT_EQ(ask("/user/vic*"), victim.path());
        EXPECT_EQ(ask("/user/vic*"), "no actor is at path \"/user/vic*\"");
        EXPECT_EQ(ask("user"), "path \"user\": a path is \"/user/name\" or \"motet.tcp://System@host:port/user/name\", "
                               "or \"name/key\" for an entity");
    });
}

// The same seed gives the same order of events. With another seed, replies arrive in another order.
std::string order(std::uint64_t seed) {
    std::string seen;
    in_kit(
        [&](World &world) {
            motet::Ref echo = world.system.spawn(
                motet::actor([](motet::Context &context, const Greet &greet) { context.reply(Greeting{greet.name}); }));
            motet::Probe end(world.system);
            for (int actor = 0; actor < 4; ++actor) {
                motet::Ref guest = world.system.spawn(
                    motet::actor([ref = end.ref()](motet::Context &, const Visit &visit) -> motet::Coroutine<> {
                        for (int i = 0; i < 3; ++i) {
                            const Greet greet{visit.name, {}};
                            auto greeting = co_await visit.host.ask<Greeting>(greet, patience);
                            ref.tell(Text{greeting.text});
                        }
                    }));
                guest.tell(Visit{echo, std::to_string(actor)});
            }
            for (int i = 0; i < 12; ++i) {
                seen += end.expect<Text>().text;
            }
        },
        seed);
    return seen;
}

TEST(CppCoroutine, ItIsAFunctionOfTheSeedInAKit) {
    int different = 0;
    for (std::uint64_t seed = 1; seed <= 20; ++seed) {
        const std::string once = order(seed);
        EXPECT_EQ(order(seed), once);
        different += once != order(1);
    }
    EXPECT_GT(different, 10);
}

}  // namespace
