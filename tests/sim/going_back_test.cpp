// A store that goes back under running nodes, as after a failover to an asynchronous standby.
#include "core/durable/report/store_report.h"
#include "core/features/contract/contracts.h"
#include "tests/sim/durable_rows.h"
#include "tests/sim/seeds.h"

namespace motet::durable_test {

namespace {

// "pay KEY" notes a debit and posts the credit. A credit takes some time, in which the store can go back.
std::optional<Code> pay_or_say(Turn &turn) {
    if (turn.text.starts_with("pay ")) {
        turn.append("-");
        turn.post({turn.text.substr(4), "+"});
    } else if (turn.text == "+") {
        turn.append("+");
        turn.take(20 * kMillisecond);
    } else if (turn.text.starts_with("say ")) {
        append_line(turn, turn.text.substr(4));
    }
    return Code::OK;
}

class GoingBack : public testing::Test {
  protected:
    static constexpr int kAccounts = 6;

    void begin(uint64_t seed) {
        notes.emplace(seed, 3, pay_or_say, Properties{{"durable.row-lists", "lines"}, {"durable.followed", "lines"}});
        notes->run_for(10 * kSecond);
        EXPECT_EQ(created_money(), 0);
    }

    void pay_at_random(int count) {
        for (const auto any = [this] { return std::to_string(notes->random.below(kAccounts)); }; count > 0; --count) {
            (void)notes->ask({any(), "pay " + any()}, nullptr, notes->any());
            notes->run_for(notes->some(20 * kMillisecond));
        }
    }

    int64_t created_money() {
        notes->run_for(20 * kSecond);
        std::string all;
        for (int key = 0; key < kAccounts; ++key) {
            all += notes->get(std::to_string(key));
        }
        EXPECT_EQ(all.find_first_not_of("+-"), all.npos) << all;
        return std::ranges::count(all, '+') - std::ranges::count(all, '-');
    }

    // Returns what the consoles say about a store that has gone back.
    std::string alarms() {
        std::string all;
        for (const auto &[number, node] : notes->nodes) {
            const std::string text = durable::Durables::of(node->system()).report().lost_claim;
            all += text.starts_with("the store has gone back") ? text + "\n" : "";
        }
        return all;
    }

    void say(std::initializer_list<const char *> words) {
        for (const std::string word : words) {
            EXPECT_EQ(notes->add("a", "say " + word), "");
        }
    }

    std::string later(Follow &follow) {
        notes->run_for(20 * kSecond);
        return follow.take();
    }
    std::string after(const std::string &cursor) {
        Follow resumed(notes->system(), "a", {.what = "lines", .cursor = cursor});
        return later(resumed);
    }

    std::optional<Notes> notes;
};

// The host of the receiver has lost no commit of its own, so only the missing post can tell it.
TEST_F(GoingBack, CreditIsDroppedWithItsDebit) {
    begin(1);
    std::set<std::string> credited;
    notes->script = [&credited](Turn &turn) {
        credited.insert(turn.text == "+" ? turn.actor.id.key : "");
        return pay_or_say(turn);
    };
    std::string all;
    for (int receiver = 1; receiver < kAccounts; ++receiver) {
        const auto backup = notes->store().snapshot();
        (void)notes->ask({"0", "pay " + std::to_string(receiver)});
        while (!credited.contains(std::to_string(receiver))) {
            notes->run_for(kMillisecond);
        }
        notes->store().restore(backup);
        EXPECT_EQ(created_money(), 0) << receiver;
        all += alarms();
    }
    EXPECT_NE(all.find("lost the stored call test.DurableNote for notes/"), all.npos) << all;
    EXPECT_NE(all.find("lost the last commit of this node, made between "), all.npos) << all;
}

TEST_F(GoingBack, LostSchemasAreRecordedAgain) {
    begin(1);
    const auto backup = notes->store().snapshot();
    const auto count = [this] { return notes->store().run_sql("SELECT count(*) FROM schemas WHERE class = 'tills'"); };
    for (const auto &[number, node] : notes->nodes) {
        ASSERT_TRUE(Contracts::of(node->system()).declare(contract::Hosting{true}.schema("tills", false)).ok());
    }
    say({"first"});
    ASSERT_EQ(count(), 1);
    notes->run_for(20 * kSecond);
    notes->store().restore(backup);
    notes->run_for(20 * kSecond);
    say({"second"});
    EXPECT_EQ(count(), 1);
}

TEST_F(GoingBack, MoneyIsConservedWheneverItHappens) {
    for (const uint64_t seed : sim_seeds(3)) {
        SCOPED_TRACE("seed " + std::to_string(seed));
        begin(seed);
        for (int round = 0; round < 8; ++round) {
            pay_at_random(5);
            const auto backup = notes->store().snapshot();
            pay_at_random(1 + round % 4);
            notes->store().restore(backup);
            pay_at_random(5);
            ASSERT_EQ(created_money(), 0) << round;
        }
    }
}

// All recovers from a false alarm, so nothing else would show one.
TEST_F(GoingBack, NothingButALossRaisesTheAlarmOrRefusesACursor) {
    for (const uint64_t seed : sim_seeds(2)) {
        SCOPED_TRACE("seed " + std::to_string(seed));
        begin(seed);
        say({"a"});
        Follow first(notes->system(), "a", {"lines"});
        EXPECT_EQ(later(first), "1=a ");
        notes->store().set_faults(0.2);
        for (int round = 0; round < 6; ++round) {
            pay_at_random(30);
            EXPECT_EQ(alarms(), "");
            notes->restart(static_cast<uint8_t>(2 + round % 2));
            notes->run_for(notes->some(15 * kSecond));
        }
        notes->store().set_faults(0);
        notes->calm_down();
        EXPECT_EQ(created_money(), 0);
        EXPECT_EQ(alarms(), "");

        notes->restart_all(48 * 3600 * kSecond);  // so that the store forgets the writers
        notes->run_for(20 * kSecond);
        say({"b"});
        EXPECT_EQ(after(first.cursor), "2=b ");
    }
}

TEST_F(GoingBack, FollowerOfLostRowsGetsAnErrorWhetherItIsOpenOrResumes) {
    begin(1);
    say({"kept"});
    Follow open(notes->system(), "a", {"lines"}), elsewhere(notes->system(2), "a", {"lines"});
    EXPECT_EQ(later(open), "1=kept ");
    const std::string of_kept = open.cursor;
    const auto backup = notes->store().snapshot();
    say({"same", "lost"});
    EXPECT_EQ(later(open), "2=same 3=lost ");

    notes->store().restore(backup);
    (void)notes->add("a", "say refused");
    say({"same", "lost", "more"});  // not even equal rows hide the loss
    EXPECT_EQ(later(open), "NOT_FOUND ");
    EXPECT_EQ(elsewhere.take(), "1=kept 2=same 3=lost NOT_FOUND ");
    EXPECT_EQ(after(open.cursor), "NOT_FOUND ");
    EXPECT_EQ(after(of_kept), "2=same 3=lost 4=more ");
}

}  // namespace

}  // namespace motet::durable_test
