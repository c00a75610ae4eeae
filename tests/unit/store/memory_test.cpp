#include <set>

#include "tests/unit/store/fixture.h"

namespace motet::store {

class MemoryFaults : public StoreFixture {
  protected:
    void SetUp() override {
        create("Memory");
        start();
    }

    bool is_unchanged() {
        const auto [stored, number, made] = check();
        return stored.at(0).owner == claims[0].owner && number == last.number;
    }

    // Returns what has happened to each of 100 writes.
    std::vector<std::string> fates(uint64_t seed, bool of_claims) {
        memory = std::make_shared<MemoryDatabase>(seed);
        reopen();
        std::vector<std::string> all;
        while (all.size() < 100) {
            start();
            std::vector<Claim> next{{kPath, 0, 1, 7}};
            memory->set_faults(0.8);
            const bool is_slow = store->delay() > 2 * kMillisecond;
            const bool is_answered = of_claims ? store->commits().claim(next, 0).ok()
                                               : store->commits().commit({.claims = claims, .last = last}).ok();
            memory->set_faults(0);
            reopen();
            int unchanged = 0;
            while (unchanged < 5 && is_unchanged()) {
                ++unchanged;
            }
            const char *effect = unchanged == 0 ? "unanswered" : unchanged < 5 ? "late" : "lost";
            all.push_back(!is_answered ? effect : is_slow ? "slow" : "fast");
        }
        return all;
    }
};

TEST_F(MemoryFaults, SeedDecidesAmongAllFaults) {
    for (const bool of_claims : {false, true}) {
        const std::vector<std::string> all = fates(1, of_claims);
        EXPECT_EQ(std::set(all.begin(), all.end()).size(), 5u);
        EXPECT_EQ(all, fates(1, of_claims));
        EXPECT_NE(all, fates(2, of_claims));
    }
}

TEST_F(MemoryFaults, AwayStoreChangesNothing) {
    memory->set_away(true);
    EXPECT_TRUE(fails(store->commits().commit({claims}), "away"));
    EXPECT_TRUE(fails(store->open("shop"), "away"));
    memory->set_away(false);
    must(store->open("shop"));
    commit({});
}

TEST_F(MemoryFaults, RevokedOwnerCannotCommit) {
    memory->revoke(kPath, 0);
    EXPECT_FALSE(must(store->commits().commit({claims})));
}

TEST_F(MemoryFaults, RestoreLosesLaterCommits) {
    commit({.saves = {save("a", "1")}});
    const auto snapshot = memory->snapshot();
    commit({.saves = {save("a", "2")}});
    memory->restore(snapshot);
    EXPECT_EQ(load("a"), "1");
    EXPECT_EQ(check().number, 1);
}

}  // namespace motet::store
