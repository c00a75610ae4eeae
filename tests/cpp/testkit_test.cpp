#include "support.h"

#include <motet/testkit.hpp>

#include <unordered_set>

namespace {

// Returns the text of the exception of a failed expectation.
template <class Expectation> std::string thrown(Expectation &&expectation) {
    try {
        expectation();
    } catch (const motet::Error &error) {
        EXPECT_EQ(error.code(), motet::Code::assertion_failed) << error.what();
        return error.what();
    }
    return "nothing";
}

motet::Props echo_props() {
    return motet::actor([](motet::Context &context, const Text &text) { context.reply(text); });
}

struct OldTrial : motet::Entity {
    void begin(int days) {
        context().remind("end", context().self<OldTrial>().call<&OldTrial::end>(),
                         motet::at(context().now() + days * 24h));
    }
    void end() {}
    MOTET_METHODS(OldTrial, "trials", (begin, days), (end))
};

struct NewTrial : motet::Entity {
    std::chrono::system_clock::time_point ended;
    MOTET_FIELDS(ended)

    void begin(int, std::optional<std::string>) {}
    void end() { ended = context().now(); }
    std::chrono::system_clock::time_point when() const { return ended; }
    MOTET_METHODS(NewTrial, "trials", (begin, days, plan), (end), (when))
};

TEST(CppTestKit, TheNextReleaseRunsAReminderAfterAYear) {
    const std::chrono::sys_days start = 2030y / 1 / 1;
    motet::TestKit kit;
    kit.start_at(start);
    const motet::Config config = motet::Config().set("cluster.url", "sqlite:test.db").set("log.level", "off");
    const motet::System old = kit.start(config, 1), next = kit.start(config, 2);
    EXPECT_THROW(kit.store_in("too-late.db"), motet::Error);
    old.host<OldTrial>();
    EXPECT_NE(old.schemas().find("trials.end.reply"), std::string::npos);
    EXPECT_EQ(old.schemas().find("trials.when"), std::string::npos);
    const auto trial = next.entity<NewTrial>("ada");
    trial.call<&NewTrial::begin>(365, std::nullopt).ask().get();

    next.host<NewTrial>();
    kit.crash(1);
    motet::Probe(next).expect_none(366 * 24h);
    EXPECT_EQ(std::chrono::floor<std::chrono::minutes>(trial.call<&NewTrial::when>().ask().get()), start + 365 * 24h);
    EXPECT_EQ(next.now(), start + kit.now());
}

struct RaisedTrial : NewTrial {
    MOTET_OPTIONS(RaisedTrial, .version = 1)
};

TEST(CppTestKit, ACallWaitsForAHostThatCanReadTheState) {
    motet::TestKit kit;
    const motet::Config config = motet::Config().set("cluster.url", "sqlite:test.db").set("log.level", "off");
    const motet::System first = kit.start(config, 1), caller = kit.start(config, 2), earlier = kit.start(config, 3);
    earlier.host<NewTrial>();  // so that it is the older release
    motet::Probe(caller).expect_none(10s);
    kit.crash(3);
    motet::Probe(caller).expect_none(60s);
    first.host<RaisedTrial>();
    const auto trial = caller.entity<NewTrial>("ada");
    trial.call<&NewTrial::end>().ask().get();
    const auto ended = trial.call<&NewTrial::when>().ask().get();

    kit.crash(1);
    caller.host<NewTrial>();
    motet::Probe(caller).expect_none(60s);
    auto answer = trial.call<&NewTrial::when>().ask(600s);
    motet::Probe(caller).expect_none(60s);
    const motet::System repaired = kit.start(config, 1);
    repaired.host<RaisedTrial>();
    EXPECT_EQ(answer.get(), ended);
}

TEST(CppTestKit, ExpectationsGiveMessages) {
    motet::TestKit kit;
    motet::System system = kit.start(quiet());
    motet::Probe probe(system, "probe");
    probe.ref().tell(Text{"la"}, probe.ref());
    EXPECT_EQ(probe.expect<Text>(0ms), Text{"la"});
    EXPECT_EQ(probe.sender(), probe.ref());
    probe.ref().tell(Text{"le"});
    probe.expect(Text{"le"}, 0ms);
    probe.ref().tell(Number{7});
    auto either = probe.expect_any_of<Text, Number>(0ms);
    EXPECT_EQ(std::get<Number>(either).number, 7);
    for (int i = 0; i < 2; ++i) {
        probe.ref().tell(Text{"one"});
        probe.ref().tell(Number{2});
        probe.ref().tell(Text{"three"});
    }
    auto [one, two, three] = probe.expect_in_order<Text, Number, Text>(0ms);
    EXPECT_EQ(one.text + std::to_string(two.number) + three.text, "one2three");
    auto [number, first, second] = probe.expect_all_of<Number, Text, Text>(0ms);
    EXPECT_EQ(first.text + std::to_string(number.number) + second.text, "one2three");
    probe.expect_none(1s);
    EXPECT_EQ(kit.now(), 1s);
    EXPECT_THROW((void)probe.message(), motet::Error);
    system.close(patience);
}

TEST(CppTestKit, UnmetExpectationsTellTheStory) {
    motet::TestKit kit;
    motet::System system = kit.start(quiet());
    motet::Probe probe(system, "probe");
    probe.ref().tell(Text{"la"});
    const std::string story = thrown([&] { probe.expect<Number>(10ms); });
    EXPECT_TRUE(contains(story, "expected test.Number within 10 ms, but after 0 ms number 1 of 1 was test.Text "
                                "{\"text\":\"la\"} from no sender; it has received 1 in all"))
        << story;
    EXPECT_TRUE(contains(thrown([&] { probe.expect(Text{"lu"}); }), "expected test.Text {\"text\":\"lu\"}"));
    EXPECT_TRUE(contains(thrown([&] { probe.expect_none(5ms); }), "expected no message"));
    EXPECT_TRUE(contains(thrown([&] { probe.expect_terminated(probe.ref()); }), "expected the end of"));
    EXPECT_EQ(probe.expect<Text>(0ms), Text{"la"});
    EXPECT_TRUE(contains(thrown([&] { probe.expect<Text>(); }), "after 3000 ms only 0 of 1 had arrived"));
    system.close(patience);
}

TEST(CppTestKit, ProbesTakePart) {
    motet::TestKit kit(7);
    motet::System system = kit.start(quiet());
    motet::Ref actor = system.spawn(echo_props());
    motet::Probe probe(system);
    motet::Probe other(system);
    EXPECT_EQ(probe.tell(actor, Text{"la"}), motet::Code::ok);
    EXPECT_EQ(probe.expect<Text>(0ms), Text{"la"});
    EXPECT_EQ(probe.forward(other.ref()), motet::Code::ok);
    EXPECT_EQ(other.expect<Text>(0ms), Text{"la"});
    EXPECT_EQ(other.sender(), actor);
    auto future = other.ref().ask<Number>(Ping{});
    other.expect<Ping>(0ms);
    EXPECT_EQ(other.reply(Number{5}), motet::Code::ok);
    EXPECT_EQ(future.get().number, 5);
    EXPECT_EQ(probe.watch(actor), motet::Code::ok);
    EXPECT_EQ(probe.watch(other.ref()), motet::Code::ok);
    EXPECT_EQ(probe.unwatch(other.ref()), motet::Code::ok);
    actor.stop();
    probe.expect_terminated(actor, 0ms);
    EXPECT_EQ(kit.now(), 0s);
    system.close(patience);
}

TEST(CppTestKit, AutoPilotsAnswer) {
    motet::TestKit kit;
    motet::System system = kit.start(quiet());
    motet::Probe probe(system);
    probe.auto_reply([](motet::Context &context, const Text &text) { context.reply(Text{text.text + "!"}); },
                     [](motet::Context &context, const Ping &) { context.reply(Number{1}); });
    EXPECT_EQ(probe.ref().ask<Text>(Text{"la"}).get(), Text{"la!"});
    EXPECT_EQ(probe.ref().ask<Number>(Ping{}).get().number, 1);
    probe.expect_in_order<Text, Ping>(0ms);
    probe.auto_reply([](motet::Context &context, const Text &text) { context.reply(Text{text.text + "?"}); });
    EXPECT_EQ(probe.ref().ask<Text>(Text{"la"}).get(), Text{"la?"});
    probe.auto_reply();
    EXPECT_THROW((void)probe.ref().ask<Text>(Text{"la"}).get(), motet::Error);
    EXPECT_EQ(kit.now(), 30s);
    system.close(patience);
}

TEST(CppTestKit, DeadLettersAreExpected) {
    motet::TestKit kit;
    motet::System system = kit.start(quiet());
    motet::Ref actor = system.spawn(echo_props());
    motet::DeadLetterWatch letters(system);
    actor.tell(Ping{});
    actor.tell(Number{});
    letters.expect<Ping>(motet::Code::unhandled, 1, 0ms);
    EXPECT_TRUE(contains(thrown([&] { letters.expect_none(5ms); }), "test.Number of"));
    letters.expect(motet::Code::ok, 1, 0ms);
    letters.expect_none(1s);
    system.close(patience);
}

// Returns how often the messages of two senders alternated at one probe.
int turns(std::uint64_t seed) {
    motet::TestKit kit(seed);
    motet::System system = kit.start(quiet());
    motet::Probe probe(system);
    for (const std::string voice : {"alto", "tenor"}) {
        motet::Ref teller = system.spawn(
            motet::actor([voice, ref = probe.ref()](motet::Context &, const Ping &) { ref.tell(Text{voice}); }));
        for (int i = 0; i < 10; ++i) {
            teller.tell(Ping{});
        }
    }
    kit.run();
    int count = 0;
    std::string last;
    for (int i = 0; i < 20; ++i) {
        const std::string voice = probe.expect<Text>(0ms).text;
        count += voice != last;
        last = voice;
    }
    system.close(patience);
    return count;
}

TEST(CppTestKit, SeedsChooseTheOrder) {
    std::unordered_set<int> different;
    for (std::uint64_t seed = 1; seed <= 30; ++seed) {
        const int count = turns(seed);
        EXPECT_EQ(turns(seed), count);
        different.insert(count);
    }
    EXPECT_GT(different.size(), 4u);
}

TEST(CppTestKit, StepsAndTime) {
    motet::TestKit kit;
    motet::System system = kit.start(quiet());
    motet::Probe probe(system);
    kit.run();
    EXPECT_FALSE(kit.step());
    motet::Ref teller = system.spawn(motet::actor([ref = probe.ref()](motet::Context &context, const Ping &ping) {
        ref.tell(Text{"now"});
        context.timer(1, 90s, ping);
    }));
    teller.tell(Ping{});
    int steps = 0;
    while (kit.step()) {
        ++steps;
    }
    EXPECT_GT(steps, 1);
    probe.expect<Text>(0ms);
    probe.expect_none(89s);
    kit.advance(1s);
    probe.expect<Text>(0ms);
    EXPECT_EQ(kit.now(), 90s);
    motet::Ref restless =
        system.spawn(motet::actor([](motet::Context &context, const Text &text) { context.self().tell(text); }));
    restless.tell(Text{"again"});
    EXPECT_THROW(kit.run(1000), motet::Error);
    restless.stop();
    system.close(patience);
}

TEST(CppTestKit, NodesCrashAndAreCutOff) {
    motet::TestKit kit;
    auto config = quiet().set("remote.enabled", "on").set("log.level", "off").set("cluster.enabled", "off");
    motet::System here = kit.start(config, 1);
    motet::System there = kit.start(config, 2);
    there.spawn(echo_props(), "echo");
    motet::Probe probe(here);
    motet::Ref actor = here.ref(there.address() + "/user/echo");
    probe.tell(actor, Text{"la"});
    EXPECT_EQ(probe.expect<Text>(), Text{"la"});
    const auto expect_late = [&](auto mend) {
        probe.tell(actor, Text{"late"});
        probe.expect_none(250ms);
        mend();
        EXPECT_EQ(probe.expect<Text>(patience), Text{"late"});
    };
    kit.block(1, 2);
    expect_late([&] { kit.heal(1, 2); });
    kit.partition({2});
    expect_late([&] { kit.heal_all(); });
    kit.drop(1, 2, 0.2);
    kit.delay(1, 2, 300ms);
    const auto sent = kit.now();
    probe.tell(actor, Text{"slow"});
    EXPECT_EQ(probe.expect<Text>(patience), Text{"slow"});
    EXPECT_GT(kit.now() - sent, 10ms);
    kit.heal_all();
    probe.watch(actor);
    probe.expect_none(1s);
    kit.crash(2);
    EXPECT_THROW(kit.crash(2), motet::Error);
    there.close(patience);
    probe.expect_terminated(actor, 120s);
    here.close(patience);
}

TEST(CppTestKit, ProbesWaitInRealTimeElsewhere) {
    motet::System system(quiet());
    motet::Ref actor = system.spawn(echo_props());
    motet::Probe probe(system);
    motet::DeadLetterWatch letters(system);
    probe.tell(actor, Text{"la"});
    EXPECT_EQ(probe.expect<Text>(patience), Text{"la"});
    probe.expect_none(5ms);
    probe.tell(actor, Ping{});
    letters.expect<Ping>(motet::Code::unhandled, 1, patience);
    system.close(patience);
}

}  // namespace
