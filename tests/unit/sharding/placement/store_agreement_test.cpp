#include "core/sharding/placement/store_agreement.h"

#include <gtest/gtest.h>

#include <set>

#include "core/sharding/placement/allocation.h"
#include "tests/unit/sharding/placement/fixtures.h"

namespace motet {
namespace {

class StoreAgreementTest : public testing::Test {
  protected:
    using Stage = StoreRecord::Stage;
    using Uids = std::set<uint64_t>;

    // The members have the uids from 1, and the first is the oldest.
    State state_with(const std::vector<StoreRecord> &records) const {
        State state(1);
        uint64_t uid = 0;
        for (const StoreRecord &record : records) {
            Member member = participating(make_member(++uid), accounts);
            EXPECT_TRUE(record.write_to(member.data[kPathsKey], accounts.path).ok());
            state.apply(member, 0);
        }
        return state;
    }

    std::optional<ChosenStore> chosen(const std::vector<StoreRecord> &records) const {
        return ChosenStore::in(state_with(records), accounts.path, "");
    }

    Uids owners(const std::vector<StoreRecord> &records, size_t count = 12) const {
        Allocation allocation(accounts, "", count);
        allocation.follow(state_with(records));
        Uids uids;
        for (size_t number = 0; number < std::max<size_t>(count, 1) && allocation.owner(number); ++number) {
            uids.insert(allocation.owner(number)->uid);
        }
        return uids;
    }

    const Participation accounts = Participation::in("/user/accounts", 3);
    const StoreRecord none{}, opening{Stage::opening}, failed{Stage::failed};
    const StoreRecord a = StoreRecord::opened("a"), b = StoreRecord::opened("b"), a_in_use{Stage::in_use, a.store};
};

TEST_F(StoreAgreementTest, StoreOfTheOldestMemberCounts) {
    EXPECT_EQ(owners({a, b, a, none, opening, failed}), (Uids{1, 3}));
    EXPECT_EQ(owners({none, a, none}), (Uids{1, 3}));
}

TEST_F(StoreAgreementTest, MembersWaitUntilTheOldestOpensOrFails) {
    EXPECT_EQ(owners({opening, a}), Uids{});
    EXPECT_EQ(owners({failed, none}), Uids{});
    EXPECT_EQ(owners({failed, none, a, b}), Uids{3});
    EXPECT_EQ(owners({failed, a, a}, 0), Uids{2});
}

TEST_F(StoreAgreementTest, StoreInUseComesBeforeAge) {
    EXPECT_EQ(owners({none, opening, b, a_in_use, a}), (Uids{4, 5}));
}

TEST_F(StoreAgreementTest, MemberWithoutTheRoleDoesNotCount) {
    EXPECT_FALSE(ChosenStore::in(state_with({none}), accounts.path, "backend"));
}

TEST_F(StoreAgreementTest, RefusalOutlastsTheOlderMember) {
    StoreAgreement node(true);
    node.on_store("b");
    node.follow(chosen({opening, b}));
    EXPECT_FALSE(node.refused_by());
    node.follow(chosen({a, b}));
    node.follow(chosen({b}));
    EXPECT_TRUE(node.refused_by());
    EXPECT_EQ(node.record(), none);
    node.follow(chosen({a_in_use}));
    EXPECT_EQ(node.record(), a_in_use);
}

TEST_F(StoreAgreementTest, JoinerOfAStoreInUseShowsNoStoreUntilAMemberConfirmsIt) {
    using durable::StoreMatch;
    for (const auto end :
         {std::optional(StoreMatch::same), std::optional(StoreMatch::copy), std::optional<StoreMatch>()}) {
        StoreAgreement node(true);
        node.on_store("a");
        EXPECT_TRUE(node.needs_witness(*chosen({a_in_use})) && !node.needs_witness(*chosen({b})));
        for (const StoreMatch match : {StoreMatch::unknown, StoreMatch::doubtful}) {
            node.follow(chosen({a_in_use, opening}), match);
            node.on_start();
            EXPECT_TRUE(node.record() == opening && !node.refused_by());
        }
        node.follow(end ? chosen({a_in_use, opening}) : chosen({opening}), end);  // without one, the member has left
        EXPECT_EQ(node.refused_by() == nullptr, end == StoreMatch::same);
        EXPECT_EQ(node.record(), a_in_use);
    }
}

TEST_F(StoreAgreementTest, StoreThatOpensAfterACrashIsCompared) {
    for (const std::string id : {"a", "b"}) {
        StoreAgreement node(true);
        node.follow(chosen({a_in_use, opening}));
        node.on_store("");
        node.follow(chosen({failed}));
        EXPECT_EQ(node.record(), failed);
        node.on_store(id);
        node.follow(chosen({failed}));
        EXPECT_EQ(node.refused_by() != nullptr, id == "b");
        EXPECT_EQ(node.record(), a_in_use);
    }
}

}  // namespace
}  // namespace motet
