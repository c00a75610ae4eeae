#include "tests/sim/remoting_scenario.h"
#include "tests/sim/seeds.h"

#include <gtest/gtest.h>

#include <cstdlib>

namespace motet {
namespace {

void run_seeds(bool lives_end, bool pauses = false, bool cluster = false) {
    uint64_t sent = 0;
    uint64_t handled = 0;
    uint64_t ends_told = 0;
    uint64_t breaks = 0;
    uint64_t quarantines = 0;
    for (const uint64_t seed : sim_seeds(5)) {
        RemotingScenario scenario({.seed = seed, .lives_end = lives_end, .cluster = cluster, .pauses = pauses});
        for (const std::string &violation : scenario.run()) {
            ADD_FAILURE() << "seed " << seed << ": " << violation << "\nagain: MOTET_SIM_SEED=" << seed;
        }
        sent += scenario.sent;
        handled += scenario.handled;
        ends_told += scenario.ends_told;
        breaks += scenario.breaks;
        quarantines += scenario.quarantines;
    }
    std::printf("%llu letters, %llu handled; %llu ends told; %llu associations broke, %llu lives were given up\n",
                static_cast<unsigned long long>(sent), static_cast<unsigned long long>(handled),
                static_cast<unsigned long long>(ends_told), static_cast<unsigned long long>(breaks),
                static_cast<unsigned long long>(quarantines));
    EXPECT_GT(handled * 2, sent);
    EXPECT_EQ(ends_told > 0, !pauses);
    EXPECT_GT(breaks, 0u);
}

TEST(RemotingScenario, HoldsWhileConnectionsFail) { run_seeds(false); }

TEST(RemotingScenario, HoldsWhileNodesEnd) { run_seeds(true); }

TEST(RemotingScenario, HoldsWhileAllAreSilentForLong) { run_seeds(false, true); }

TEST(RemotingScenario, HoldsWhileNodesEndAndAllAreSilentForLong) { run_seeds(true, true); }

TEST(RemotingScenario, HoldsInAClusterWhileNodesEnd) { run_seeds(true, false, true); }

TEST(RemotingScenario, EachCheckCanFail) {
    for (const auto &[forgery, check] :
         {std::pair(Forgery::another_reader, "address"), std::pair(Forgery::read_twice, "order"),
          std::pair(Forgery::unread, "sum"), std::pair(Forgery::lost_with_connection, "kept"),
          std::pair(Forgery::end_told_twice, "terminated"), std::pair(Forgery::no_end_told, "terminated"),
          std::pair(Forgery::all_unread, "last words"), std::pair(Forgery::association_told_twice, "events")}) {
        SCOPED_TRACE(check);
        RemotingScenario scenario({.seed = 1, .forgery = forgery});
        const std::vector<std::string> violations = scenario.run();
        ASSERT_FALSE(violations.empty());
        EXPECT_NE(violations.front().find(std::string(check) + ":"), std::string::npos) << violations.front();
    }
}

}  // namespace
}  // namespace motet
