// A restart ends the old instance with all that it owns, then pauses, and then starts the new one.
#include "core/local/actor/actor_timers.h"
#include "core/local/actor/ask/ask.h"
#include "core/local/actor/lifecycle/catch_up.h"
#include "core/local/actor/lifecycle/handover.h"
#include "core/local/actor/stash.h"
#include "simulated.h"

namespace motet {
namespace restart_test {

constexpr Nanos kPause = 60 * kSecond;

class RestartTest : public SimulatedActorTest {
  protected:
    // An actor that notes its messages, and the end of its instance. It fails at "fail", and stashes from "stash" until
    // "unstash" or its restart. Like most programs, it passes on the error of a full stash.
    class Subject final : public Behavior {
      public:
        Subject(RestartTest &test, std::string name) : test_(test), name_(std::move(name)) {}
        ~Subject() override { test_.journal.push_back(name_ + ": freed"); }

        Code receive(Context &context, const Envelope &message) override {
            std::string line =
                message.type() == test_.word ? text(message.payload()) : context.system().types().name(message.type());
            if (message.type() == types::terminated) {
                line += " " + Cell::from(hold(message.sender()).get())->name();
            }
            const bool is_order = line == "fail" || line == "full" || line == "stash" || line == "unstash";
            if (stashes_ && !is_order && message.type() > types::post_restart) {
                return context.stash();
            }
            test_.journal.push_back(name_ + ": " + line);
            stashes_ = line == "stash" || (stashes_ && line != "unstash");
            if (line == "unstash") {
                (void)context.unstash_all();
            } else if (line == "pill later") {
                (void)context.self().timers().start(1, {.delay = kSecond}, types::poison_pill, {}, {});
            } else if (line == "word later") {
                (void)context.self().timers().start(1, {.delay = kSecond}, test_.word, bytes("due"), {});
            } else if (line == "patience") {
                (void)context.self().timers().set_receive_timeout(kSecond);
            }
            return line == "fail" ? Code::FAILED : line == "full" ? Code::MAILBOX_FULL : Code::OK;
        }

      private:
        RestartTest &test_;
        const std::string name_;
        bool stashes_ = false;
    };

    void TearDown() override { EXPECT_TRUE(system->close(kSecond).ok()); }  // before the journal ends

    Ptr<Cell> start(const std::string &name, const Supervision &supervision = {}, Cell *parent = nullptr) {
        auto description = make_counted<Props>();
        description->make_behavior = [this, name](Context &) -> Result<std::unique_ptr<Behavior>> {
            return std::unique_ptr<Behavior>(new Subject(*this, name));
        };
        description->supervision = supervision;
        description->stash_capacity = 2;
        Ptr<Cell> actor = spawn(description, name, parent);
        pass();
        lines();
        return actor;
    }

    Lines after(const Ptr<Cell> &actor, std::initializer_list<std::string_view> words) {
        for (const std::string_view each : words) {
            tell(actor, each);
        }
        pass();
        return lines();
    }

    void stop(const Ptr<Cell> &actor) {
        actor->deliver_system(SystemMessage::certain({SystemKind::stop, {}}));
        pass();
        lines();
    }

    Lines passed(Nanos time) {
        pass(time);
        return lines();
    }

    const Supervision pausing{.backoff = {.least = kPause}};
};

TEST_F(RestartTest, OldInstanceAndItsChildrenEndBeforeThePause) {
    const Ptr<Cell> actor = start("a", pausing);
    start("child", {}, actor.get());
    EXPECT_EQ(after(actor, {"word later", "fail", "waits"}),
              (Lines{"a: word later", "a: fail", "a: motet.PreRestart", "child: motet.PostStop", "child: freed",
                     "a: freed"}));
    EXPECT_EQ(passed(kPause - 1), Lines{});
    EXPECT_EQ(passed(1), (Lines{"a: motet.PostRestart", "a: waits"}));
}

TEST_F(RestartTest, AskThatTheOldInstanceOwesFailsBeforeThePause) {
    const Ptr<Cell> actor = start("a", pausing);
    Code code = Code::OK;
    const auto done = [&](const Status &status, Envelope *) { code = status.code(); };
    ASSERT_TRUE(Ask::send(*system, *actor, word, bytes("silent"), 2 * kPause, {}, done).ok());
    after(actor, {"fail"});
    EXPECT_EQ(code, Code::FAILED);
}

TEST_F(RestartTest, StopInThePauseEndsItsTimerAndRunsNoHook) {
    const Ptr<Cell> actor = start("a", pausing);
    after(actor, {"fail"});
    const size_t timers = system->timers().size();
    actor->deliver_system(SystemMessage::certain({SystemKind::stop, {}}));
    EXPECT_EQ(passed(0), Lines{});
    EXPECT_TRUE(actor->stopped());
    EXPECT_EQ(system->timers().size(), timers - 1);
}

TEST_F(RestartTest, PoisonPillWaitsBehindTheMessagesOfThePause) {
    const Ptr<Cell> actor = start("a", pausing);
    after(actor, {"fail", "waits"});
    (void)actor->tell(types::poison_pill, {}, nullptr, {});
    EXPECT_EQ(passed(kPause), (Lines{"a: motet.PostRestart", "a: waits", "a: motet.PostStop", "a: freed"}));
}

TEST_F(RestartTest, CatchUpWaitsForNoPause) {
    for (const bool pauses_first : {false, true}) {
        for (const CatchUp::Blocked blocked : {CatchUp::Blocked::skipped, CatchUp::Blocked::awaited}) {
            const Ptr<Cell> actor = start("a", pausing);
            tell(actor, "fail");
            tell(actor, "waits");
            if (pauses_first) {
                pass();
            }
            bool is_done = false;
            CatchUp::begin(*system, actor, blocked, [&] { is_done = true; });
            pass();
            ASSERT_TRUE(is_done) << pauses_first;
            stop(actor);
        }
    }
}

TEST_F(RestartTest, HandoverWaitsForNoPause) {
    const Ptr<Cell> parent = start("parent");
    for (const bool pauses_first : {false, true}) {
        for (const StopAfter what : {StopAfter::open_calls, StopAfter::messages, StopAfter::all_calls}) {
            const Ptr<Cell> actor = start("a", pausing, parent.get());
            tell(actor, "fail");
            if (pauses_first) {
                pass();
            }
            Envelope *forwarded = Envelope::make(word, bytes("for the next one"), nullptr, {});
            forwarded->pass(parent->hop());
            (void)actor->deliver(forwarded);
            hand_over(*actor, what);
            pass();
            EXPECT_TRUE(actor->stopped()) << pauses_first;
            EXPECT_EQ(after(parent, {"unstash"}).back(), "parent: for the next one");
        }
    }
}

// A durable actor whose claim was lost in the pause must load its state first.
TEST_F(RestartTest, NextInstanceWaitsForTheInputGateAfterAPause) {
    struct Gate final : InputGate {
        bool allows_handlers() const override { return true; }
        Passage passage() override { return is_open ? Passage::messages : Passage::nothing; }
        bool is_open = true;
    };
    const auto gate = std::make_shared<Gate>();
    int instances = 0;
    auto description = make_counted<Props>();
    description->make_behavior = [&](Context &) -> Result<std::unique_ptr<Behavior>> {
        ++instances;
        return std::unique_ptr<Behavior>(new Subject(*this, "a"));
    };
    description->supervision = pausing;
    description->input_gate = gate;
    const Ptr<Cell> actor = spawn(description, "a");
    after(actor, {"fail"});
    gate->is_open = false;
    pass(2 * kPause);
    EXPECT_EQ(instances, 1);
    gate->is_open = true;
    actor->wake();
    EXPECT_EQ(passed(0), Lines{"a: motet.PostRestart"});
    EXPECT_EQ(instances, 2);
}

TEST_F(RestartTest, EndsTheWatchesOfDescendantsAndKeepsOthers) {
    const Ptr<Cell> actor = start("a"), other = start("other");
    const Ptr<Cell> child = start("child", {}, actor.get());
    for (const Ptr<Cell> &each : {other, child, start("grandchild", {}, child.get())}) {
        actor->watch(*each);
    }
    EXPECT_EQ(after(actor, {"fail"}).back(), "a: motet.PostRestart");
    other->deliver_system(SystemMessage::certain({SystemKind::stop, {}}));
    EXPECT_EQ(passed(0).back(), "a: motet.Terminated other");
}

TEST_F(RestartTest, DropsTheStashedTerminatedOfAChildButNotOfAnotherActor) {
    const Ptr<Cell> actor = start("a"), other = start("other"), child = start("child", {}, actor.get());
    after(actor, {"stash"});
    for (const Ptr<Cell> &each : {child, other}) {
        actor->watch(*each);
        stop(each);
    }
    EXPECT_EQ(after(actor, {"fail"}), (Lines{"a: fail", "a: motet.PreRestart", "a: freed", "a: motet.PostRestart",
                                             "a: motet.Terminated other"}));
}

class SiblingsTest : public RestartTest {
  protected:
    // All siblings fail before their parent decides about the first of them.
    std::vector<Ptr<Cell>> fail_at_once(const std::vector<Code> &codes, const Supervision &supervision) {
        parent = start("parent");
        std::vector<Ptr<Cell>> all;
        all.reserve(codes.size());
        for (size_t i = 0; i < codes.size(); ++i) {
            all.push_back(start(std::to_string(i), supervision, parent.get()));
        }
        for (size_t i = 0; i < codes.size(); ++i) {
            all[i]->deliver_system(SystemMessage::certain({SystemKind::fail, {}, codes[i]}));
        }
        pass(kPause);
        return all;
    }

    Ptr<Cell> parent;
};

TEST_F(SiblingsTest, FailuresThatOneRestartCoversCountOnce) {
    for (const Nanos pause : {Nanos{0}, kSecond}) {
        const std::vector<Ptr<Cell>> all =
            fail_at_once(std::vector(5, Code::FAILED), {.all_for_one = true, .max_retries = 2, .backoff = {pause}});
        const auto restarts = [this] { return std::ranges::count(lines(), "4: motet.PostRestart"); };
        EXPECT_EQ(restarts(), 1);
        tell(all[0], "fail");
        pass(kPause);
        EXPECT_EQ(restarts(), 1);
        after(all[1], {"fail"});
        EXPECT_TRUE(parent->children().empty());
        stop(parent);
    }
}

TEST_F(SiblingsTest, CoveredFailureStillStops) {
    fail_at_once({Code::FAILED, Code::FAILED, Code::INVALID, Code::FAILED},
                 {.by_code = {{Code::INVALID, Directive::stop}}, .all_for_one = true});
    EXPECT_TRUE(parent->children().empty());
}

TEST_F(SiblingsTest, CoveredFailureStillEscalates) {
    fail_at_once({Code::FAILED, Code::FAILED, Code::INVALID, Code::FAILED},
                 {.by_code = {{Code::INVALID, Directive::escalate}}, .all_for_one = true});
    EXPECT_EQ(lines().back(), "parent: motet.PostRestart");
}

using OrdinaryMessagesTest = RestartTest;

TEST_F(OrdinaryMessagesTest, FullStashTakesTerminatedWhichArrivesOnceInItsPlace) {
    const Ptr<Cell> actor = start("a"), other = start("other");
    actor->watch(*other);
    after(actor, {"stash", "1", "2"});
    stop(other);
    actor->watch(*other);  // the first watch has not ended yet
    EXPECT_EQ(after(actor, {"unstash", "3"}),
              (Lines{"a: unstash", "a: 1", "a: 2", "a: motet.Terminated other", "a: 3"}));
}

TEST_F(OrdinaryMessagesTest, UnwatchDropsAStashedTerminated) {
    const Ptr<Cell> actor = start("a"), other = start("other");
    actor->watch(*other);
    after(actor, {"stash"});
    stop(other);
    actor->unwatch(*other);
    EXPECT_EQ(after(actor, {"unstash"}), Lines{"a: unstash"});
}

TEST_F(OrdinaryMessagesTest, MessagesOfTimersAndReceiveTimeoutCanBeStashed) {
    const Ptr<Cell> actor = start("a");
    after(actor, {"word later", "patience", "stash"});
    EXPECT_EQ(passed(kSecond), Lines{});
    EXPECT_EQ(after(actor, {"unstash"}), (Lines{"a: unstash", "a: due", "a: motet.ReceiveTimeout"}));
}

TEST_F(OrdinaryMessagesTest, HooksCannotBeStashed) {
    Code code = Code::OK;
    const Ptr<Cell> actor = spawn(props([&](Context &context, const Envelope &) {
                                      code = context.stash();
                                      return Code::OK;
                                  }),
                                  "a");
    pass();
    EXPECT_EQ(code, Code::INVALID_STATE);
    stop(actor);
}

TEST_F(OrdinaryMessagesTest, PoisonPillOfATimerStopsTheActor) {
    after(start("a"), {"pill later"});
    EXPECT_EQ(passed(kSecond), (Lines{"a: motet.PostStop", "a: freed"}));
}

TEST_F(OrdinaryMessagesTest, FullStashCostsOnlyTheMessage) {
    const Ptr<Cell> actor = start("a");
    EXPECT_EQ(after(actor, {"stash", "1", "2", "3"}), Lines{"a: stash"});
    Code code = Code::OK;
    const auto done = [&](const Status &status, Envelope *) { code = status.code(); };
    ASSERT_TRUE(Ask::send(*system, *actor, word, bytes("4"), kSecond, {}, done).ok());
    EXPECT_EQ(after(actor, {"unstash"}), (Lines{"a: unstash", "a: 1", "a: 2"}));
    EXPECT_EQ(code, Code::FAILED);  // not retriable, because the handler has run
    EXPECT_EQ(system->dead_letters().counts(), (std::map<Code, uint64_t>{{Code::MAILBOX_FULL, 2}}));
}

TEST_F(OrdinaryMessagesTest, OtherFailureWithMailboxFullRestarts) {
    EXPECT_EQ(
        after(start("a"), {"stash", "1", "2", "3", "full"}),
        (Lines{"a: stash", "a: full", "a: motet.PreRestart", "a: freed", "a: motet.PostRestart", "a: 1", "a: 2"}));
}

}  // namespace restart_test
}  // namespace motet
