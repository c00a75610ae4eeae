// The event stream and dead letters, in the C++ binding.
#include "support.h"

namespace {

TEST(CppEvents, EventsReachTheSubscribersOfTheirType) {
    motet::System system(quiet());
    auto [texts, props] = collector<Text>();
    motet::Ref subscriber = system.spawn(props);
    EXPECT_EQ(system.events().publish(Text{"nobody listens"}), 0);
    system.events().subscribe<Text>(subscriber);
    EXPECT_EQ(system.events().publish(Text{"one"}), 1);
    EXPECT_EQ(system.events().publish(Number{7}), 0);
    EXPECT_EQ(texts->take(1)[0], Text{"one"});
    system.events().unsubscribe<Text>(subscriber);
    EXPECT_EQ(system.events().publish(Text{"two"}), 0);
    EXPECT_THROW(system.events().publish(motet::DeadLetter{}), motet::Error);
    EXPECT_THROW(system.events().subscribe<motet::Kill>(subscriber), motet::Error);
    EXPECT_THROW(system.events().subscribe<Text>(motet::Ref()), motet::Error);
    system.close(patience);
}

TEST(CppEvents, ActorsSubscribeAndPublish) {
    motet::System system(quiet());
    auto senders = std::make_shared<Box<motet::Ref>>();
    motet::Ref subscriber =
        system.spawn(motet::actor([](motet::Context &context, const motet::PreStart &) { context.subscribe<Number>(); },
                                  [senders](motet::Context &context, const Number &number) {
                                      senders->put(context.sender());
                                      if (number.number == 2) {
                                          context.unsubscribe<Number>();
                                      }
                                  },
                                  [](motet::Context &context, const Ping &) { context.reply(Text{"ready"}); }));
    (void)subscriber.ask<Text>(Ping{}, patience).get();
    motet::Ref publisher = system.spawn(motet::actor(
        [](motet::Context &context, const Number &number) { context.reply(Number{context.publish(number)}); }));
    EXPECT_EQ(publisher.ask<Number>(Number{1}, patience).get().number, 1);
    EXPECT_EQ(publisher.ask<Number>(Number{2}, patience).get().number, 1);
    for (const motet::Ref &sender : senders->take(2)) {
        EXPECT_EQ(sender, publisher);
    }
    (void)subscriber.ask<Text>(Ping{}, patience).get();
    EXPECT_EQ(publisher.ask<Number>(Number{3}, patience).get().number, 0);
    system.close(patience);
}

TEST(CppEvents, DeadLettersAreReadWithTheirHops) {
    motet::System system(quiet());
    auto [letters, watcher] = collector<motet::DeadLetter>();
    system.events().subscribe<motet::DeadLetter>(system.spawn(watcher));
    motet::Ref gone = system.ref("/user/gone");
    motet::Ref forwarder = system.spawn(
        motet::actor([gone](motet::Context &context, const Text &) { context.forward(gone); }), "forwarder");
    EXPECT_EQ(forwarder.tell(Text{"la"}), motet::Code::ok);
    const motet::DeadLetter told = letters->take(1)[0];
    const motet::DeadLetters all = system.dead_letters();
    EXPECT_EQ(all.total(), 1u);
    EXPECT_EQ(all.total(motet::Code::stopped), 1u);
    EXPECT_EQ(all.total(motet::Code::gated), 0u);
    ASSERT_EQ(all.recent().size(), 1u);
    const motet::DeadLetter kept = all.recent()[0];
    for (const motet::DeadLetter &letter : {told, kept}) {
        EXPECT_EQ(letter.type, "test.Text");
        EXPECT_EQ(letter.target, system.address() + "/user/gone");
        EXPECT_EQ(letter.hops, std::vector<std::string>{system.address() + "/user/forwarder"});
        EXPECT_EQ(letter.passed_on, 1u);
    }
    system.close(patience);
    EXPECT_THROW((void)system.dead_letters(), motet::Error);
}

}  // namespace
