// Gossip that a membership sends without a request.
#include <gtest/gtest.h>

#include <map>

#include "core/cluster/membership/membership.h"
#include "tests/unit/cluster/membership/wire.h"

namespace motet {
namespace membership_gossip_test {

// Returns the number of packets that a member sends to an address within a time, without replies.
size_t sent_to(Membership &machine, Now &now, const Address &address, Nanos time) {
    size_t count = 0;
    for (const Nanos end = now.mono + time; now.mono < end; now.mono += 100 * kMillisecond) {
        machine.on_timer(now);
        for (const Effect &effect : machine.take_effects()) {
            const auto *packet = std::get_if<SendPacket>(&effect);
            count += packet && packet->to == address ? 1 : 0;
        }
    }
    return count;
}

TEST(MembershipGossip, SeedsAndRemovedNodesAreTriedForEverAtALowRate) {
    Wire wire;
    Membership &one = wire.add(1, seeded({1, 8, 9}));
    wire.add(8, seeded({1}));
    wire.run(7 * kSecond);
    ASSERT_EQ(status_at(one, 1), MemberStatus::up);
    const size_t to_seed = sent_to(one, wire.now, address_of(9), 600 * kSecond);
    EXPECT_GT(to_seed, 900u);
    EXPECT_LT(to_seed, 1500u);
    wire.add(2, seeded({1}));
    wire.run(3 * kSecond);
    ASSERT_TRUE(one.down(wire.now, address_of(2)).ok());
    wire.run(3 * kSecond);
    ASSERT_TRUE(one.state().was_removed(2));
    for (const Nanos later : {0 * kSecond, 1000 * 24 * 3600 * kSecond}) {
        wire.now.mono += later;
        const size_t to_removed = sent_to(one, wire.now, address_of(2), 600 * kSecond);
        EXPECT_GT(to_removed, 30u);
        EXPECT_LT(to_removed, 240u);
    }
}

TEST(MembershipGossip, RemovedMemberIsNotifiedAfterAnyAbsence) {
    Wire wire;
    ClusterSettings settings = seeded({1});
    settings.downing.strategy = DowningStrategy::manual;
    Membership &one = wire.add(1, settings);
    const Membership &away = wire.add(2, settings);
    wire.run(5 * kSecond);
    ASSERT_EQ(status_at(one, 2), MemberStatus::up);
    wire.cut = [](const Address &, const Address &) { return true; };
    ASSERT_TRUE(one.down(wire.now, address_of(2)).ok());
    wire.run(20 * kSecond);
    ASSERT_TRUE(one.state().was_removed(2));
    wire.now.mono += 1000 * 24 * 3600 * kSecond;
    wire.run(20 * kSecond);
    ASSERT_FALSE(away.ended());
    wire.cut = nullptr;
    wire.run(60 * kSecond);
    EXPECT_TRUE(away.ended());
    EXPECT_FALSE(one.ended());
}

TEST(MembershipGossip, WeaklyUpCanBeSwitchedOff) {
    for (const bool allowed : {true, false}) {
        Config config;
        ASSERT_TRUE(config.set("cluster.allow-weakly-up-members", allowed ? "on" : "off").ok());
        ClusterSettings settings = ClusterSettings::from(config).value();
        settings.seeds = {address_of(1)};
        settings.downing.strategy = DowningStrategy::manual;
        Wire wire;
        const Membership &one = wire.add(1, settings);
        wire.add(2, settings);
        wire.run(10 * kSecond);
        wire.crash(2);
        wire.run(10 * kSecond);
        wire.add(3, settings);
        wire.run(20 * kSecond);
        EXPECT_EQ(status_at(one, 3), allowed ? MemberStatus::weakly_up : MemberStatus::joining);
    }
}

TEST(MembershipGossip, SilentDownedMemberIsNotified) {
    Wire wire;
    ClusterSettings settings = seeded({1});
    settings.downing.role = "core";  // so the deaf member wins alone
    ClusterSettings core = settings;
    core.roles = {"core"};
    Membership &deaf = wire.add(1, core);
    const Membership &two = wire.add(2, settings);
    const Membership &three = wire.add(3, settings);
    wire.run(5 * kSecond);
    ASSERT_EQ(status_at(two, 3), MemberStatus::up);
    wire.cut = [](const Address &, const Address &to) { return to == address_of(1); };
    for (int i = 0; i < 600 && status_at(deaf, 2) <= MemberStatus::up; ++i) {
        wire.run(100 * kMillisecond);
    }
    EXPECT_TRUE(two.ended());
    EXPECT_TRUE(three.ended());
    EXPECT_FALSE(deaf.ended());
}

TEST(MembershipGossip, SeedsGivenByCodeAreTriedForEverToo) {
    Wire wire;
    Membership &one = wire.add(1);
    ASSERT_TRUE(one.join(wire.now, {address_of(1), address_of(8), address_of(9)}).ok());
    wire.add(8, seeded({1}));
    wire.run(7 * kSecond);
    ASSERT_EQ(status_at(one, 1), MemberStatus::up);
    EXPECT_GT(sent_to(one, wire.now, address_of(9), 60 * kSecond), 30u);
}

TEST(MembershipGossip, TheDiscoveryIsAskedForEverAndItsNodesAreTried) {
    Wire wire;
    ClusterSettings settings;
    settings.join.discovery_interval = kSecond;
    settings.join.required_contacts = 1;
    Membership &one = wire.add(1, settings);
    one.discovered(wire.now, {address_of(1)});
    wire.run(3 * kSecond);
    ASSERT_EQ(status_at(one, 1), MemberStatus::up);
    const size_t before = wire.count<LookUp>(one);
    wire.run(60 * kSecond);
    EXPECT_GT(wire.count<LookUp>(one), before);
    EXPECT_EQ(sent_to(one, wire.now, address_of(9), 60 * kSecond), 0u);
    one.discovered(wire.now, {address_of(1), address_of(9)});
    EXPECT_GT(sent_to(one, wire.now, address_of(9), 60 * kSecond), 30u);
}

// Forty members. One of them is silent, but counts as alive for a while.
struct Lagging {
    explicit Lagging(Nanos pause) {
        ClusterSettings settings = seeded({1});
        settings.monitor.phi.acceptable_pause = pause;
        settings.downing.strategy = DowningStrategy::manual;
        settings.flap_damping = 0;
        settings.gossip_interval = 50 * kMillisecond;
        for (uint64_t number = 1; number <= 40; ++number) {
            wire.add(number, settings);
        }
        wire.run(10 * kSecond);
        wire.crash(40);
    }

    // Returns how many gossip packets each member gets per second.
    std::map<uint64_t, double> gossip(Nanos duration) {
        std::map<uint64_t, double> rates;
        wire.sent = [&](const SendPacket &packet) {
            if (std::holds_alternative<Gossip>(decode(packet.bytes).value().body)) {
                rates[packet.to.port - 1000u] += static_cast<double>(kSecond) / static_cast<double>(duration);
            }
        };
        wire.run(duration);
        wire.sent = {};
        return rates;
    }

    Wire wire;
};

// If 39 members sent it gossip in every round, it would get 780 packets per second. The leader waits for confirmations.
TEST(MembershipGossip, LaggingMembersAndLeaderGetMoreGossip) {
    Lagging lagging(3600 * kSecond);
    lagging.wire.add(41, seeded({1}));
    std::map<uint64_t, double> rates = lagging.gossip(20 * kSecond);
    EXPECT_GT(rates[40], 150);
    EXPECT_LT(rates[40], 350);
    const double leader = rates[1];
    rates.erase(40);
    rates.erase(1);
    double sum = 0;
    for (const auto &[uid, rate] : rates) {
        sum += rate;
    }
    const double mean = sum / static_cast<double>(rates.size());
    for (const auto &[uid, rate] : rates) {
        EXPECT_NEAR(rate, mean, 0.4 * mean) << uid;
    }
    EXPECT_NEAR(leader, mean + 200, 50);
}

TEST(MembershipGossip, UnreachableMembersGetGossipAtALowRate) {
    Lagging lagging(3 * kSecond);
    lagging.wire.run(20 * kSecond);
    std::map<uint64_t, double> rates = lagging.gossip(20 * kSecond);
    EXPECT_GT(rates[40], 3);
    EXPECT_LT(rates[40], 20);  // 39 members send once a second
}

TEST(MembershipGossip, ASeedThatLooksForAClusterIsFoundByIt) {
    Wire wire;
    Membership &one = wire.add(1, seeded({1, 2, 3, 4, 9}));
    wire.add(3, seeded({1}));
    wire.add(4, seeded({1}));
    wire.run(7 * kSecond);
    Membership &two = wire.add(2, seeded({9}));  // its only seed node does not exist
    wire.run(60 * kSecond);
    EXPECT_EQ(two.cluster(), one.cluster());
    EXPECT_EQ(status_at(one, 2), MemberStatus::up);
}

}  // namespace membership_gossip_test
}  // namespace motet
