#include "core/sharding/placement/allocation.h"

#include <gtest/gtest.h>

#include <cmath>
#include <map>
#include <numeric>

#include "core/base/random.h"
#include "tests/unit/sharding/placement/fixtures.h"

namespace motet {
namespace {

constexpr size_t kPartitions = 100;
const Participation kLedger = Participation::in("/user/ledger", 3);

// Returns the owner of each partition, as the first member sees it.
std::vector<Address> owners(const std::vector<Member> &members, const std::string &role = {},
                            const AllocationStrategy &strategy = AllocationStrategy::all()[0]) {
    State state(members.at(0).uid());
    for (const Member &member : members) {
        state.apply(member, 0);
    }
    Allocation allocation(kLedger, role, kPartitions, strategy);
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

void set_share(Member &member, const Share &share) {
    ASSERT_TRUE(share.write_to(member.data[kSharesKey], kLedger.path).ok());
}

size_t count_of(const std::vector<Address> &owners, const Member &member) {
    return static_cast<size_t>(std::count(owners.begin(), owners.end(), member.node.address));
}

// Each of them publishes its reach after a change.
class MembersWithReleases {
  public:
    MembersWithReleases(size_t partitions, const AllocationStrategy &strategy)
        : partitions_(partitions), strategy_(strategy) {}

    void add(uint32_t release) {
        all.push_back(participating(make_member(++last_uid_), kLedger));
        publish(all.back(), {release});
    }

    // Returns the owner of each partition.
    std::vector<Member> settle() {
        for (Member &member : all) {
            const ReleaseRecord own = ReleaseRecord::of(member, kLedger.path);
            publish(member, {own.number, std::max(own.reach, seen_by(member).reach())});
        }
        const Allocation allocation = seen_by(all[0]);
        std::vector<Member> result;
        for (size_t partition = 0; partition < std::max<size_t>(partitions_, 1); ++partition) {
            result.push_back(*std::ranges::find(all, *allocation.owner(partition), &Member::node));
        }
        return result;
    }

    static uint32_t release_of(const Member &member) { return ReleaseRecord::of(member, kLedger.path).number; }

    // Returns the part of the members that have this release or a newer one.
    double share_from(uint32_t release) const {
        const auto count = std::ranges::count_if(all, [&](const Member &each) { return release_of(each) >= release; });
        return static_cast<double>(count) / static_cast<double>(all.size());
    }

    std::vector<Member> all;

  private:
    static void publish(Member &member, ReleaseRecord record) {
        ASSERT_TRUE(record.write_to(member.data[kPathsKey], kLedger.path).ok());
    }

    Allocation seen_by(const Member &own) const {
        State state(own.uid());
        for (const Member &member : all) {
            state.apply(member, 0);
        }
        Allocation allocation(kLedger, "", partitions_, strategy_);
        allocation.follow(state);
        return allocation;
    }

    const size_t partitions_;
    const AllocationStrategy &strategy_;
    uint64_t last_uid_ = 0;
};

TEST(Allocation, MovesNothingToAnOlderReleaseWhileTheNewerKeepsHalfOfItsShare) {
    Random random(1);
    for (size_t round = 0; round < 150; ++round) {
        const size_t partitions = round % 3 == 0 ? 0 : 1 + random.below(40);
        MembersWithReleases cluster(partitions, AllocationStrategy::all()[round % 2]);
        cluster.add(1);
        std::vector<Member> before = cluster.settle();
        std::map<uint32_t, double> greatest;  // the share of each release and the newer ones, since it has had members
        for (int change = 0; change < 20; ++change) {
            if (cluster.all.size() > 1 && random.below(2) == 0) {
                cluster.all.erase(cluster.all.begin() + static_cast<ptrdiff_t>(random.below(cluster.all.size())));
            } else {
                cluster.add(1 + static_cast<uint32_t>(random.below(3)));
            }
            const std::vector<Member> after = cluster.settle();
            const auto members_of = [](const std::vector<Member> &members, uint32_t release) {
                return static_cast<double>(std::ranges::count(members, release, MembersWithReleases::release_of));
            };
            for (size_t partition = 0; partition < after.size(); ++partition) {
                const uint32_t had = MembersWithReleases::release_of(before[partition]);
                ASSERT_TRUE(MembersWithReleases::release_of(after[partition]) >= had ||
                            members_of(cluster.all, had) == 0 || 2 * cluster.share_from(had) < greatest[had])
                    << "round " << round << ", change " << change;
            }
            for (uint32_t release = 1; release <= 3; ++release) {
                const double share = cluster.share_from(release);
                greatest[release] = share == 0 ? 0 : std::max(greatest[release], share);
            }
            EXPECT_LE(members_of(after, 3),
                      std::ceil(2 * cluster.share_from(3) * static_cast<double>(after.size()) + 1e-9));
            before = after;
        }
    }
}

TEST(Allocation, GivesACanaryItsShareAndNoMemberMoreThanTwiceItsOwnInARollback) {
    MembersWithReleases cluster(kPartitions, AllocationStrategy::all()[0]);
    const auto most_of_one = [&cluster] {
        const std::vector<Member> result = cluster.settle();
        size_t most = 0;
        for (const Member &member : cluster.all) {
            most = std::max(most, static_cast<size_t>(std::ranges::count(result, member.node, &Member::node)));
        }
        return most;
    };
    for (int count = 0; count < 10; ++count) {
        cluster.add(1);
    }
    for (const uint32_t release : {2, 1}) {
        for (int count = 0; count < 10; ++count) {
            cluster.all.erase(cluster.all.begin());
            EXPECT_LE(most_of_one(), (release == 2 ? 1 : 2) * kPartitions / 9 + 1);
            cluster.add(release);
            EXPECT_LE(most_of_one(), (release == 2 ? 1 : 2) * kPartitions / 9 + 1);
        }
    }
}

TEST(Allocation, StaysBalancedInARollingUpdate) {
    MembersWithReleases cluster(kPartitions, AllocationStrategy::all()[0]);
    for (int count = 0; count < 4; ++count) {
        cluster.add(1);
    }
    for (int change = 0; change < 8; ++change) {
        change % 2 == 0 ? cluster.add(2) : (void)cluster.all.erase(cluster.all.begin());
        const std::vector<Member> result = cluster.settle();
        for (const Member &member : cluster.all) {
            EXPECT_NEAR(static_cast<double>(std::ranges::count(result, member.node, &Member::node)),
                        static_cast<double>(kPartitions / cluster.all.size()), 1);
        }
    }
}

TEST(Allocation, LeavesASingletonOnTheOldestMemberWhenANewerReleaseJoins) {
    MembersWithReleases cluster(0, AllocationStrategy::all()[0]);
    cluster.add(1);
    cluster.add(2);
    EXPECT_EQ(cluster.settle()[0].uid(), 1u);
}

TEST(Allocation, FollowsTheWeightsUpToRounding) {
    Random random(1);
    for (int round = 0; round < 200; ++round) {
        std::vector<Member> all = members(1 + random.below(12));
        std::vector<size_t> weights;
        for (Member &member : all) {
            weights.push_back(weights.empty() || random.below(4) > 0 ? 1 + random.below(Share::kMaxWeight) : 0);
            set_share(member, {static_cast<int>(weights.back())});
        }
        const size_t total = std::accumulate(weights.begin(), weights.end(), size_t{0});
        const std::vector<Address> result = owners(all);
        for (size_t i = 0; i < all.size(); ++i) {
            EXPECT_GE(count_of(result, all[i]), kPartitions * weights[i] / total);
            EXPECT_LE(count_of(result, all[i]), (kPartitions * weights[i] + total - 1) / total);
        }
        std::reverse(all.begin(), all.end());
        EXPECT_EQ(owners(all), result) << "as another member sees it";
    }
}

TEST(Allocation, EqualWeightsOfAnySizeGiveTheSameOwners) {
    for (const int weight : {0, 1, Share::kMaxWeight}) {
        std::vector<Member> all = members(7);
        for (Member &member : all) {
            set_share(member, {weight});
        }
        EXPECT_EQ(owners(all), owners(members(7))) << weight;
    }
}

// The member gains or loses five to ten partitions. Some others move too, so that all quotas hold. A new allocation
// without regard to the previous one would move 90.
TEST(Allocation, MovesFewWhenAWeightChanges) {
    for (size_t changed = 0; changed < 10; ++changed) {
        for (const int weight : {0, 50, 200}) {
            std::vector<Member> all = members(10);
            set_share(all[changed], {weight});
            EXPECT_LE(differences(owners(members(10)), owners(all)), 25u) << changed << " " << weight;
        }
    }
}

TEST(Allocation, PreferredPartitionsComeOnTopOfTheQuota) {
    std::vector<Member> all = members(4);
    set_share(all[0], {0, {{0, 9}}});
    set_share(all[1], {100, {{90, 98}}});
    const std::vector<Address> result = owners(all);
    EXPECT_EQ(std::vector(result.begin(), result.begin() + 10), std::vector(10, all[0].node.address));
    EXPECT_EQ(std::vector(result.begin() + 90, result.begin() + 99), std::vector(9, all[1].node.address));
    EXPECT_EQ(count_of(result, all[0]), 10u);
    EXPECT_EQ(count_of(result, all[1]), 9u + 27u);
    EXPECT_EQ(count_of(result, all[2]), 27u);
}

TEST(Allocation, MembersThatPreferTheSameDivideThem) {
    std::vector<Member> all = members(3);
    set_share(all[0], {100, {{0, UINT16_MAX}}});
    set_share(all[1], {100, {{0, 99}}});
    const std::vector<Address> result = owners(all);
    EXPECT_GT(count_of(result, all[0]), 30u);
    EXPECT_GT(count_of(result, all[1]), 30u);
    EXPECT_EQ(count_of(result, all[2]), 0u);
}

const AllocationStrategy &stable_strategy() { return AllocationStrategy::all()[1]; }

TEST(Allocation, StableMovesOnlyThoseOfTheChangedMember) {
    const std::vector<Address> before = owners(members(10), {}, stable_strategy());
    std::vector<Member> heavier = members(10);
    set_share(heavier.back(), {300});
    for (const std::vector<Member> &all : {members(11), heavier}) {
        const std::vector<Address> after = owners(all, {}, stable_strategy());
        EXPECT_GT(differences(before, after), 0u);
        for (size_t partition = 0; partition < kPartitions; ++partition) {
            EXPECT_TRUE(after[partition] == before[partition] || after[partition] == all.back().node.address);
        }
    }
}

TEST(Allocation, StableFollowsTheWeightsOnAverage) {
    const std::vector<AllocationStrategy::Candidate> candidates = {
        {Random::mix(1), 0}, {Random::mix(2), 1000}, {Random::mix(3), 2000}, {Random::mix(4), 7000}};
    std::vector<size_t> result(10'000, AllocationStrategy::kNoOwner);
    stable_strategy().assign(candidates, result);
    for (size_t node = 0; node < candidates.size(); ++node) {
        const auto expected = static_cast<double>(candidates[node].weight);
        EXPECT_NEAR(static_cast<double>(std::count(result.begin(), result.end(), node)), expected, expected / 10);
    }
}

TEST(Allocation, MemberWithAnotherLayoutOfOnePathGetsNothingOfTheFamily) {
    const Participation orders = Participation::in("/user/orders", 5);
    const std::vector<Member> all = members(3);
    State state(all[0].uid());
    state.apply(participating(all[0], orders), 0);
    state.apply(participating(all[1], orders), 0);
    state.apply(participating(all[2], {orders.path, 6}), 0);
    const std::vector<uint32_t> family = {kLedger.path, orders.path};
    Allocation of_ledger(kLedger, "", kPartitions, AllocationStrategy::all()[0], family);
    Allocation of_orders(orders, "", kPartitions, AllocationStrategy::all()[0], family);
    of_ledger.follow(state);
    of_orders.follow(state);
    for (size_t partition = 0; partition < kPartitions; ++partition) {
        ASSERT_TRUE(of_ledger.owner(partition) && of_orders.owner(partition));
        EXPECT_EQ(of_ledger.owner(partition)->uid, of_orders.owner(partition)->uid);
        EXPECT_NE(of_ledger.owner(partition)->uid, all[2].uid());
    }
}

}  // namespace
}  // namespace motet
