#include "core/sharding/partition/proxy_machine.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <set>

#include "core/base/random.h"

namespace motet {
namespace {

// A machine on node 1, and the facts that it gets next.
class ProxyMachineTest : public testing::Test {
  protected:
    using Machine = ProxyMachine;
    using Backlog = Machine::Backlog;
    using Effect = Machine::Effect;
    using Effects = std::vector<Effect>;
    using Route = Machine::Route;
    using State = Machine::State;

    static UniqueAddress node(uint16_t number) { return {Address::tcp("Test", "10.0.0.1", number), number}; }

    // keeps: some members do not know this owner yet.
    void assign(uint16_t owner, bool keeps = false) {
        facts_.assignment = {.owner = node(owner), .reachable = true, .keeps = keeps || owner == 1};
        facts_.assignment.successor = owner == 1 ? std::nullopt : std::optional(node(owner));
    }

    const Machine::Facts &facts() {
        ++facts_.secret;
        return facts_;
    }

    // Returns the effects without reroute.
    static Effects of(Machine::Effects effects) {
        std::erase(effects.list, Effect::reroute);
        return effects.list;
    }

    Effects after(Nanos time = 0) {
        facts_.now += time;
        return of(machine_->on_change(facts()));
    }

    void start() {
        assign(1);
        ASSERT_EQ(after(), Effects{Effect::acquire});
        (void)machine_->on_started(facts());
    }

    void begin_to_stop() {
        start();
        assign(2);
        ASSERT_EQ(after(), Effects{});
        ASSERT_EQ(after(Machine::kInFlight - 1), Effects{});
        ASSERT_EQ(after(1), Effects{Effect::stop});
    }

    uint64_t secret_of(uint16_t transfer_to) const { return machine_->transfers().at(node(transfer_to)); }

    Machine::Holds holds() const { return machine_->holds(facts_.backlog); }

    std::optional<Machine> machine_{std::in_place, node(1), false};
    Machine::Facts facts_;
};

TEST_F(ProxyMachineTest, PartitionThatIsHeldUpServesAgainUntilItsBusyEntityHasEnded) {
    begin_to_stop();
    facts_.is_held_up = true;
    ASSERT_EQ(after(kSecond), Effects{Effect::resume});
    (void)machine_->on_started(facts());
    EXPECT_EQ(machine_->route(), Route::local);
    EXPECT_TRUE(machine_->confirms({node(1).uid, 7}, facts_.assignment));

    facts_.is_held_up = false;
    EXPECT_EQ(after(kSecond), Effects{});
    EXPECT_FALSE(machine_->confirms({node(1).uid, 7}, facts_.assignment));
    EXPECT_EQ(after(Machine::kInFlight), Effects{Effect::stop});
}

TEST_F(ProxyMachineTest, PartitionThatIsAlwaysHeldUpIsInterruptedWithinTwoGracePeriods) {
    begin_to_stop();
    facts_.is_held_up = true;
    ASSERT_EQ(after(kSecond), Effects{Effect::resume});
    (void)machine_->on_started(facts());
    Effects all;
    while (facts_.now < 2 * facts_.grace_period) {
        std::ranges::copy(after(100 * kMillisecond), std::back_inserter(all));
    }
    EXPECT_EQ(all, (Effects{Effect::stop, Effect::report_slow, Effect::interrupt}));
}

TEST_F(ProxyMachineTest, PreviousOwnerServesAllNodesWhileTheMoveIsBlocked) {
    start();
    facts_.has_senders = true;
    assign(2);
    EXPECT_EQ(after(), (Effects{Effect::recall, Effect::find_senders}));
    facts_.has_senders = false;
    facts_.assignment.is_blocked = true;
    EXPECT_EQ(after(100 * kSecond), Effects{});
    EXPECT_EQ(machine_->route(), Route::local);
    EXPECT_TRUE(machine_->confirms({node(1).uid, 7}, facts_.assignment));

    facts_.assignment.is_blocked = false;
    facts_.has_senders = true;
    EXPECT_EQ(after(), (Effects{Effect::recall, Effect::find_senders}));
    EXPECT_FALSE(machine_->confirms({node(1).uid, 7}, facts_.assignment));
}

TEST_F(ProxyMachineTest, NodeWithoutTimeEndsABlockedMoveAndTellsItsSenders) {
    start();
    assign(2);
    facts_.assignment.is_blocked = facts_.has_senders = true;
    EXPECT_EQ(after(), Effects{});
    facts_.hurries = true;
    EXPECT_EQ(after(), (Effects{Effect::recall, Effect::stop, Effect::abort}));
}

TEST_F(ProxyMachineTest, SenderUsesThePreviousOwnerOfABlockedMoveWhileItIsReachable) {
    assign(2);
    (void)after();
    assign(3);
    facts_.backlog = Backlog::own;
    facts_.reached_keeper = 2;
    EXPECT_EQ(after(), Effects{Effect::ask_owner});
    facts_.assignment.is_blocked = true;
    facts_.assignment.reachable = false;
    EXPECT_EQ(after(), Effects{Effect::ask_keeper});
    EXPECT_EQ(of(machine_->on_answer(machine_->question_for(machine_->keeper()), facts())), Effects{Effect::release});
    EXPECT_TRUE(machine_->sends_to(2));
    facts_.reached_keeper = 0;
    EXPECT_EQ(after(), Effects{});
    EXPECT_EQ(machine_->route(), Route::wait);
}

TEST_F(ProxyMachineTest, ActorOfAnEarlierTermIsAbortedEvenIfItsNodeIsTheOwnerAgain) {
    start();
    facts_.is_void = true;
    EXPECT_EQ(after(), Effects{Effect::abort});
    facts_.has_stragglers = true;
    EXPECT_EQ(after(kSecond), Effects{});
    EXPECT_EQ(machine_->route(), Route::wait);
}

TEST_F(ProxyMachineTest, OwnerTriesToAcquireAfterItsWaitUntilItSucceeds) {
    assign(1);
    facts_.assignment.wait = 3 * kSecond;
    facts_.backlog = Backlog::own;
    const Machine::Effects waiting = machine_->on_change(facts());
    EXPECT_EQ(of(waiting), Effects{});
    EXPECT_EQ(waiting.check_in, 3 * kSecond);
    facts_.assignment.wait = 0;
    EXPECT_EQ(after(), Effects{Effect::acquire});
    EXPECT_EQ(after(), Effects{Effect::acquire});
    EXPECT_EQ(machine_->route(), Route::wait);
    EXPECT_FALSE(machine_->confirms({1, 7}, facts_.assignment));
    EXPECT_EQ(of(machine_->on_started(facts())), Effects{Effect::release});
    EXPECT_EQ(machine_->route(), Route::local);
    EXPECT_TRUE(machine_->confirms({1, 7}, facts_.assignment));
    EXPECT_FALSE(machine_->confirms({9, 7}, facts_.assignment))
        << "the question is for another instance at this address";
}

TEST_F(ProxyMachineTest, ActorRunsUntilTheLastMessagesHaveArrived) {
    start();
    facts_.has_senders = true;
    assign(2, true);
    EXPECT_EQ(after(60 * kSecond), Effects{});
    EXPECT_EQ(machine_->state(), State::outgoing);
    EXPECT_FALSE(machine_->confirms({1, 7}, facts_.assignment));
    assign(2);
    EXPECT_EQ(after(), (Effects{Effect::recall, Effect::find_senders}));
    EXPECT_EQ(after(Machine::kAskAgain - 1), Effects{});
    EXPECT_EQ(after(1), Effects{Effect::recall});
    EXPECT_EQ(after(Machine::kPatience), (Effects{Effect::recall, Effect::find_senders, Effect::report_slow}));
    EXPECT_EQ(after(60 * kSecond), (Effects{Effect::recall, Effect::find_senders}));
    EXPECT_EQ(machine_->state(), State::draining);
    EXPECT_EQ(machine_->route(), Route::local);
    facts_.has_senders = false;
    EXPECT_EQ(after(), Effects{Effect::stop});
    EXPECT_EQ(machine_->route(), Route::wait);
    EXPECT_TRUE(holds().actor);
}

TEST_F(ProxyMachineTest, NodeWithoutTimeWaitsForNoSender) {
    start();
    facts_.has_senders = facts_.hurries = true;
    assign(2);
    EXPECT_EQ(after(), (Effects{Effect::stop, Effect::abort}));
}

TEST_F(ProxyMachineTest, NodeSendsToAnOwnerFromItsAnswerToTheNextOwner) {
    assign(2);
    (void)after();
    EXPECT_FALSE(machine_->sends_to(2));
    (void)machine_->on_answer(machine_->question(), facts());
    EXPECT_TRUE(machine_->sends_to(2));
    EXPECT_FALSE(machine_->sends_to(3));
    assign(3);
    (void)after();
    EXPECT_FALSE(machine_->sends_to(2));
}

TEST_F(ProxyMachineTest, ActorStaysIfItReturnsBeforeItsStop) {
    start();
    assign(2);
    EXPECT_EQ(after(), Effects{});
    assign(1);
    EXPECT_EQ(after(kSecond), Effects{});
    EXPECT_EQ(machine_->state(), State::running);
}

TEST_F(ProxyMachineTest, NextActorWaitsForTheOneThatStopsHere) {
    begin_to_stop();
    assign(1);
    EXPECT_EQ(after(), Effects{});
    EXPECT_EQ(machine_->route(), Route::wait);
    EXPECT_EQ(of(machine_->on_stopped(facts())), Effects{});
    EXPECT_EQ(after(), Effects{Effect::acquire});
}

TEST_F(ProxyMachineTest, PartitionIsHeldUntilItsBacklogHasArrived) {
    begin_to_stop();
    facts_.backlog = Backlog::own;
    EXPECT_EQ(of(machine_->on_stopped(facts())), Effects{Effect::transfer});
    facts_.backlog = Backlog::empty;
    EXPECT_EQ(holds(), (Machine::Holds{.older_messages = true}));
    EXPECT_EQ(after(), Effects{Effect::ask_arrival});
    machine_->on_arrival(secret_of(2) + 1);
    EXPECT_EQ(after(), Effects{Effect::ask_arrival});
    machine_->on_arrival(secret_of(2));
    EXPECT_EQ(holds(), Machine::Holds{});
}

TEST_F(ProxyMachineTest, InheritedMessagesFollowTheOwner) {
    assign(2);
    facts_.backlog = Backlog::inherited;
    EXPECT_TRUE(holds().older_messages);
    EXPECT_EQ(after(), (Effects{Effect::pass_on, Effect::ask_owner, Effect::ask_arrival}));
    facts_.backlog = Backlog::empty;
    assign(3);
    EXPECT_EQ(after(), Effects{Effect::ask_arrival});
    EXPECT_TRUE(holds().older_messages) << "they can still be on their way to node 2";
    assign(1);
    EXPECT_EQ(after(), Effects{Effect::ask_arrival});
    machine_->on_arrival(secret_of(2));
    EXPECT_EQ(holds(), Machine::Holds{});
    EXPECT_EQ(after(), Effects{Effect::acquire});
}

TEST_F(ProxyMachineTest, SlowActorIsReportedOnceAndAbortedOnce) {
    begin_to_stop();
    EXPECT_EQ(after(Machine::kPatience - 1), Effects{});
    EXPECT_EQ(after(1), Effects{Effect::report_slow});
    facts_.hurries = true;
    EXPECT_EQ(after(), Effects{Effect::abort});
    EXPECT_EQ(after(Machine::kPatience), Effects{});
    EXPECT_TRUE(holds().actor);
}

TEST_F(ProxyMachineTest, StragglersDelayNoOtherKeyAndCanStay) {
    begin_to_stop();
    facts_.has_stragglers = true;
    facts_.backlog = Backlog::own;
    EXPECT_EQ(after(), Effects{Effect::ask_owner});
    EXPECT_EQ(of(machine_->on_answer(machine_->question(), facts())), Effects{Effect::release});
    EXPECT_EQ(machine_->route(), Route::owner);
    EXPECT_TRUE(holds().actor);
    assign(1);
    EXPECT_EQ(after(), Effects{Effect::reacquire});
    EXPECT_EQ(machine_->route(), Route::wait);
    facts_.has_stragglers = false;
    EXPECT_EQ(of(machine_->on_started(facts())), Effects{Effect::release});
    EXPECT_EQ(machine_->state(), State::running);
}

TEST_F(ProxyMachineTest, OnlyThePresentOwnerCanConfirm) {
    assign(2);
    EXPECT_EQ(after(), Effects{});
    facts_.backlog = Backlog::own;
    EXPECT_EQ(after(), Effects{Effect::ask_owner});
    const HandoverMark earlier = machine_->question();
    assign(3);
    EXPECT_EQ(after(), Effects{Effect::ask_owner});
    EXPECT_EQ(of(machine_->on_answer(earlier, facts())), Effects{});
    EXPECT_EQ(of(machine_->on_answer({3, earlier.number}, facts())), Effects{});
    EXPECT_EQ(machine_->on_answer(machine_->question(), facts()).list, (Effects{Effect::reroute, Effect::release}));
    facts_.assignment = {.owner = node(3)};
    EXPECT_EQ(after(), Effects{});
    assign(3);
    EXPECT_EQ(after(), Effects{Effect::ask_owner}) << "it was unreachable";
}

TEST_F(ProxyMachineTest, NewOwnerConfirmsOnlyInTheSameState) {
    start();
    facts_.assignment.state = 5;
    EXPECT_TRUE(machine_->confirms({1, 7, 5}, facts_.assignment));
    EXPECT_FALSE(machine_->confirms({1, 7, 6}, facts_.assignment));
    assign(2);
    facts_.assignment.state = 6;
    (void)after();
    EXPECT_EQ(machine_->question().state, 6u);
    (void)after(Machine::kSpread);
    EXPECT_EQ(machine_->question().state, 0u);
}

TEST_F(ProxyMachineTest, LeavingNodeWaitsOnlyIfItHasASuccessor) {
    facts_.backlog = Backlog::inherited;
    facts_.assignment = {.leaves = true};
    EXPECT_EQ(after(), Effects{});
    EXPECT_EQ(holds(), Machine::Holds{});
    facts_.assignment.successor = node(2);
    EXPECT_EQ(after(), (Effects{Effect::transfer, Effect::ask_arrival}));
    EXPECT_EQ(machine_->route(), Route::successor);
    facts_.backlog = Backlog::empty;
    facts_.assignment.successor = node(3);
    EXPECT_EQ(machine_->on_change(facts()).list, (Effects{Effect::reroute, Effect::ask_arrival}));
    facts_.hurries = true;
    EXPECT_EQ(after(), Effects{});
    EXPECT_EQ(holds(), Machine::Holds{});
}

TEST_F(ProxyMachineTest, LeavingNodeStaysUntilTheNextActorRuns) {
    begin_to_stop();
    facts_.assignment.leaves = facts_.assignment.awaits_start = true;
    EXPECT_EQ(of(machine_->on_stopped(facts())), Effects{});
    EXPECT_EQ(holds(), Machine::Holds{.leave = true});
    EXPECT_EQ(after(), Effects{Effect::ask_owner});
    facts_.backlog = Backlog::own;
    EXPECT_EQ(after(), Effects{Effect::ask_owner});
    EXPECT_EQ(of(machine_->on_answer(machine_->question(), facts())), Effects{Effect::release});
    facts_.backlog = Backlog::empty;
    EXPECT_EQ(holds(), Machine::Holds{});
}

TEST_F(ProxyMachineTest, LeavingNodeStaysOnlyWhileItHasTime) {
    assign(2);
    facts_.assignment.leaves = facts_.assignment.awaits_start = true;
    for (const bool hurries : {false, true, false}) {
        facts_.hurries = hurries;
        (void)after();
        EXPECT_EQ(holds().leave, !hurries);
    }
    EXPECT_EQ(after(Machine::kLongestStay - 1), Effects{Effect::ask_owner});
    EXPECT_EQ(after(1), Effects{});
    EXPECT_EQ(holds(), Machine::Holds{});
}

TEST_F(ProxyMachineTest, MessagesWaitForAnOwnerButNotForALayout) {
    facts_.backlog = Backlog::own;
    EXPECT_EQ(after(), Effects{Effect::report_unowned});
    facts_.assignment.fits = false;
    facts_.assignment.postponed = kSecond;
    EXPECT_EQ(after(), Effects{});
    facts_.assignment.postponed = 0;
    EXPECT_EQ(after(), Effects{Effect::release});
    EXPECT_EQ(machine_->route(), Route::incompatible);
}

TEST_F(ProxyMachineTest, OnlyAPartitionStartsAgainAfterItsOwnStop) {
    start();
    EXPECT_EQ(machine_->on_stopped(facts()).check_in, Machine::kAskAgain);
    EXPECT_EQ(after(), Effects{Effect::acquire});
    machine_.emplace(node(1), true);
    start();
    EXPECT_EQ(of(machine_->on_stopped(facts())), Effects{Effect::finish});
    EXPECT_EQ(after(), Effects{});
    EXPECT_EQ(holds(), Machine::Holds{});
    machine_.emplace(node(1), true);
    assign(2);
    facts_.assignment.over = true;
    EXPECT_EQ(after(), Effects{});
    EXPECT_EQ(machine_->route(), Route::ended);
}

// The test keeps its own record of the actor, from the effects and inputs alone.
TEST_F(ProxyMachineTest, AnyOrderOfInputsKeepsTheRules) {
    Random random = Random::keyed(1, 1);
    bool runs = false;
    bool stops = false;
    std::set<State> reached;
    for (int input = 0; input < 100'000 && !HasFailure(); ++input) {
        if (random.below(4) == 0) {
            assign(static_cast<uint16_t>(1 + random.below(3)), random.below(2) == 0);
        }
        const bool is_owner = facts_.assignment.is_owned_by(node(1));
        facts_.assignment.wait = is_owner && random.below(2) == 0 ? kSecond : 0;
        facts_.assignment.leaves = !is_owner && !facts_.assignment.keeps && random.below(4) == 0;
        facts_.now += static_cast<Nanos>(random.below(2 * Machine::kInFlight));
        facts_.backlog = static_cast<Backlog>(random.below(3));
        facts_.hurries = random.below(8) == 0;
        facts_.assignment.is_blocked = random.below(4) == 0;
        facts_.has_senders = random.below(2) == 0;
        if (!machine_->transfers().empty() && random.below(2) == 0) {
            machine_->on_arrival(machine_->transfers().begin()->second);
        }
        const bool has_stopped = runs && random.below(8) == 0;
        runs = runs && !has_stopped;
        stops = stops && runs;
        facts_.has_stragglers = stops && random.below(2) == 0;
        const Machine::Effects effects = has_stopped ? machine_->on_stopped(facts()) : machine_->on_change(facts());
        const auto has = [&](Effect effect) { return std::ranges::count(effects.list, effect) > 0; };
        EXPECT_TRUE(!has(Effect::acquire) || (is_owner && !runs && facts_.assignment.wait == 0));
        EXPECT_TRUE(!has(Effect::reacquire) || (is_owner && facts_.has_stragglers));
        EXPECT_TRUE(!has(Effect::stop) || (runs && !stops && !is_owner));
        EXPECT_TRUE(!has(Effect::stop) || !facts_.has_senders || facts_.hurries);
        EXPECT_TRUE(!has(Effect::stop) || !facts_.assignment.is_blocked || facts_.assignment.leaves || facts_.hurries);
        stops = stops || has(Effect::stop);
        EXPECT_TRUE(!has(Effect::abort) || stops);
        EXPECT_TRUE(!(has(Effect::transfer) || has(Effect::pass_on)) || machine_->holds(Backlog::empty).older_messages);
        EXPECT_TRUE(effects.check_in > 0 || is_owner == (runs && !stops) || facts_.has_stragglers) << "it is stuck";
        if ((has(Effect::acquire) || has(Effect::reacquire)) && random.below(2) == 0) {
            runs = true;
            stops = facts_.has_stragglers = false;
            (void)machine_->on_started(facts());
        }
        EXPECT_EQ(holds().actor, runs);
        EXPECT_EQ(machine_->route() == Route::local, runs && !stops);
        reached.insert(machine_->state());
    }
    EXPECT_EQ(reached.size(), 7u) << "all but finished";
}

}  // namespace
}  // namespace motet
