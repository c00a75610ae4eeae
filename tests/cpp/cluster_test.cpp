#include "support.h"

namespace {

TEST(CppCluster, MembersAndEventsAreTyped) {
    auto settings = [] {
        return motet::Config()
            .set("log.level", "error")
            .set("cluster.gossip-interval", "50ms")
            .set("cluster.leader-interval", "50ms");
    };
    motet::System first(settings().set("cluster.roles", "seed"));
    first.cluster().join(first.address());
    first.cluster().wait_up(patience);
    const motet::QuorumLease lease = first.cluster().quorum_lease();
    EXPECT_TRUE(lease && lease.epoch() > 0);
    auto states = std::make_shared<Box<motet::cluster::ClusterState>>();
    auto removals = std::make_shared<Box<motet::cluster::MemberRemoved>>();
    motet::Ref listener = first.spawn(motet::actor(
        [states](motet::Context &, const motet::cluster::ClusterState &state) { states->put(state); },
        [removals](motet::Context &, const motet::cluster::MemberRemoved &member) { removals->put(member); }));
    first.events().subscribe(listener, "cluster");
    auto state = states->take(1)[0];
    ASSERT_EQ(state.members.size(), 1u);
    EXPECT_EQ(state.members[0].address, first.address());
    EXPECT_TRUE(state.members[0].has_role("seed"));
    EXPECT_EQ(state.leader, first.address());
    EXPECT_EQ(state.members[0].uid, first.uid());
    EXPECT_EQ(state.members[0].status, "up");
    EXPECT_TRUE(state.unreachable.empty());
    motet::System second(settings());
    second.cluster().join(first.address());
    second.cluster().wait_up(patience);
    second.cluster().leave();
    EXPECT_LE(lease.takeover_wait(removals->take(1)[0].uid), 7s);
    EXPECT_THROW((void)lease.takeover_wait(first.uid()), motet::Error);
    second.close(patience);
    EXPECT_THROW(first.cluster().down("nonsense"), motet::Error);
    first.close(patience);
    EXPECT_FALSE(lease);
}

TEST(CppCluster, CallsBackAndTellsTheWholeState) {
    motet::System system(std::move(
        motet::Config().set("log.level", "error").set("cluster.roles", "seed").set("cluster.version", "1.2.3")));
    auto calls = std::make_shared<Box<std::string>>();
    system.cluster().on_up([calls] { calls->put("up"); });
    system.cluster().on_removed([calls] { calls->put("removed"); });
    system.cluster().join_seeds({system.address()});
    EXPECT_EQ(calls->take(1)[0], "up");
    motet::cluster::ClusterState state = system.cluster().state();
    EXPECT_EQ(state.role_leaders.at("seed"), system.address());
    EXPECT_EQ(state.members.at(0).version, "1.2.3");
    EXPECT_EQ(state.members.at(0).up_number, 1);
    EXPECT_TRUE(system.cluster().suspicions().empty());
    system.cluster().set_data("port", "8080");
    system.cluster().set_data("raw", std::string("\0\xff", 2));
    EXPECT_EQ(system.cluster().data(), (std::map<std::string, motet::MemberData>{
                                           {system.address(), {{"port", "8080"}, {"raw", std::string("\0\xff", 2)}}}}));
    system.cluster().remove_data("port");
    EXPECT_EQ(system.cluster().data().at(system.address()).count("port"), 0u);
    EXPECT_THROW(system.cluster().set_data("", ""), motet::Error);
    EXPECT_NE(system.cluster().snapshot().find(system.address()), std::string::npos);
    system.check_alive();
    system.check_ready();
    system.report_health("catalogue", "is being loaded");
    EXPECT_THROW(system.check_ready(), motet::Error);
    system.report_health("catalogue", "");
    EXPECT_NE(system.metrics().find("\nmotet_cluster_members{status=\"up\"} 1\n"), std::string::npos);
    auto ready = std::make_shared<Box<motet::cluster::MemberReadyForShutdown>>();
    motet::Ref listener = system.spawn(motet::actor(
        [ready](motet::Context &, const motet::cluster::MemberReadyForShutdown &member) { ready->put(member); }));
    system.events().subscribe(listener, "cluster");
    auto ups = std::make_shared<Box<motet::cluster::MemberUp>>();
    motet::Ref told = system.spawn(
        motet::actor([ups](motet::Context &, const motet::cluster::MemberUp &member) { ups->put(member); }));
    system.cluster().subscribe(told, motet::InitialState::as_events);
    EXPECT_EQ(ups->take(1)[0].address, system.address());
    system.cluster().prepare_for_full_shutdown();
    EXPECT_EQ(ready->take(1)[0].address, system.address());
    system.close(patience);
    EXPECT_EQ(calls->take(2)[1], "removed");
}

}  // namespace
