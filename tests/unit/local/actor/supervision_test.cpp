#include "core/local/actor/ask/ask.h"
#include "core/local/message/signals.h"
#include "simulated.h"

namespace motet {
namespace {

class SupervisionTest : public SimulatedActorTest {
  protected:
    // An actor that records its messages with its name. A word that begins with the name of a code fails with this
    // code. barren: returns which instances, counted from 1, cannot be created; the code of this failure is INVALID.
    Ptr<Props> recorder(std::function<bool(int)> barren = [](int) { return false; }) {
        auto result = make_counted<Props>();
        result->make_behavior = [this, barren, made = 0](Context &) mutable -> Result<std::unique_ptr<Behavior>> {
            if (barren(++made)) {
                journal.push_back("no instance " + std::to_string(made));
                return Status(Code::INVALID, "cannot be made");
            }
            return std::unique_ptr<Behavior>(new FunctionBehavior([this](Context &context, const Envelope &envelope) {
                const std::string line =
                    envelope.type() == word ? text(envelope.payload()) : system->types().name(envelope.type());
                journal.push_back(context.self().name() + ": " + line);
                const std::optional<Code> code = code_named(line);
                return code ? context.fail(*code, "told to fail") : Code::OK;
            }));
        };
        return result;
    }

    // Spawns three children with the same supervision.
    std::vector<Ptr<Cell>> siblings(const Supervision &supervision) {
        parent = spawn(recorder(), "parent");
        std::vector<Ptr<Cell>> all;
        for (const char *name : {"a", "b", "c"}) {
            all.push_back(sibling(name, supervision));
        }
        return all;
    }

    Ptr<Cell> sibling(const std::string &name, const Supervision &supervision) {
        Ptr<Props> description = recorder();
        description->supervision = supervision;
        Ptr<Cell> child = spawn(description, name, parent.get());
        pass();
        lines();
        return child;
    }

    static Lines sorted(Lines lines) {
        std::sort(lines.begin(), lines.end());
        return lines;
    }

    // Returns how long a failed actor waits for its new instance.
    Nanos pause_after_failure(const Ptr<Cell> &actor) {
        const Nanos start = system->clock().now().mono;
        lines();
        tell(actor, "FAILED");
        simulation.scheduler.run_until(start + 60 * kSecond, [&] {
            return std::find(journal.begin(), journal.end(), actor->name() + ": motet.PostRestart") != journal.end();
        });
        return system->clock().now().mono - start;
    }

    Ptr<Cell> parent;
};

TEST_F(SupervisionTest, ResumeAfterFailedRestartRestartsAgain) {
    Ptr<Props> description = recorder([](int instance) { return instance == 2; });
    description->supervision.directive = Directive::resume;
    description->supervision.by_code[Code::FAILED] = Directive::restart;
    Ptr<Cell> actor = spawn(description, "a");
    tell(actor, "FAILED");
    tell(actor, "after");
    pass();
    EXPECT_EQ(lines(), (Lines{"a: motet.PreStart", "a: FAILED", "a: motet.PreRestart", "no instance 2",
                              "a: motet.PostRestart", "a: after"}));
}

TEST_F(SupervisionTest, RestartsByResumeCountAgainstTheLimit) {
    Ptr<Props> description = recorder([](int instance) { return instance > 1; });
    description->supervision.directive = Directive::resume;
    description->supervision.by_code[Code::FAILED] = Directive::restart;
    description->supervision.max_retries = 2;
    Ptr<Cell> actor = spawn(description, "a");
    tell(actor, "FAILED");
    pass();
    EXPECT_EQ(lines(),
              (Lines{"a: motet.PreStart", "a: FAILED", "a: motet.PreRestart", "no instance 2", "no instance 3"}));
    EXPECT_TRUE(actor->stopped());
}

TEST_F(SupervisionTest, RetriesAreCountedWithinAWindow) {
    Ptr<Props> description = recorder();
    description->supervision.max_retries = 1;
    description->supervision.within = 10 * kSecond;
    Ptr<Cell> actor = spawn(description, "a");
    for (int window = 0; window < 3; ++window) {
        tell(actor, "FAILED");
        pass(11 * kSecond);
        EXPECT_FALSE(actor->stopped());
    }
    tell(actor, "FAILED");
    tell(actor, "FAILED");
    pass();
    EXPECT_TRUE(actor->stopped());
}

TEST_F(SupervisionTest, NewChildHasAllRetries) {
    Ptr<Props> description = recorder();
    description->supervision.max_retries = 1;
    for (int child = 0; child < 3; ++child) {  // the next one may reuse the memory of the previous one
        Ptr<Cell> actor = spawn(description, "a");
        tell(actor, "FAILED");
        pass();
        EXPECT_FALSE(actor->stopped());
        tell(actor, "FAILED");
        pass();
        EXPECT_TRUE(actor->stopped());
    }
}

TEST_F(SupervisionTest, ResumedParentRestartsChildAfterFailedRestart) {
    Ptr<Props> above = recorder();
    above->supervision.directive = Directive::resume;
    parent = spawn(above, "parent");
    Ptr<Props> description = recorder([](int instance) { return instance == 2; });
    description->supervision.directive = Directive::escalate;
    description->supervision.by_code[Code::FAILED] = Directive::restart;
    Ptr<Cell> actor = spawn(description, "a", parent.get());
    pass();
    lines();
    tell(actor, "FAILED");
    tell(actor, "after");
    pass();
    tell(parent, "after");
    pass();
    EXPECT_EQ(lines(), (Lines{"a: FAILED", "a: motet.PreRestart", "no instance 2", "a: motet.PostRestart", "a: after",
                              "parent: after"}));
}

TEST_F(SupervisionTest, AllForOneAppliesToAllSiblings) {
    const std::vector<Ptr<Cell>> all = siblings({.all_for_one = true, .max_retries = 1});
    tell(all[0], "FAILED");
    pass();
    EXPECT_EQ(sorted(lines()),
              (Lines{"a: FAILED", "a: motet.PostRestart", "a: motet.PreRestart", "b: motet.PostRestart",
                     "b: motet.PreRestart", "c: motet.PostRestart", "c: motet.PreRestart"}));
}

TEST_F(SupervisionTest, AllForOneResumeDoesNotAffectSiblings) {
    const std::vector<Ptr<Cell>> all = siblings({.directive = Directive::resume, .all_for_one = true});
    tell(all[0], "FAILED");
    tell(all[0], "after");
    pass();
    EXPECT_EQ(lines(), (Lines{"a: FAILED", "a: after"}));
}

TEST_F(SupervisionTest, AllForOneStopsAllWhenOneReachesItsLimit) {
    const Supervision supervision{.all_for_one = true, .max_retries = 1};
    const std::vector<Ptr<Cell>> all = siblings(supervision);
    tell(all[0], "FAILED");
    pass();
    Ptr<Cell> young = sibling("young", supervision);  // never restarted
    tell(young, "FAILED");
    pass();
    EXPECT_EQ(sorted(lines()), (Lines{"a: motet.PostStop", "b: motet.PostStop", "c: motet.PostStop", "young: FAILED",
                                      "young: motet.PostStop"}));
    EXPECT_FALSE(parent->stopped());
}

// Each of these messages finds the actor idle, because it has set the earlier ones aside.
TEST_F(SupervisionTest, SuspendedActorAcceptsNoMoreThanItsCapacity) {
    const Ptr<Props> small = recorder();
    small->mailbox_capacity = 3;
    const Ptr<Cell> actor = spawn(small, "a");
    pass();
    (void)lines();
    actor->deliver_system(new SystemMessage{SystemKind::suspend, {}});
    for (const char *line : {"1", "2", "3", "too many"}) {
        pass();
        tell(actor, line);
    }
    actor->deliver_system(new SystemMessage{SystemKind::resume, {}});
    pass();
    tell(actor, "4");
    pass();
    EXPECT_EQ(lines(), (Lines{"a: 1", "a: 2", "a: 3", "a: 4"}));
}

TEST_F(SupervisionTest, BackoffRetriesAFailedStart) {
    Ptr<Props> description = recorder([](int instance) { return instance < 3; });
    description->supervision.backoff = {.least = 100 * kMillisecond, .most = kSecond};
    Ptr<Cell> actor = spawn(description, "a");
    tell(actor, "waits");
    pass(299 * kMillisecond);
    EXPECT_EQ(lines(), (Lines{"no instance 1", "no instance 2"}));
    pass(kMillisecond);
    EXPECT_EQ(lines(), (Lines{"a: motet.PreStart", "a: waits"}));
    tell(actor, "FAILED");
    pass(kSecond);
    EXPECT_EQ(lines(), (Lines{"a: FAILED", "a: motet.PreRestart", "a: motet.PostRestart"}));
}

TEST_F(SupervisionTest, BackoffEndsAtRetryLimitOrKill) {
    Ptr<Props> description = recorder([](int) { return true; });
    description->supervision.backoff = {.least = 100 * kMillisecond, .most = kSecond};
    description->supervision.max_retries = 2;
    Ptr<Cell> barren = spawn(description, "a");
    description = recorder();
    description->supervision.backoff = {.least = 100 * kMillisecond, .most = kSecond};
    Ptr<Cell> killed = spawn(description, "b");
    killed->deliver(Envelope::make(types::kill, {}, nullptr, {}));
    pass(10 * kSecond);
    EXPECT_EQ(sorted(lines()),
              (Lines{"b: motet.PostStop", "b: motet.PreStart", "no instance 1", "no instance 2", "no instance 3"}));
    EXPECT_TRUE(barren->stopped());
}

TEST_F(SupervisionTest, BackoffGrowsAndResetsAfterAQuietTime) {
    Ptr<Props> description = recorder();
    description->supervision.backoff = {
        .least = 100 * kMillisecond, .most = 300 * kMillisecond, .reset_after = 10 * kSecond};
    Ptr<Cell> actor = spawn(description, "a");
    for (const int64_t pause : {100, 200, 300, 300}) {
        EXPECT_EQ(pause_after_failure(actor), pause * kMillisecond);
    }
    pass(10 * kSecond);  // since the restart
    EXPECT_EQ(pause_after_failure(actor), 300 * kMillisecond);
    pass(10 * kSecond + kMillisecond);
    EXPECT_EQ(pause_after_failure(actor), 100 * kMillisecond);
    EXPECT_EQ(pause_after_failure(actor), 200 * kMillisecond);
}

TEST_F(SupervisionTest, BackoffDelayDoesNotCountAsQuietTime) {
    Ptr<Props> description = recorder();
    description->supervision.backoff = {.least = 100 * kMillisecond, .most = 800 * kMillisecond};
    Ptr<Cell> actor = spawn(description, "a");
    for (const int64_t pause : {100, 200, 400, 800, 800, 800}) {
        EXPECT_EQ(pause_after_failure(actor), pause * kMillisecond);
    }
}

TEST_F(SupervisionTest, IdentifyFindsNoActorThatEndsOrHasEnded) {
    Ptr<Cell> actor = spawn(recorder(), "a");
    pass();
    actor->deliver_system(SystemMessage::certain({SystemKind::stop, {}}));
    for (const char *when : {"it ends", "it has ended"}) {
        std::optional<bool> somebody;
        auto done = [&](const Status &status, Envelope *answer) {
            ASSERT_TRUE(status.ok()) << when << ": " << status.message();
            EXPECT_EQ(text(answer->payload()), "which");
            somebody = answer->sender() != nullptr;
            answer->destroy();
        };
        ASSERT_TRUE(Ask::send(*system, *actor, types::identify, bytes("which"), kSecond, {}, done).ok());
        pass();
        EXPECT_EQ(somebody, std::optional(false)) << when;
    }
    EXPECT_TRUE(system->dead_letters().counts().empty());
}

TEST_F(SupervisionTest, OnlyAWatchedActorIsReportedAsExisting) {
    Ptr<Cell> watched = spawn(recorder(), "watched");
    Ptr<Cell> watcher =
        spawn(props([this](Context &, const Envelope &envelope) {
                  if (envelope.type() == types::terminated) {
                      const Bytes body = envelope.payload();
                      const ByteVector confirmed = encode_terminated(true, false);
                      journal.push_back(std::equal(body.begin(), body.end(), confirmed.begin(), confirmed.end())
                                            ? "confirmed"
                                            : "not confirmed");
                  }
                  return Code::OK;
              }),
              "watcher");
    pass();
    watcher->watch(*watched);
    pass();
    lines();
    watched->deliver_system(SystemMessage::certain({SystemKind::stop, {}}));
    pass();
    EXPECT_EQ(lines(), (Lines{"watched: motet.PostStop", "confirmed"}));
    watcher->watch(*watched);
    pass();
    EXPECT_EQ(lines(), Lines{"not confirmed"});
}

}  // namespace
}  // namespace motet
