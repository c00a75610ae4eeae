#include "core/cluster/membership/join.h"

#include <gtest/gtest.h>

#include "tests/unit/cluster/fixtures.h"

namespace motet {
namespace join_test {

const Address kSelf = address_of(1);
const Address kOne = address_of(2);
const Address kTwo = address_of(3);

Now at(Nanos seconds) { return {seconds * kSecond, 0}; }

TEST(JoinProcess, NoNodeFoundsBeforeItHasListened) {
    for (const std::vector<Address> &seeds : {std::vector{kSelf}, {kSelf, kOne}}) {
        JoinProcess join{{}};
        join.start(kSelf, seeds, at(0));
        join.advance(at(0));
        join.has_none(kOne, at(0));
        EXPECT_FALSE(join.advance(at(1)).found);
        EXPECT_TRUE(join.advance(at(2)).found);
        EXPECT_FALSE(join.active());
        join.start(kSelf, seeds, at(3));
        join.invited(kTwo, false, at(4));
        EXPECT_EQ(join.advance(at(5)).join, kTwo);
    }
}

TEST(JoinProcess, TheFirstSeedFoundsWhenNoOtherHasACluster) {
    JoinProcess join{{}};
    join.start(kSelf, {kSelf, kOne, kTwo}, at(0));
    EXPECT_EQ(join.advance(at(0)).hello, (std::vector<Address>{kOne, kTwo}));
    join.has_none(kOne, at(0));
    EXPECT_FALSE(join.advance(at(2)).found);
    join.has_none(kTwo, at(0));
    EXPECT_TRUE(join.advance(at(2)).found);
}

TEST(JoinProcess, AskingNodesAreNotifiedOfTheNewCluster) {
    JoinProcess join{{}};
    join.start(kSelf, {kSelf, kOne}, at(0));
    join.advance(at(0));
    join.asked(kTwo);
    join.has_none(kOne, at(0));
    JoinProcess::Effects effects = join.advance(at(2));
    EXPECT_TRUE(effects.found);
    EXPECT_EQ(effects.hello, std::vector<Address>{kTwo});
    join.start(kSelf, {kSelf}, at(3));
    effects = join.advance(at(5));
    EXPECT_TRUE(effects.found);
    EXPECT_TRUE(effects.hello.empty());
}

// A peer that sends to an earlier instance of this node may know the cluster of that instance.
TEST(JoinProcess, PeerThatKnowsNodeIsAskedBeforeFounding) {
    JoinProcess join{{}};
    join.start(kSelf, {kSelf}, at(0));
    join.advance(at(0));
    join.remembered(kTwo, at(1));
    EXPECT_EQ(join.advance(at(1)).hello, std::vector<Address>{kTwo});
    EXPECT_FALSE(join.advance(at(2)).found);
    JoinProcess alone = join;
    alone.has_none(kTwo, at(0));
    EXPECT_TRUE(alone.advance(at(2)).found);
    join.offered(kTwo, false, at(2));
    EXPECT_EQ(join.advance(at(2)).join, kTwo);
}

TEST(JoinProcess, TheFirstSeedFoundsWithAMajorityAfterItHasWaitedForTheRest) {
    JoinProcess join{{}};
    join.start(kSelf, {kSelf, kOne, kTwo}, at(0));
    join.has_none(kOne, at(4));
    EXPECT_FALSE(join.advance(at(4)).found);
    EXPECT_TRUE(join.advance(at(5)).found);
}

TEST(JoinProcess, HalfOfTheSeedsAreNotEnough) {
    JoinProcess join{{}};
    join.start(kSelf, {kSelf, kOne}, at(0));
    join.remembered(kTwo, at(0));
    join.has_none(kTwo, at(100));  // it is not a seed
    EXPECT_FALSE(join.advance(at(100)).found);
    EXPECT_TRUE(join.situation().ends_with("a new cluster starts when 2 of the 2 seed nodes run")) << join.situation();
}

TEST(JoinProcess, AnOldAnswerDoesNotCount) {
    JoinProcess join{{}};
    join.start(kSelf, {kSelf, kOne, kTwo}, at(0));
    join.has_none(kOne, at(0));
    EXPECT_FALSE(join.advance(at(5)).found);
}

TEST(JoinProcess, LongWaitIsLoggedWithItsReason) {
    JoinProcess join{{}};
    join.start(kSelf, {kOne, kTwo}, at(0));
    int complaints = 0;
    for (int second = 0; second < 120; ++second) {
        complaints += join.advance(at(second)).takes_long ? 1 : 0;
        EXPECT_EQ(complaints, second < 10 ? 0 : second < 70 ? 1 : 2);
    }
    join.has_none(kTwo, at(120));
    EXPECT_EQ(join.situation(),
              kOne.text() + " does not answer, " + kTwo.text() +
                  " has no cluster; this node is not a seed node, so it waits for these to start the cluster");
    join.offered(kOne, false, at(120));
    EXPECT_NE(join.situation().find("has not admitted it"), std::string::npos);
}

TEST(JoinProcess, FailedConnectionIsNamedWhileItLasts) {
    JoinProcess join{{}};
    join.start(kSelf, {kOne}, at(0));
    EXPECT_TRUE(join.advance(at(10)).takes_long);
    join.unreachable(kOne, "no such host", at(11));
    EXPECT_TRUE(join.advance(at(11)).takes_long);
    EXPECT_EQ(join.situation(), kOne.text() + " cannot be reached (no such host)");
    EXPECT_TRUE(join.reaches_none());
    join.unreachable(kOne, "no such host", at(12));
    EXPECT_FALSE(join.advance(at(12)).takes_long);
    (void)join.advance(at(43));
    EXPECT_EQ(join.situation(), kOne.text() + " does not answer");
    EXPECT_FALSE(join.reaches_none());
}

TEST(JoinProcess, LaterSeedFoundsWhenItHasHadAMajorityWithoutTheEarlierOnesForTheTimeout) {
    JoinProcess join{{}};
    join.start(kSelf, {kOne, kSelf, kTwo}, at(0));
    EXPECT_FALSE(join.advance(at(100)).found);
    EXPECT_TRUE(join.situation().ends_with("a new cluster starts when 2 of the 3 seed nodes run")) << join.situation();
    for (Nanos second = 101; second <= 105; ++second) {
        join.has_none(kTwo, at(second));
        EXPECT_EQ(join.advance(at(second)).found, second == 105);
    }
}

TEST(JoinProcess, SeedThatWasNotAdmittedInTimeAsksAgainBeforeItFounds) {
    JoinProcess join{{}};
    join.start(kSelf, {kOne, kSelf, kTwo}, at(0));
    join.offered(kOne, false, at(0));
    for (Nanos second = 5; second < 10; ++second) {
        EXPECT_FALSE(join.advance(at(second)).found);
        join.has_none(kTwo, at(second));
    }
}

TEST(JoinProcess, SeedThatIsListedTwiceCountsOnce) {
    JoinProcess join{{}};
    join.start(kSelf, {kOne, kSelf, kSelf}, at(0));
    EXPECT_FALSE(join.advance(at(100)).found);
}

TEST(JoinProcess, LaterSeedWaitsForAnEarlierOneThatAnswers) {
    JoinProcess join{{}};
    join.start(kSelf, {kOne, kSelf, kTwo}, at(0));
    for (Nanos second = 0; second < 100; ++second) {
        join.has_none(kOne, at(second));
        join.has_none(kTwo, at(second));
        EXPECT_FALSE(join.advance(at(second)).found);
    }
    EXPECT_TRUE(join.situation().contains("waits for " + kOne.text() + " to start the cluster")) << join.situation();
}

TEST(JoinProcess, SeedWithoutAMajorityNeverFoundsAndAsksAgain) {
    JoinProcess join{{}};
    join.start(kSelf, {kOne, kSelf}, at(0));
    EXPECT_EQ(join.advance(at(0)).hello, std::vector<Address>{kOne});
    EXPECT_TRUE(join.advance(Now{1, 0}).hello.empty());
    join.has_none(kOne, at(0));
    for (Nanos second = 1; second < 100; ++second) {
        const JoinProcess::Effects effects = join.advance(at(second));
        EXPECT_FALSE(effects.found);
        EXPECT_EQ(effects.hello.size(), 1u);
    }
}

TEST(JoinProcess, TheFirstOfferWinsAndIsGivenUpAfterATime) {
    JoinProcess join{{}};
    join.start(kSelf, {kOne, kTwo}, at(0));
    join.advance(at(0));
    join.offered(kTwo, false, at(0));
    join.offered(kOne, false, at(0));
    EXPECT_EQ(join.advance(at(0)).join, kTwo);
    EXPECT_EQ(join.advance(at(1)).join, kTwo);
    EXPECT_EQ(join.advance(at(5)).hello.size(), 2u);
}

TEST(JoinProcess, AClusterThatIsCutOffIsJoinedWithoutABetterOne) {
    const JoinSettings settings;
    for (const bool better : {false, true}) {
        JoinProcess join{settings};
        join.start(kSelf, {kSelf, kOne, kTwo}, at(0));
        join.offered(kOne, true, at(0));
        join.invited(kOne, true, at(1));
        EXPECT_FALSE(join.advance(at(1)).join);
        if (better) {
            join.offered(kTwo, false, at(2));
        }
        join.offered(kOne, true, at(3));  // before this node founds a cluster
        EXPECT_EQ(join.advance(at(3)).join, better ? kTwo : kOne);
    }
}

TEST(JoinProcess, OnlyAskedNodesCanOffer) {
    JoinProcess join{{}};
    join.start(kSelf, {kOne}, at(0));
    join.offered(kTwo, false, at(0));
    EXPECT_FALSE(join.advance(at(0)).join.has_value());
}

TEST(JoinProcess, GivesUpAfterTheTimeAllowedForAll) {
    JoinSettings settings;
    settings.give_up = 30 * kSecond;
    JoinProcess join(settings);
    join.start(kSelf, {kOne}, at(0));
    EXPECT_FALSE(join.advance(at(29)).given_up);
    EXPECT_TRUE(join.advance(at(30)).given_up);
}

TEST(JoinProcess, ARefusingNodeIsAskedAgainAfterAPause) {
    JoinSettings settings;
    settings.give_up = 30 * kSecond;
    JoinProcess join{settings};
    join.start(kSelf, {kSelf, kOne, kTwo}, at(0));
    join.refused(kOne, at(0));
    EXPECT_FALSE(join.refused_by_all());
    EXPECT_EQ(join.advance(at(0)).hello, std::vector<Address>{kTwo});
    join.refused(kTwo, at(1));
    EXPECT_TRUE(join.refused_by_all());
    EXPECT_EQ(join.situation(), kOne.text() + " has refused it, " + kTwo.text() + " has refused it");
    const JoinProcess::Effects meanwhile = join.advance(at(10));
    EXPECT_TRUE(meanwhile.hello.empty());
    EXPECT_FALSE(meanwhile.found);  // there is a cluster, although it has refused this node
    EXPECT_EQ(join.advance(at(11)).hello, (std::vector<Address>{kOne, kTwo}));
    EXPECT_FALSE(join.refused_by_all());
    EXPECT_TRUE(join.situation().starts_with(kOne.text() + " has refused it before, ")) << join.situation();
    join.refused(kOne, at(29));
    join.refused(kTwo, at(29));
    EXPECT_TRUE(join.advance(at(30)).given_up);
}

JoinSettings discovering() {
    JoinSettings settings;
    settings.discovery_interval = 2 * kSecond;
    return settings;
}

TEST(JoinProcess, DiscoveryAsksAgainAndJoinsAnyCluster) {
    JoinProcess join{discovering()};
    join.start_discovery(at(0));
    EXPECT_TRUE(join.advance(at(0)).look_up);
    EXPECT_FALSE(join.advance(at(1)).look_up);
    EXPECT_TRUE(join.advance(at(2)).look_up);
    join.discovered(kOne, {kTwo, kOne, kTwo}, at(2));
    EXPECT_EQ(join.advance(at(3)).hello, std::vector<Address>{kTwo});
    join.offered(kTwo, false, at(3));
    const JoinProcess::Effects effects = join.advance(at(4));
    EXPECT_EQ(effects.join, kTwo);
    EXPECT_FALSE(effects.look_up);
}

TEST(JoinProcess, OnlyTheFirstOfEnoughDiscoveredFounds) {
    JoinProcess alone{discovering()};
    alone.start_discovery(at(0));
    alone.discovered(kSelf, {kSelf}, at(0));
    EXPECT_FALSE(alone.advance(at(100)).found);
    alone.discovered(kSelf, {kSelf, kOne, kTwo}, at(100));
    EXPECT_FALSE(alone.advance(at(200)).found);  // no other node has answered
    alone.has_none(kOne, at(200));
    EXPECT_TRUE(alone.advance(at(201)).found);
    JoinProcess second{discovering()};
    second.start_discovery(at(0));
    second.discovered(kOne, {kSelf, kOne}, at(0));
    EXPECT_FALSE(second.advance(at(100)).found);
    JoinProcess answered{discovering()};
    answered.start_discovery(at(0));
    answered.discovered(kSelf, {kSelf, kOne}, at(0));
    answered.has_none(kOne, at(0));
    EXPECT_TRUE(answered.advance(at(2)).found);
}

TEST(JoinProcess, ALowerAddressHasPrecedenceOnlyWhileItAnswers) {
    JoinProcess join{discovering()};
    join.start_discovery(at(0));
    join.discovered(kOne, {kSelf, kOne, kTwo}, at(0));
    join.has_none(kSelf, at(10));
    join.has_none(kTwo, at(10));
    EXPECT_FALSE(join.advance(at(10)).found);
    join.has_none(kTwo, at(13));
    EXPECT_FALSE(join.advance(at(13)).found);
    join.has_none(kTwo, at(15));
    EXPECT_TRUE(join.advance(at(15)).found);
}

TEST(JoinProcess, RequiredContactsDoNotReplaceAMajority) {
    JoinProcess join{discovering()};
    join.start_discovery(at(0));
    join.discovered(kSelf, {kSelf, kOne, kTwo, address_of(4)}, at(0));
    join.has_none(kOne, at(10));
    EXPECT_FALSE(join.advance(at(10)).found);
    join.has_none(kTwo, at(10));
    EXPECT_TRUE(join.advance(at(10)).found);
}

TEST(JoinProcess, AClusterThatAsksByItselfIsJoined) {
    JoinProcess join{{}};
    join.start(kSelf, {kSelf, kOne}, at(0));
    join.invited(kTwo, false, at(0));
    const JoinProcess::Effects effects = join.advance(at(1));
    EXPECT_EQ(effects.join, kTwo);
    EXPECT_FALSE(effects.found);
}

}  // namespace join_test
}  // namespace motet
