#include "core/cluster/downing/resolver.h"

#include <gtest/gtest.h>

#include "tests/unit/cluster/fixtures.h"

namespace motet {
namespace resolver_test {

using Uids = std::vector<uint64_t>;

// The resolver of one node among five members, with a manual clock.
class Resolving : public testing::Test {
  protected:
    explicit Resolving(DowningSettings settings = {}, uint64_t self = 1)
        : state_(self), self_(self), resolver_(settings, kSecond, 3 * kSecond) {
        for (uint64_t number = 1; number <= 5; ++number) {
            state_.apply(make_member(number), 0);
        }
        see_all();
    }

    void see_all() {
        for (const uint64_t uid : state_.members().uids()) {
            state_.mark_seen(uid);
        }
    }

    // Makes these members unreachable. Another member confirms it, and the rest has seen that.
    void lose(const std::set<uint64_t> &lost) {
        unreachable_ = lost;
        for (const uint64_t uid : state_.members().uids()) {
            if (uid != self_ && lost.count(uid) == 0) {
                Member witness = *state_.find(uid);
                witness.suspicions.clear();
                for (const uint64_t subject : lost) {
                    witness.suspicions.push_back({subject, 0});
                }
                ++witness.observed;
                state_.apply(witness, 0);
                break;
            }
        }
        for (const uint64_t uid : state_.members().uids()) {
            if (lost.count(uid) == 0) {
                state_.mark_seen(uid);
            }
        }
    }

    // Makes an unrelated change, which these members have seen.
    void change(std::initializer_list<uint64_t> aware) {
        Member changed = *state_.find(2);
        ++changed.incarnation;
        state_.apply(changed, 0);
        for (const uint64_t uid : aware) {
            state_.mark_seen(uid);
        }
    }

    View view() const { return {state_, self_, unreachable_, departed_}; }

    // Returns the first action of the resolver, or none after the time.
    SplitBrainResolver::Step run(Nanos time) {
        for (const Nanos end = now_.mono + time; now_.mono < end;) {
            now_.mono += 100 * kMillisecond;
            SplitBrainResolver::Step step = resolver_.step(now_, view());
            if (!step.down.empty()) {
                return step;
            }
        }
        return {};
    }

    Now now_;
    State state_;
    uint64_t self_;
    std::set<uint64_t> unreachable_;
    std::set<uint64_t> departed_;
    SplitBrainResolver resolver_;
};

TEST_F(Resolving, WaitsForStableReachability) {
    EXPECT_TRUE(run(100 * kSecond).down.empty());  // no member is unreachable
    lose({4});
    EXPECT_TRUE(run(4 * kSecond).down.empty());
    lose({4, 5});
    EXPECT_TRUE(run(4 * kSecond).down.empty());
    state_.apply(make_member(6, MemberStatus::joining), 0);  // an unrelated change
    lose({4, 5});
    EXPECT_EQ(run(2 * kSecond).down, (Uids{4, 5}));
}

TEST_F(Resolving, AMemberWithoutTheStateCountsAsMissingToo) {
    lose({5});
    change({1, 2, 3});
    EXPECT_TRUE(run(4 * kSecond).down.empty());
    EXPECT_EQ(run(2 * kSecond).down, (Uids{4, 5}));
}

TEST_F(Resolving, LeaderSendsStateBeforeMemberIsMissing) {
    lose({5});
    change({1, 2, 3});
    EXPECT_TRUE(run(2 * kSecond).down.empty());
    EXPECT_TRUE(resolver_.doubted(now_, view()).empty());
    EXPECT_TRUE(run(2 * kSecond).down.empty());
    EXPECT_EQ(resolver_.doubted(now_, view()), Uids{4});
    EXPECT_TRUE(resolver_.doubted(now_, view()).empty());  // not again so soon
    state_.mark_seen(4);                                   // it has replied
    EXPECT_EQ(run(2 * kSecond).down, Uids{5});
}

TEST_F(Resolving, ASmallRestNeedNotAgreeOnTheMissingMembers) {
    state_.apply(suspecting(*state_.find(1), {3}), 0);
    state_.mark_seen(2);
    EXPECT_TRUE(run(69 * kSecond).down.empty());
    EXPECT_EQ(run(2 * kSecond).down, (Uids{1, 2}));
}

TEST_F(Resolving, LoneSuspicionDecidesNothingInMajority) {
    state_.apply(suspecting(*state_.find(1), {3}), 0);
    for (const uint64_t uid : {2, 4}) {
        state_.mark_seen(uid);
    }
    EXPECT_TRUE(run(100 * kSecond).down.empty());
}

TEST_F(Resolving, WaitsLongerWhileThePresentMembersAreUnknown) {
    lose({5});
    for (int i = 0; i < 28; ++i) {
        change({1});
        EXPECT_TRUE(run(kSecond).down.empty());
    }
    change({1, 2, 3, 4});
    EXPECT_EQ(run(kSecond).down, (Uids{5}));
}

TEST_F(Resolving, DecidesInTheEndAlsoWhileTheStateChanges) {
    lose({5});
    SplitBrainResolver::Step step;
    for (int i = 0; i < 32 && step.down.empty(); ++i) {
        change({1});
        step = run(kSecond);
    }
    EXPECT_EQ(step.down, (Uids{5}));
}

TEST_F(Resolving, AfterAPauseTheWaitStartsAgain) {
    lose({5});
    EXPECT_TRUE(run(4 * kSecond).down.empty());
    resolver_.restart(now_.mono);
    EXPECT_TRUE(run(4 * kSecond).down.empty());
    EXPECT_EQ(run(2 * kSecond).down, (Uids{5}));
}

class OfTheSecondMember : public Resolving {
  protected:
    OfTheSecondMember() : Resolving({}, 2) {}
};

TEST_F(OfTheSecondMember, OnlyTheFirstMemberDecides) {
    lose({5});
    EXPECT_TRUE(run(20 * kSecond).down.empty());
    lose({1, 5});
    EXPECT_EQ(run(20 * kSecond).down, (Uids{1, 5}));
}

TEST_F(OfTheSecondMember, OnlyFirstMemberSendsToDoubtfulMembers) {
    lose({5});
    change({1, 2, 3});
    EXPECT_TRUE(run(4 * kSecond).down.empty());
    EXPECT_TRUE(resolver_.doubted(now_, view()).empty());
}

TEST_F(Resolving, AMemberWithABrokenLinkLeavesItToTheNext) {
    state_.apply(suspecting(*state_.find(1), {3}), 0);
    lose({5});
    EXPECT_TRUE(run(20 * kSecond).down.empty());
    self_ = 2;
    EXPECT_EQ(run(20 * kSecond).down, (Uids{5}));
}

class ByDerivedWindow : public Resolving {
  protected:
    static DowningSettings derived() {
        DowningSettings settings;
        settings.stable_after = 0;
        return settings;
    }
    ByDerivedWindow() : Resolving(derived()) {}
};

TEST_F(ByDerivedWindow, TheWindowFollowsTheTimeThatChangesTake) {
    (void)run(kSecond);
    EXPECT_EQ(resolver_.stable_after(), 3 * kSecond);  // the minimum
    state_.apply(make_member(6, MemberStatus::joining), 0);
    (void)run(2 * kSecond);
    see_all();
    (void)run(kSecond);
    EXPECT_NEAR(static_cast<double>(resolver_.stable_after()), 2.0 * 2 * kSecond + kSecond, 0.5 * kSecond);
    state_.apply(make_member(7, MemberStatus::joining), 0);
    (void)run(100 * kSecond);
    see_all();
    (void)run(kSecond);
    EXPECT_EQ(resolver_.stable_after(), 30 * kSecond);  // the maximum
}

TEST_F(ByDerivedWindow, MembersThatFailTogetherAreWaitedForOnce) {
    lose({4});
    EXPECT_TRUE(run(1500 * kMillisecond).down.empty());
    lose({4, 5});
    EXPECT_TRUE(run(1500 * kMillisecond).down.empty());
    EXPECT_EQ(run(kSecond).down, (Uids{4, 5}));
}

TEST_F(ByDerivedWindow, TheLosingSideWaitsForTheOthersAMinute) {
    lose({3, 4, 5});
    EXPECT_TRUE(run(50 * kSecond).down.empty());
    lose({});
    EXPECT_TRUE(run(kSecond).down.empty());
    lose({3, 4, 5});
    EXPECT_TRUE(run(50 * kSecond).down.empty());
    lose({3, 4});
    EXPECT_TRUE(run(kSecond).down.empty());
    lose({3, 4, 5});  // the wait starts again, because the network may be recovering
    EXPECT_TRUE(run(62 * kSecond).down.empty());
    EXPECT_EQ(run(10 * kSecond).down, (Uids{1, 2}));
}

TEST_F(ByDerivedWindow, TheLosingSideSaysOnceWhyItWaits) {
    for (int split = 0; split < 2; ++split) {
        lose({3, 4, 5});
        int said = 0;
        for (int second = 0; second < 50; ++second) {
            now_.mono += kSecond;
            said += resolver_.step(now_, view()).why.starts_with("this side is not a quorum") ? 1 : 0;
        }
        EXPECT_EQ(said, 1);
        lose({});
        EXPECT_TRUE(run(kSecond).down.empty());
    }
}

TEST_F(ByDerivedWindow, TheFirstToComeBackDoNotRemoveTheRestAtOnce) {
    lose({3, 4, 5});
    EXPECT_TRUE(run(40 * kSecond).down.empty());
    lose({4, 5});
    EXPECT_TRUE(run(29 * kSecond).down.empty());
    lose({});
    EXPECT_TRUE(run(kSecond).down.empty());
    lose({4, 5});
    EXPECT_EQ(run(4 * kSecond).down, (Uids{4, 5}));  // all were back, so the earlier split has ended
}

class WithoutGrace : public Resolving {
  protected:
    static DowningSettings strict() {
        DowningSettings settings;
        settings.grace_period = 0;
        return settings;
    }
    WithoutGrace() : Resolving(strict()) {}
};

TEST_F(WithoutGrace, TheLosingSideEndsAtOnce) {
    lose({3, 4, 5});
    EXPECT_EQ(run(6 * kSecond).down, (Uids{1, 2}));
}

}  // namespace resolver_test
}  // namespace motet
