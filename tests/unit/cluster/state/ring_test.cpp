#include "core/cluster/state/ring.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "core/base/random.h"
#include "tests/unit/cluster/fixtures.h"

namespace motet {
namespace {

std::map<uint64_t, size_t> observers(const Members &members, const std::set<uint64_t> &unfit) {
    std::map<uint64_t, size_t> count;
    for (const uint64_t uid : members.uids()) {
        if (unfit.count(uid) == 0) {
            for (const uint64_t subject : subjects_of(uid, members, unfit, 6)) {
                ++count[subject];
            }
        }
    }
    return count;
}

TEST(Ring, SmallClustersWatchEachOtherWholly) {
    for (uint64_t count = 2; count <= 6u + 1; ++count) {
        for (const auto &[uid, observed] : observers(make_members(count), {})) {
            EXPECT_EQ(observed, count - 1) << uid;
        }
    }
}

TEST(Ring, EveryMemberHasTheConfiguredNumberOfMonitors) {
    for (const auto &[uid, observed] : observers(make_members(100), {})) {
        EXPECT_EQ(observed, 6u) << uid;
    }
    EXPECT_EQ(subjects_of(1, make_members(100), {}, 6).size(), 6u);
}

TEST(Ring, OthersReplaceUnsuitableMonitors) {
    const std::set<uint64_t> unfit = {3, 14, 15, 92, 65, 35, 89, 79, 32, 38};
    for (const auto &[uid, observed] : observers(make_members(100), unfit)) {
        EXPECT_EQ(observed, 6u) << uid;
    }
}

TEST(Ring, OthersReplaceLeavingMonitors) {
    Members members = make_members(20);
    for (const uint64_t uid : {4, 5, 6, 7, 8, 9}) {
        change_status(members, uid, MemberStatus::leaving);
    }
    size_t observers = 0;
    for (const MemberRef &member : members) {
        const std::vector<uint64_t> subjects = subjects_of(member->uid(), members, {}, 6);
        observers += member->status == MemberStatus::up ? std::count(subjects.begin(), subjects.end(), 3u) : 0;
    }
    EXPECT_EQ(observers, 6u);
}

TEST(Ring, ANodeWithoutMembershipWatchesNoMember) { EXPECT_TRUE(subjects_of(999, make_members(3), {}, 6).empty()); }

}  // namespace
}  // namespace motet
