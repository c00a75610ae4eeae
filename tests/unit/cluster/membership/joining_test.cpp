#include "core/cluster/membership/joining.h"

#include <gtest/gtest.h>

#include "tests/unit/cluster/membership/local_node.h"

namespace motet {
namespace {

struct Joiner {
    LocalNode node = make_node(2);
    GossipScheduler gossip{node};
    OwnEntry own_entry{node};
    Takeover takeover{node};
    DowningActions downing{node, gossip};
    Seeds seeds{node, takeover};
    Admission admission{node, takeover};
    ClusterMerge merge{node, takeover, seeds, downing};
    Joining joining{node, own_entry, takeover, seeds, admission, merge};
};

TEST(Joining, NodeThatIsItsOnlySeedFoundsACluster) {
    Joiner joiner;
    EXPECT_TRUE(joiner.joining.join(at(kSecond), {address_of(2)}).ok());
    EXPECT_FALSE(joiner.node.cluster().zero());
    EXPECT_EQ(status_at(joiner.node, 2), MemberStatus::joining);
    EXPECT_EQ(joiner.joining.join(at(kSecond), {address_of(1)}).code(), Code::INVALID_STATE);
}

TEST(Joining, OfferLeadsToARequestAndAWelcomeToTheCluster) {
    Joiner joiner;
    ASSERT_TRUE(joiner.joining.join(at(kSecond), {address_of(1)}).ok());
    joiner.joining.run(at(kSecond));
    EXPECT_EQ(take_sent<Hello>(joiner.node).size(), 1u);
    joiner.joining.on_offer(at(kSecond), address_of(1), {true, {5, 5}, {}});
    EXPECT_EQ(take_sent<Join>(joiner.node).size(), 1u);
    const State state = state_of(1, {make_member(1), make_member(2, MemberStatus::joining)});
    const Gossip welcome = compose_welcome(state, {5, 5}, 2);
    EXPECT_FALSE(joiner.joining.check_welcome(at(kSecond), {3, 2, welcome}, address_of(3), welcome)) << "a stranger";
    EXPECT_TRUE(joiner.joining.check_welcome(at(kSecond), {1, 2, welcome}, address_of(1), welcome));
    EXPECT_EQ(joiner.node.cluster(), (Id128{5, 5}));
}

TEST(Joining, NodeThatWasRemovedBeforeItsWelcomeEnds) {
    Joiner joiner;
    ASSERT_TRUE(joiner.joining.join(at(kSecond), {address_of(1)}).ok());
    const Refusal refusal{Code::QUARANTINED, "it was declared down"};
    EXPECT_TRUE(joiner.joining.on_refusal(at(kSecond), {1, 2, refusal}, address_of(1), refusal));
    const auto events = take<EmitEvent>(joiner.node);
    ASSERT_EQ(events.size(), 1u);
    EXPECT_EQ(events[0].event.kind, ClusterEvent::Kind::join_refused);
}

TEST(Joining, NewMemberAsksOnlyMembersThatItKnowsToAdmitItAgain) {
    Joiner joiner;
    enter(joiner.node, {make_member(1), make_member(2, MemberStatus::joining)});
    const auto requests_after_hello_of = [&joiner](uint64_t number) {
        const Hello hello{kClusterProtocol, "Unit", {5, 5}};
        joiner.joining.on_hello(at(kSecond), {number, 0, hello}, address_of(number), hello);
        return take_sent<Join>(joiner.node).size();
    };
    EXPECT_EQ(requests_after_hello_of(1), 1u);
    EXPECT_EQ(requests_after_hello_of(3), 0u) << "it would ignore the gossip of 3";
}

TEST(Seeds, AreSharedIfBothNodesLookAtTheSamePlace) {
    Joiner joiner;
    const auto hashes_of = [](std::initializer_list<uint64_t> numbers) {
        Joiner other;
        std::vector<Address> addresses;
        std::transform(numbers.begin(), numbers.end(), std::back_inserter(addresses), address_of);
        other.seeds.set(addresses);
        return other.seeds.hello(at(0)).seeds;
    };
    joiner.seeds.set({address_of(1), address_of(9)});
    EXPECT_TRUE(joiner.seeds.are_shared_with(address_of(3), hashes_of({9, 8})));
    EXPECT_TRUE(joiner.seeds.are_shared_with(address_of(1), hashes_of({2}))) << "each is a seed of the other";
    EXPECT_FALSE(joiner.seeds.are_shared_with(address_of(1), hashes_of({1}))) << "1 may be a new node there";
    EXPECT_FALSE(joiner.seeds.are_shared_with(address_of(3), hashes_of({2})));
    EXPECT_TRUE(joiner.seeds.is_sought_by(address_of(3), hashes_of({2})));
}

}  // namespace
}  // namespace motet
