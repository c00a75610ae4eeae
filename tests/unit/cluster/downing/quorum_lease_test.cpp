#include "core/cluster/downing/quorum_lease.h"

#include <gtest/gtest.h>

#include "tests/unit/cluster/fixtures.h"

namespace motet {
namespace {

// Members that ask each other without a network. Each has its own clock.
class QuorumLeases : public testing::Test {
  protected:
    struct Node {
        explicit Node(uint64_t uid) : state(uid), quorum_lease({}, {}) {}
        State state;
        std::set<uint64_t> unreachable;
        std::set<uint64_t> departed;
        QuorumLease quorum_lease;
        Nanos ahead = 0;  // of true time
    };

    QuorumLeases() {
        for (uint64_t number = 1; number <= 5; ++number) {
            Node &node = nodes_.try_emplace(number, number).first->second;
            node.ahead = static_cast<Nanos>(number * 1000) * kSecond;
            for (uint64_t other = 1; other <= 5; ++other) {
                node.state.apply(make_member(other), 0);
            }
            node.state.mark_all_seen();
            node.state.raise_epoch(7);
        }
    }

    static View view(const Node &node, uint64_t uid) { return {node.state, uid, node.unreachable, node.departed}; }

    bool connected(uint64_t one, uint64_t other) const { return cut_off_.count(one) == cut_off_.count(other); }

    void run(Nanos time) {
        for (const Nanos end = now_ + time; now_ < end;) {
            now_ += 200 * kMillisecond;
            for (auto &[uid, node] : nodes_) {
                for (const QuorumLease::Sending &sending :
                     node.quorum_lease.renew(now_ + node.ahead, view(node, uid))) {
                    Node &keeper = nodes_.at(sending.to);
                    if (connected(uid, sending.to)) {
                        const QuorumLeaseReply reply = keeper.quorum_lease.answer(
                            uid, sending.body, now_ + keeper.ahead, view(keeper, sending.to));
                        node.quorum_lease.answered(sending.to, reply, now_ + node.ahead);
                    }
                }
            }
        }
    }

    // Returns how long a member may still act.
    Nanos left(uint64_t uid) const {
        const Node &node = nodes_.at(uid);
        return std::max<Nanos>(node.quorum_lease.valid_until() - node.ahead - now_, 0);
    }

    std::map<uint64_t, Node> nodes_;
    std::set<uint64_t> cut_off_;
    Nanos now_ = 0;
};

TEST_F(QuorumLeases, AllMayActSoonAndForLong) {
    EXPECT_EQ(left(1), 0);
    run(2 * kSecond);
    for (int second = 0; second < 20; ++second) {
        run(kSecond);
        for (uint64_t uid = 1; uid <= 5; ++uid) {
            EXPECT_GT(left(uid), 2 * kSecond) << uid;
            EXPECT_LE(left(uid), 6 * kSecond) << uid;
            EXPECT_EQ(nodes_.at(uid).quorum_lease.epoch(), 7u);
        }
    }
}

TEST_F(QuorumLeases, TheSmallerSideLosesTheRightInTime) {
    run(10 * kSecond);
    cut_off_ = {1, 2};
    run(6 * kSecond);
    EXPECT_EQ(left(1), 0);
    EXPECT_EQ(left(2), 0);
    EXPECT_GT(left(3), 0) << "by the keeper that is left on its side";
}

TEST_F(QuorumLeases, ADownedMemberGetsNoRightToAct) {
    run(10 * kSecond);
    for (uint64_t uid = 1; uid <= 4; ++uid) {
        nodes_.at(uid).state.apply(make_member(5, MemberStatus::down), 0);
    }
    run(6 * kSecond);
    EXPECT_EQ(left(5), 0) << "though it reaches them all";
    EXPECT_GT(left(4), 0);
}

TEST_F(QuorumLeases, AnImpossibleAnswerIsIgnored) {
    QuorumLease &quorum_lease = nodes_.at(4).quorum_lease;
    quorum_lease.answered(1, {.asked = 10 * kSecond, .stamp = 1, .left = 3 * kSecond, .epoch = 9}, 5 * kSecond);
    quorum_lease.answered(1, {.asked = 1 * kSecond, .stamp = 1, .left = 60 * kSecond, .epoch = 9}, 5 * kSecond);
    EXPECT_EQ(quorum_lease.valid_until(), 0);
    EXPECT_EQ(quorum_lease.epoch(), 0u);
}

}  // namespace
}  // namespace motet
