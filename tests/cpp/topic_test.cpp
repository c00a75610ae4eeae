#include "support.h"

namespace {

TEST(CppTopics, SubscriberReceivesAndIsListed) {
    motet::System system(quiet());
    const auto news = system.topic("news");
    const auto [texts, props] = collector<Text>();
    const motet::Ref first = system.spawn(props);
    const motet::Ref second = system.spawn(props);
    news.subscribe(first, "readers").get();
    news.subscribe(second, "readers").get();
    news.publish(Text{"rain"});
    EXPECT_EQ(texts->take(1), std::vector{Text{"rain"}});
    news.unsubscribe(second).get();
    EXPECT_EQ(news.actors().get(), std::vector{first});
    EXPECT_EQ(system.topic("empty").publish(Ping{}), motet::Code::ok);
    EXPECT_EQ(system.required_topic("empty").publish(Ping{}), motet::Code::stopped);
    system.close(patience);
    EXPECT_EQ(texts->size(), 1u);
}

TEST(CppTopics, HandlerIsTheSenderInItsTrace) {
    motet::System system(quiet());
    Box<std::pair<motet::Ref, std::string>> origins;
    const motet::Ref reader = system.spawn(motet::actor(
        [&](motet::Context &context, const Ping &) { origins.put({context.sender(), context.trace().format()}); }));
    const auto news = system.topic("news");
    news.subscribe(reader).get();
    const motet::Ref publisher =
        system.spawn(motet::actor([news](motet::Context &, const Ping &ping) { news.publish(ping); }));
    const motet::Span span = system.span("publish");
    publisher.tell(Ping{}, span.trace());
    const auto [sender, traceparent] = origins.take(1).back();
    EXPECT_EQ(sender, publisher);
    EXPECT_TRUE(contains(traceparent, span.trace().format().substr(3, 32))) << traceparent;
    system.close(patience);
}

TEST(CppServices, ChangesHaveItsActors) {
    motet::System system(quiet());
    const auto tills = system.service("tills");
    Box<std::vector<motet::Ref>> listings;
    const motet::Subscription changes = tills.changes([&](const auto &actors) { listings.put(actors.value()); });
    EXPECT_TRUE(listings.take(1).back().empty());
    const motet::Ref till =
        system.spawn(motet::actor([](motet::Context &context, const Text &text) { context.reply(text); }));
    tills.add(till).get();
    EXPECT_EQ(listings.take(2).back(), std::vector{till});
    EXPECT_EQ(tills.ref().ask<Text>(Text{"open"}, patience).get(), Text{"open"});
    tills.remove(till).get();
    EXPECT_TRUE(listings.take(3).back().empty());
    system.close(patience);
}

TEST(CppLoads, LoadsAndSharesAreTyped) {
    motet::System system(motet::Config().set("log.level", "error").set("cluster.load.interval", "1s"));
    system.cluster().join(system.address());
    system.cluster().wait_up(patience);
    const motet::Ref load = system.ref("/system/load");
    load.tell(motet::load::SetLoad{"gpu", 70});
    EXPECT_EQ(load.ask<motet::load::Loads>(motet::load::GetLoads{"gpu"}, patience).get().values.at(system.address()),
              70);
    system.spawn(motet::across_cluster(motet::group(motet::routing::Adaptive{"gpu"}, {"/user/echo"})));
    const motet::Props echo = motet::actor([](motet::Context &context, const Text &text) { context.reply(text); });
    const motet::Ref echoes = system.spawn(motet::partitions(echo, 4, {.key = "text", .weight = 1}), "echoes");
    EXPECT_EQ(echoes.ask<Text>(Text{"a"}, patience).get(), Text{"a"});
    const auto share =
        echoes.ask<motet::partition::PartitionShare>(motet::partition::SetPartitionShare{7, "0-3"}, patience).get();
    EXPECT_EQ(share.weight, 7);
    EXPECT_EQ(share.preferred, "0-3");
    system.close(patience);
}

}  // namespace
