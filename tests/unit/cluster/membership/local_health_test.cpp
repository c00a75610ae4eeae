#include "core/cluster/membership/local_health.h"

#include <gtest/gtest.h>

#include "tests/unit/cluster/membership/wire.h"

namespace motet {
namespace local_health_test {

TEST(LocalHealth, CountsRefutingPeersOfAMinuteExceptOne) {
    LocalHealth health;
    EXPECT_EQ(health.score(0), 0);
    health.on_mistake(7, 10 * kSecond);
    health.on_mistake(7, 20 * kSecond);
    EXPECT_EQ(health.score(20 * kSecond), 0);  // a single peer may itself be the cause
    health.on_mistake(8, 30 * kSecond);
    health.on_mistake(9, 40 * kSecond);
    EXPECT_EQ(health.score(40 * kSecond), 2);
    EXPECT_EQ(health.score(85 * kSecond), 1);
    EXPECT_EQ(health.score(100 * kSecond), 0);
}

// Node 1 gets one packet in ten. Later all works, except for one node that crashes.
TEST(LocalHealth, SeveralRefutationsExtendTheTimeout) {
    Wire wire;
    Membership &one = wire.add(1, seeded({1}));
    Membership &other = wire.add(4, seeded({1}));
    for (const uint64_t number : {2, 3, 5, 6}) {
        wire.add(number, seeded({1}));
    }
    wire.run(20 * kSecond);
    ASSERT_EQ(one.state().members().size(), 6u);
    Random random(1);
    wire.cut = [&](const Address &, const Address &to) { return to == address_of(1) && random.below(10) != 0; };
    const Nanos deadline = wire.now.mono + 120 * kSecond;
    while (one.snapshot(wire.now).local_health == 0 && wire.now.mono < deadline) {
        wire.run(100 * kMillisecond);
    }
    EXPECT_GT(one.snapshot(wire.now).local_health, 0);
    EXPECT_EQ(other.snapshot(wire.now).local_health, 0);
    wire.cut = {};
    wire.run(10 * kSecond);

    const auto suspects_5 = [](const Membership &machine) {
        const std::vector<SuspicionRecord> &suspicions = machine.state().own()->suspicions;
        return std::any_of(suspicions.begin(), suspicions.end(),
                           [](const SuspicionRecord &a) { return a.subject == 5; });
    };
    wire.crash(5);
    const Nanos begun = wire.now.mono;
    while (!suspects_5(other) && wire.now.mono < begun + 20 * kSecond) {
        wire.run(50 * kMillisecond);
    }
    EXPECT_LT(wire.now.mono, begun + 5 * kSecond);
    EXPECT_GT(one.phi(5, wire.now), 0);  // it also monitors member 5
    EXPECT_FALSE(suspects_5(one));
}

}  // namespace local_health_test
}  // namespace motet
