#include "support.h"

namespace {

TEST(CppTopics, SubscriberReceivesAndIsListed) {
    motet::System system(quiet());
    const motet::Ref news = system.ref("/topics/news");
    const auto [texts, props] = collector<Text>();
    const motet::Ref reader = system.spawn(props);
    EXPECT_EQ(
        system.ask<motet::topic::Subscribed>(news, motet::topic::Subscribe{reader, "readers"}, patience).get().ref,
        news);
    system.tell(news, Text{"rain"});
    EXPECT_EQ(texts->take(1), std::vector{Text{"rain"}});
    EXPECT_EQ(system.ask<motet::topic::Listing>(news, motet::topic::GetListing{}, patience).get().actors,
              std::vector{reader});
    (void)system.ask<motet::topic::Unsubscribed>(news, motet::topic::Unsubscribe{reader}, patience).get();
    EXPECT_TRUE(system.ask<motet::topic::Listing>(news, motet::topic::GetListing{}, patience).get().actors.empty());
    system.close(patience);
}

TEST(CppLoads, FigureOfTheProgramCanBeRead) {
    motet::System system(motet::Config().set("log.level", "error").set("cluster.load.interval", "1s"));
    system.cluster().join(system.address());
    system.cluster().wait_up(patience);
    const motet::Ref load = system.ref("/system/load");
    system.tell(load, motet::load::SetLoad{"gpu", 70});
    EXPECT_EQ(
        system.ask<motet::load::Loads>(load, motet::load::GetLoads{"gpu"}, patience).get().values.at(system.address()),
        70);
    system.close(patience);
}

}  // namespace
