// Deadlines, cancellation and streams: for each place of an actor, and at their edges.
#include "support.h"

#include <motet/testkit.hpp>

#include <atomic>
#include <functional>
#include <optional>
#include <stdexcept>
#include <stop_token>
#include <thread>

namespace calls {

// Each request has a key, so that it can go to an entity.
struct Work {
    int key = 0;
    MOTET_FIELDS(key)
};
struct Count {
    int to = 0;
    bool fails = false;
    int key = 0;
    MOTET_FIELDS(to, fails, key)
};
struct Square {
    int of = 0;
    int key = 0;
    MOTET_FIELDS(of, key)
};
struct Done {
    int begun = 0, stops = 0, ended = 0, produced = 0;
    std::int64_t nanoseconds_left = 0;
    MOTET_FIELDS(begun, stops, ended, produced, nanoseconds_left)
};
struct GetDone {
    int key = 0;
    MOTET_FIELDS(key)
};

}  // namespace calls

MOTET_MESSAGE(calls::Work, "calls.Work");
MOTET_MESSAGE(calls::Count, "calls.Count");
MOTET_MESSAGE(calls::Square, "calls.Square");
MOTET_MESSAGE(calls::Done, "calls.Done");
MOTET_MESSAGE(calls::GetDone, "calls.GetDone");

namespace calls {

using motet::Code;

motet::Props silent() {
    return motet::actor([](motet::Context &, const Ping &) {});
}

// Counts its work. A restart would reset the counts.
class Model {
  public:
    using Messages = motet::Messages<Work, Count, Square, GetDone>;

    explicit Model(motet::Context &context) : silent_(context.spawn(silent())) {}

    motet::Coroutine<> receive(motet::Context &context, const Work &) {
        context.interleave();
        const Running running(done_);
        done_.nanoseconds_left = context.call().time_left().value().count();
        stops_.emplace(context.call().stop_token(), [this] { ++stop_count_; });
        (void)co_await silent_.ask<Ping>(Ping{}, 24h);
    }

    motet::Generator<Text> receive(motet::Context &, const Count &count) {
        const Running running(done_);
        for (int i = 0; i < count.to; ++i) {
            ++done_.produced;
            co_yield Text{std::to_string(i)};
        }
        if (count.fails) {
            throw std::out_of_range("no more");
        }
    }

    void receive(motet::Context &context, const Square &square) {
        if (square.of < 0) {
            context.call().fail(Code::invalid, "negative");
        } else {
            context.call().reply(Number{square.of * square.of});
        }
    }

    void receive(motet::Context &context, const GetDone &) {
        done_.stops = stop_count_;
        context.reply(done_);
    }

  private:
    struct Running {
        explicit Running(Done &of) : done(of) { ++done.begun; }
        ~Running() { ++done.ended; }
        Done &done;
    };

    motet::Ref silent_;
    Done done_;
    std::atomic<int> stop_count_ = 0;
    std::optional<std::stop_callback<std::function<void()>>> stops_;
};

motet::Props new_model() { return motet::actor<Model>(); }

template <class Value> Code code_of(motet::Future<Value> future) {
    try {
        future.get();
    } catch (const motet::Error &error) {
        return error.code();
    }
    return Code::ok;
}

// Reads the items of Count. Returns their number, and the error behind them.
std::string read_all(motet::Stream<Text> stream) {
    int count = 0;
    const std::string error = error_of([&] {
        while (const auto item = stream.next().get()) {
            EXPECT_EQ(item->text, std::to_string(count++));
        }
    });
    return std::to_string(count) + ", " + error;
}

// Calls a Model.
struct Caller {
    motet::Ref model;

    [[nodiscard]] Done done() const { return model.ask<Done>(GetDone{}, patience).get(); }

    // Each ask lets a test kit run, so this needs no kit.
    template <class Condition> void until(Condition condition) const {
        motet::await_until([&] { return condition(done()); }, patience);
    }

    void cancels() const {
        {
            const auto future = model.ask<Ping>(Work{}, 1h);
            until([](const Done &now) { return now.begun == 1; });
            const Done running = done();
            EXPECT_EQ(running.stops + running.ended, 0);
            EXPECT_GT(std::chrono::nanoseconds(running.nanoseconds_left), 30min);
            EXPECT_LE(std::chrono::nanoseconds(running.nanoseconds_left), 1h);
        }
        until([](const Done &now) { return now.stops == 1 && now.ended == 1; });
    }

    void streams() const {
        EXPECT_EQ(read_all(model.stream<Text>(Count{0}, patience)), "0, no error");
        EXPECT_EQ(read_all(model.stream<Text>(Count{50}, patience, {.window = 4})), "50, no error");
        EXPECT_EQ(read_all(model.stream<Text>(Count{3, true}, patience)), "3, FAILED: std::out_of_range: no more");
        const Done before = done();
        EXPECT_EQ(before.produced, 53);
        {
            const auto unread = model.stream<Text>(Count{1'000'000}, 1h, {.window = 8});
            until([](const Done &now) { return now.produced >= 53 + 8; });
            EXPECT_EQ(done().ended, before.ended);
        }
        until([&](const Done &now) { return now.ended == before.ended + 1; });
        EXPECT_EQ(done().produced, 53 + 8);
    }

    void answers() const {
        EXPECT_EQ(error_of([&] { return model.ask<Number>(Square{-1}, patience).get(); }), "INVALID: negative");
        EXPECT_EQ(model.ask<Number>(Square{3}, patience).get().number, 9);
    }

    void uses_all() const {
        cancels();
        streams();
        answers();
    }
};

class CppCall : public testing::Test {
  protected:
    motet::System start(int node) {
        return kit.start(motet::Config().set("log.level", "off").set("system.name", "Kit"), node);
    }
    Caller local() { return {system.spawn(new_model())}; }

    motet::TestKit kit;
    motet::System system = start(1);
};

TEST_F(CppCall, LocalActor) { local().uses_all(); }

TEST_F(CppCall, ActorOfAnotherNode) {
    const motet::System other = start(2);
    Caller{system.ref(other.spawn(new_model()).path())}.uses_all();
}

TEST_F(CppCall, Routee) { Caller{system.spawn(motet::pool(new_model(), motet::routing::RoundRobin{}, 1))}.uses_all(); }

TEST_F(CppCall, Entity) {
    system.host("models", motet::entities(new_model(), {.partitions = 2}));
    Caller{system.entity("models", 1)}.uses_all();
}

TEST_F(CppCall, ReplyFromAnotherNodeHasItsEntityAsTheSender) {
    const auto answer = [](motet::Context &context, const Text &replier) {
        const motet::Ref entity = context.system().entity("rooms", replier.text);
        entity == context.self() ? context.reply(Ping{}) : context.forward(entity);
    };
    system.host("rooms", motet::entities(motet::actor(answer), {.partitions = 2}));
    motet::System other = start(2);
    other.cluster().join(system.address());
    motet::Probe probe(other);
    for (const char *replier : {"asked", "another one"}) {
        other.entity("rooms", "asked").ask<Ping>(Text{replier}, patience).pipe_to(probe.ref());
        probe.expect<Ping>(patience);
        EXPECT_EQ(probe.sender(), other.entity("rooms", replier));
    }
}

TEST_F(CppCall, EntityThatPoisonsItselfDuringACoroutineLosesNoMessage) {
    motet::Probe probe(system);
    const auto wait = [&](motet::Context &context, const Text &text) -> motet::Coroutine<> {
        context.interleave();
        context.self().tell(motet::PoisonPill{});
        co_await probe.ref().ask<Ping>(text, 5s);
    };
    system.host("rooms", motet::actor(wait, [](motet::Context &, const Ping &ping) { return ping; }));
    const motet::Ref room = system.entity("rooms", "a");
    (void)room.ask<Ping>(Ping{}, patience).get();
    room.tell(Text{"wait"});
    kit.run();
    EXPECT_EQ(error_of([&] { room.ask<Ping>(Ping{}, patience).get(); }), "no error");
}

TEST_F(CppCall, DeadlineEndsHandlerWithoutFailure) {
    const Caller caller = local();
    EXPECT_EQ(code_of(caller.model.ask<Ping>(Work{})), Code::timeout);
    kit.run();
    const Done done = caller.done();
    EXPECT_EQ(done.stops, 1);
    EXPECT_EQ(done.ended, 1);
}

TEST_F(CppCall, CanceledAskIsNotBegun) {
    const Caller caller = local();
    (void)caller.model.ask<Ping>(Work{}, patience);
    (void)caller.model.stream<Text>(Count{1}, patience);
    EXPECT_EQ(caller.done().begun, 0);
}

TEST_F(CppCall, CallKeepsItsStateAfterTheHandler) {
    std::vector<motet::Call> kept;
    std::vector<std::stop_token> tokens;
    const motet::Ref keeper = system.spawn(motet::actor([&](motet::Context &context, const Ping &) {
        tokens.push_back(context.call().stop_token());
        EXPECT_EQ(context.call().stop_token(), tokens.back());
        kept.push_back(context.call());
    }));
    keeper.tell(Ping{});
    auto answered = keeper.ask<Number>(Ping{}, patience);
    auto late = keeper.ask<Number>(Ping{}, 1s);
    auto open = keeper.ask<Number>(Ping{}, 1h);
    keeper.tell(Ping{}, keeper);
    kit.advance(2s);
    ASSERT_EQ(kept.size(), 5u);

    EXPECT_EQ(kept[0].time_left(), std::nullopt);
    EXPECT_FALSE(tokens[0].stop_possible() || tokens[4].stop_possible());
    EXPECT_NO_THROW(kept[0].check());
    EXPECT_EQ(kept[0].reply(Number{1}), Code::invalid_state);

    EXPECT_EQ(kept[1].time_left(), 58s);
    EXPECT_FALSE(tokens[1].stop_requested());
    EXPECT_EQ(kept[1].reply(Number{7}), Code::ok);
    EXPECT_EQ(answered.get().number, 7);
    EXPECT_FALSE(kept[1].canceled());
    EXPECT_TRUE(tokens[1].stop_requested());

    EXPECT_EQ(kept[2].time_left(), 0s);
    EXPECT_TRUE(tokens[2].stop_requested());
    EXPECT_TRUE(error_of([&] { kept[2].check(); }).starts_with("TIMEOUT"));

    EXPECT_FALSE(tokens[3].stop_requested());
    system.close(patience);
    EXPECT_TRUE(tokens[3].stop_requested());
}

TEST_F(CppCall, WithinChangesTheInheritedCall) {
    std::vector<std::chrono::nanoseconds> left;
    const motet::Ref inner = system.spawn(motet::actor([&](motet::Context &context, const Ping &) {
        left.push_back(context.call().time_left().value());
        context.reply(Ping{});
    }));
    const motet::Ref outer =
        system.spawn(motet::actor([&](motet::Context &context, const Ping &) -> motet::Coroutine<> {
            const auto ask = [&] { return inner.ask<Ping>(Ping{}, 1h); };
            auto alone = motet::within({}, ask);
            auto inheriting = ask();
            auto named = motet::within({}, [&] { return motet::within(context.call(), ask); });
            co_await std::move(alone);
            co_await std::move(inheriting);
            co_await std::move(named);
            context.reply(Ping{});
        }));
    outer.ask<Ping>(Ping{}).get();
    EXPECT_EQ(left, (std::vector<std::chrono::nanoseconds>{1h, 30s, 30s}));
}

TEST(CppCallWithThreads, BusyHandlerSeesTheCancel) {
    const motet::System system(quiet());
    Box<int> begun;
    const motet::Ref busy = system.spawn(motet::actor<int>(
        [&](int &count, motet::Context &context, const Work &) {
            begun.put(++count);
            motet::await_until([&] { return context.call().stop_token().stop_requested(); }, patience);
            context.call().check();
            ADD_FAILURE() << "check() must throw";
        },
        [](int &count, motet::Context &context, const Ping &) { context.reply(Number{count}); }));
    {
        const auto future = busy.ask<Ping>(Work{}, 1h);
        begun.take(1);
    }
    EXPECT_EQ(busy.ask<Number>(Ping{}, patience).get().number, 1);
}

TEST(CppCallWithThreads, ThreadSendsAStream) {
    const motet::System system(quiet());
    Box<motet::Call> kept;
    const motet::Ref keeper =
        system.spawn(motet::actor([&](motet::Context &context, const Count &) { kept.put(context.call()); }));
    const auto produce = [&](std::size_t index, int count) {
        const motet::Call call = kept.take(index + 1).at(index);
        for (int i = 0; i < count; ++i) {
            call.send(Text{std::to_string(i)});
        }
        EXPECT_EQ(call.finish(), Code::ok);
    };
    std::thread whole(produce, 0, 1000);
    EXPECT_EQ(read_all(keeper.stream<Text>(Count{}, patience, {.window = 2})), "1000, no error");
    whole.join();

    std::thread cut([&] { EXPECT_TRUE(error_of([&] { produce(1, 1000); }).starts_with("CANCELED")); });
    EXPECT_EQ(keeper.stream<Text>(Count{}, patience, {.window = 2}).next().get(), Text{"0"});
    cut.join();
}

TEST_F(CppCall, CoroutineReadsAStreamAndPassesItOn) {
    const Caller caller = local();
    const motet::Ref relay =
        system.spawn(motet::actor([&](motet::Context &, const Count &count) -> motet::Generator<Text> {
            auto items = caller.model.stream<Text>(count, 24h, {.window = 4});
            while (const auto item = co_await items.next()) {
                co_yield *item;
            }
        }));
    EXPECT_EQ(read_all(relay.stream<Text>(Count{20'000}, patience)), "20000, no error");
    EXPECT_TRUE(read_all(relay.stream<Text>(Count{2, true}, patience)).starts_with("2, FAILED"));
    {
        const auto unread = relay.stream<Text>(Count{1000}, patience, {.window = 2});
        kit.run();
        EXPECT_EQ(caller.done().ended, 2);
    }
    kit.run();
    EXPECT_EQ(caller.done().ended, 3);
    EXPECT_LE(caller.done().produced, 20'002 + 2 + 4);
}

TEST_F(CppCall, GeneratorLetsOtherMessagesPass) {
    const Caller caller = local();
    const auto stream = caller.model.stream<Text>(Count{100}, patience);
    EXPECT_EQ(caller.done().produced, 1);
}

TEST_F(CppCall, GeneratorNeedsAStream) {
    const Caller caller = local();
    motet::DeadLetterWatch letters(system);
    EXPECT_TRUE(contains(error_of([&] { return caller.model.ask<Text>(Count{1}, patience).get(); }), "use stream"));
    caller.model.tell(Count{1});
    letters.expect<Count>(Code::unhandled, 1);
    EXPECT_EQ(caller.done().begun, 0);
}

TEST_F(CppCall, OrdinaryReplyIsTheOnlyItem) {
    auto stream = local().model.stream<Number>(Square{3}, patience);
    EXPECT_EQ(stream.next().get().value().number, 9);
    EXPECT_FALSE(stream.next().get());
    EXPECT_FALSE(stream.next().get());
}

TEST_F(CppCall, StreamChecksItsUse) {
    const motet::Ref mute = system.spawn(silent());
    EXPECT_TRUE(contains(error_of([&] { return mute.stream<Text>(Ping{}, 1s, {.window = 0}); }), "window"));
    auto stream = mute.stream<Text>(Ping{}, 1h, {.silence = 3s});
    auto first = stream.next();
    EXPECT_TRUE(error_of([&] { return stream.next(); }).starts_with("INVALID_STATE"));
    EXPECT_TRUE(contains(error_of([&] { return first.get(); }), "no item of the stream for 3000 ms"));
    EXPECT_EQ(code_of(local().model.stream<Number>(Count{1}, patience).next()), Code::type_mismatch);
}

TEST_F(CppCall, StopOfTheProducerFailsTheStream) {
    const Caller caller = local();
    auto stream = caller.model.stream<Text>(Count{100}, 1h, {.window = 2});
    kit.run();
    caller.model.stop();
    kit.run();
    EXPECT_TRUE(read_all(std::move(stream)).starts_with("2, STOPPED"));
}

TEST_F(CppCall, CloseEndsAStreamThatIsNotRead) {
    auto stream = local().model.stream<Text>(Count{100}, 1h, {.window = 2});
    kit.run();
    system.close(patience);
    EXPECT_TRUE(read_all(std::move(stream)).starts_with("2, CLOSED"));
}

}  // namespace calls
