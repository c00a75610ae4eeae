// Waiting for conditions, the process kit, and families of events.
#include <motet/testkit.hpp>

#include "support.h"

namespace {

using std::chrono::minutes;

TEST(CppAwait, EndsByConditionTimeOrException) {
    motet::TestKit kit;
    kit.await_until([&] { return kit.now() >= minutes(1); }, minutes(2));
    EXPECT_EQ(kit.now(), minutes(1));
    EXPECT_THROW(motet::await_until([] { return false; }, std::chrono::milliseconds(1)), motet::Error);
    EXPECT_THROW(motet::await_until([]() -> bool { throw std::out_of_range("none"); }), std::out_of_range);
}

TEST(CppProcessKit, StartsAndKillsProcesses) {
    motet::ProcessKit kit(2);
    kit.start(1, "sleep 600");
    EXPECT_THROW(kit.start(1, "sleep 600"), motet::Error);
    kit.kill(1);
    kit.start(1, "sleep 600");
    kit.partition({1});
    kit.heal_all();
    EXPECT_EQ(kit.status(1, 2), "no answer");
    EXPECT_NE(kit.address(1), kit.address(2));
    EXPECT_THROW(kit.block(1, 3), motet::Error);
    EXPECT_THROW((void)kit.address(3), motet::Error);
}

TEST(CppProcessKit, APausedProcessEndsWhenItResumes) {
    motet::ProcessKit kit(1);
    kit.start(1, "sleep 600");
    kit.pause(1);
    kit.terminate(1);
    EXPECT_EQ(kit.exit_code(1), std::nullopt);
    kit.resume(1);
    motet::await_until([&] { return kit.exit_code(1) == 143; });
    EXPECT_THROW((void)kit.exit_code(2), motet::Error);
}

TEST(CppEventFamilies, OneHandlerGetsAllEventsOfAFamily) {
    std::vector<std::string> seen;
    motet::TestKit kit;
    motet::System system = kit.start(motet::Config().set("log.level", "off"));
    const motet::Ref observer = system.spawn(motet::actor(
        [&](motet::Context &, const motet::cluster::AnyMemberEvent &event) {
            if (event.is<motet::cluster::MemberUp>()) {
                seen.push_back(event.member().status);
            }
        },
        [&](motet::Context &, const motet::cluster::AnyClusterEvent &event) { seen.emplace_back(event.type_name()); },
        [&](motet::Context &, const motet::remoting::AnyRemotingEvent &event) {
            seen.push_back(event.details().local);
        }));
    system.events().subscribe<motet::remoting::AnyRemotingEvent>(observer);
    system.events().subscribe<motet::cluster::AnyMemberEvent>(observer);
    system.cluster().join(system.address());
    kit.advance(minutes(1));
    system.events().subscribe<motet::cluster::AnyClusterEvent>(observer);
    kit.run();
    EXPECT_EQ(seen, (std::vector<std::string>{system.address(), "up", "motet.cluster.State"}));
    system.events().unsubscribe<motet::cluster::AnyClusterEvent>(observer);
    system.events().unsubscribe<motet::remoting::AnyRemotingEvent>(observer);
    system.close(patience);
    EXPECT_EQ(seen.size(), 3u);
}

}  // namespace
