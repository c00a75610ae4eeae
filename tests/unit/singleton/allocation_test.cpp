#include "core/singleton/allocation.h"

#include <gtest/gtest.h>

#include "tests/unit/singleton/fixtures.h"

namespace motet {
namespace {

constexpr size_t kPartitions = 100;
const Participation kLedger = Participation::in("/user/ledger", 3);

// Returns the owner of each partition, as the first member sees it.
std::vector<Address> owners(const std::vector<Member> &members, const std::string &role = {}) {
    State state(members.at(0).uid());
    for (const Member &member : members) {
        state.apply(member, 0);
    }
    Allocation allocation(kLedger, role, kPartitions);
    allocation.follow(state);
    std::vector<Address> owners;
    for (size_t partition = 0; partition < kPartitions; ++partition) {
        const UniqueAddress *owner = allocation.owner(partition);
        owners.push_back(owner ? owner->address : Address());
    }
    return owners;
}

std::vector<Member> members(uint64_t count) {
    std::vector<Member> members;
    for (uint64_t uid = 1; uid <= count; ++uid) {
        members.push_back(participating(make_member(uid), kLedger));
    }
    return members;
}

size_t differences(const std::vector<Address> &left, const std::vector<Address> &right) {
    size_t count = 0;
    for (size_t i = 0; i < left.size(); ++i) {
        count += left[i] == right[i] ? 0 : 1;
    }
    return count;
}

TEST(Allocation, GivesEachMemberAsManyAsAnyOtherOrOneMore) {
    for (const uint64_t count : {1, 3, 7, 10, 100, 150}) {
        std::map<Address, size_t> shares;
        for (const Address &owner : owners(members(count))) {
            ++shares[owner];
        }
        EXPECT_EQ(shares.size(), std::min<size_t>(count, kPartitions));
        for (const auto &[node, share] : shares) {
            EXPECT_GE(share, std::max<size_t>(kPartitions / count, 1)) << count;
            EXPECT_LE(share, (kPartitions + count - 1) / count) << count;
        }
    }
}

// With eleven members, the new one owns nine partitions. Some others move too, so that all shares stay equal.
TEST(Allocation, MovesFewWhenAMemberComes) { EXPECT_LE(differences(owners(members(10)), owners(members(11))), 20u); }

TEST(Allocation, GivesANodeWhatItHadWhenItIsStartedAgain) {
    std::vector<Member> after = members(5);
    after[2].node.uid = 77;
    EXPECT_EQ(differences(owners(members(5)), owners(after)), 0u);
}

TEST(Allocation, IsAmongParticipantsThatAreUpWithTheRole) {
    std::vector<Member> all = members(5);
    all[0] = participating(make_member(1), Participation::in("/user/other", 3));
    all[1].status = MemberStatus::joining;
    all[2].status = MemberStatus::leaving;
    all[3].roles = {"bank"};
    const std::vector<Address> any = owners(all);
    EXPECT_EQ(std::count(any.begin(), any.end(), all[0].node.address), 0);
    EXPECT_EQ(std::count(any.begin(), any.end(), all[1].node.address), 0);
    EXPECT_EQ(std::count(any.begin(), any.end(), all[2].node.address), 0);
    EXPECT_EQ(owners(all, "bank"), std::vector<Address>(kPartitions, all[3].node.address));
    EXPECT_EQ(owners(all, "shop"), std::vector<Address>(kPartitions));
}

TEST(Allocation, NodeWithAnotherLayoutThanTheOldestHasNone) {
    std::vector<Member> all = members(3);
    all[0] = participating(all[0], {kLedger.path, 5});
    EXPECT_EQ(owners(all), std::vector<Address>(kPartitions));
}

}  // namespace
}  // namespace motet
