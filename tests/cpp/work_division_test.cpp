// The division of work between two simulated members: shares of partitions, and routing by load.
#include "support.h"

#include <motet/testkit.hpp>

namespace {

motet::System start_member(motet::TestKit &kit, int node) {
    return kit.start(motet::Config()
                         .set("log.level", "off")
                         .set("system.name", "Kit")
                         .set("cluster.seed-nodes", "motet.tcp://Kit@10.0.0.1:2551")
                         .set("cluster.load.interval", "1s"),
                     node);
}

motet::Props locator() {
    return motet::actor(
        [](motet::Context &context, const Number &) { context.reply(Text{context.system().address()}); });
}

// Sends 100 requests with different keys. Returns how many of them the member has handled.
int handled_by(const motet::System &member, motet::Probe &sender, const motet::Ref &target) {
    int handled = 0;
    for (int key = 0; key < 100; ++key) {
        sender.tell(target, Number{key});
        handled += sender.expect<Text>(patience).text == member.address() ? 1 : 0;
    }
    return handled;
}

TEST(CppPartitions, PartitionsFollowANewShare) {
    motet::TestKit kit;
    motet::System first = start_member(kit, 1);
    motet::System second = start_member(kit, 2);
    const auto locators = [](int weight = 100) {
        return motet::partitions(locator(), 4, {.key = "number", .weight = weight});
    };
    first.spawn(locators(), "locators");
    const motet::Ref there = second.spawn(locators(0), "locators");
    motet::Probe sender(second);
    EXPECT_EQ(handled_by(second, sender, there), 0);
    const auto share =
        there.ask<motet::partition::PartitionShare>(motet::partition::SetPartitionShare{7, "0-3"}, patience).get();
    EXPECT_EQ(share.weight, 7);
    EXPECT_EQ(share.preferred, "0-3");
    kit.advance(patience);
    EXPECT_EQ(handled_by(second, sender, there), 100);
}

TEST(CppRouter, AdaptiveSendsLessToABusyMember) {
    motet::TestKit kit;
    motet::System idle = start_member(kit, 1);
    motet::System busy = start_member(kit, 2);
    idle.spawn(locator(), "locator");
    busy.spawn(locator(), "locator");
    idle.ref("/system/load").tell(motet::load::SetLoad{"gpu", 0});
    busy.ref("/system/load").tell(motet::load::SetLoad{"gpu", 80});
    const motet::Ref router =
        idle.spawn(motet::across_cluster(motet::group(motet::routing::Adaptive{"gpu"}, {"/user/locator"})));
    motet::Probe sender(idle);
    kit.advance(patience);
    EXPECT_NEAR(handled_by(busy, sender, router), 10, 1);  // the weights are 1 and 1/9
}

}  // namespace
