// An ask ends as soon as its result is known. Time is simulated: all results that need no time are known when pass()
// returns.
#include "core/local/actor/ask/future.h"
#include "tests/unit/local/actor/simulated.h"

namespace motet {
namespace {

class AskTest : public SimulatedActorTest {
  protected:
    // Performs the command in its message. It keeps the sender of "keep" and replies to it after "answer".
    Receive obedient() {
        return [kept = std::make_shared<Ref>(), this](Context &context, const Envelope &envelope) {
            const std::string order = envelope.type() == word ? text(envelope.payload()) : "";
            if (order == "keep") {
                *kept = hold(envelope.sender());
            } else if (order == "answer") {
                (*kept)->tell(word, bytes("answer"), &context.self(), {});
            } else if (order == "reply") {
                (void)context.reply(word, bytes("reply"));
            } else if (order == "stop") {
                context.self().deliver_system(new SystemMessage{SystemKind::stop, {}});
            } else if (order == "fail") {
                return context.fail(Code::FAILED, "told to fail");
            } else if (order == "stash") {
                return stashes ? context.stash() : context.reply(word, bytes("unstashed"));
            }
            return Code::OK;
        };
    }

    Ptr<Future> ask(const Ptr<Cell> &actor, std::string_view order) {
        Result<Ptr<Future>> asked = Future::ask(*actor, word, bytes(order), 60 * kSecond, {});
        EXPECT_TRUE(asked.ok()) << asked.status().message();
        pass();
        return asked.value();
    }

    static std::string outcome(const Future &future) {
        if (!future.done()) {
            return "waits";
        }
        return future.reply() ? text(future.reply()->payload())
                              : std::string(code_name(future.status().code())) + " " + future.status().message();
    }

    void expect(std::string_view beginning, const Ptr<Future> &future) {
        EXPECT_EQ(outcome(*future).substr(0, beginning.size()), beginning);
    }

    bool stashes = true;
};

TEST_F(AskTest, NumberOfAnAskDoesNotRevealTheNext) {
    std::vector<uint64_t> numbers;
    const auto note = [&](Context &, const Envelope &envelope) {
        if (envelope.sender()) {
            numbers.push_back(envelope.sender()->incarnation());
        }
        return Code::OK;
    };
    Ptr<Cell> actor = spawn(props(note), "actor");
    for (int i = 0; i < 100; ++i) {
        (void)ask(actor, "");
    }
    std::sort(numbers.begin(), numbers.end());
    ASSERT_EQ(numbers.size(), 100u);
    for (size_t i = 1; i < numbers.size(); ++i) {
        EXPECT_GT(numbers[i] - numbers[i - 1], uint64_t{1} << 32);
    }
}

TEST_F(AskTest, AskThatEndsBeforeItIsSentIsADeadLetter) {
    Ref outer;
    const auto keep = [&](Context &, const Envelope &envelope) {
        if (envelope.type() == word) {
            outer = hold(envelope.sender());
        }
        return Code::OK;
    };
    Ptr<Cell> actor = spawn(props(keep), "actor");
    const Ptr<Future> first = ask(actor, "outer");
    pass(61 * kSecond);
    expect("TIMEOUT", Future::ask(*actor, word, bytes("inner"), {kSecond, outer.get()}, {}).value());
    EXPECT_EQ(actor->system().dead_letters().counts(), (std::map<Code, uint64_t>{{Code::TIMEOUT, 1}}));
}

TEST_F(AskTest, ActorMayAnswerLater) {
    Ptr<Cell> actor = spawn(props(obedient()), "actor");
    const Ptr<Future> question = ask(actor, "keep");
    expect("waits", question);
    tell(actor, "answer");
    pass();
    expect("answer", question);
}

TEST_F(AskTest, EndsWhenTheActorStopsWithoutAnswer) {
    for (const char *question : {"keep", "ignore"}) {
        Ptr<Cell> actor = spawn(props(obedient()), question);
        const Ptr<Future> open = ask(actor, question);
        expect("waits", open);
        tell(actor, "stop");
        pass();
        expect("STOPPED " + actor->full_path() + " has stopped before it had answered", open);
    }
    expect("STOPPED", ask(spawn(props(obedient()), "stopping"), "stop"));
}

TEST_F(AskTest, EndsWhenTheActorIsRestartedWithoutAnswer) {
    Ptr<Cell> actor = spawn(props(obedient()), "actor");
    const Ptr<Future> open = ask(actor, "keep");
    expect("FAILED told to fail", ask(actor, "fail"));
    expect("FAILED " + actor->full_path() + " was restarted before it had answered", open);
    expect("reply", ask(actor, "reply"));
}

TEST_F(AskTest, StashedAskSurvivesARestart) {
    Ptr<Cell> actor = spawn(props(obedient()), "actor");
    const Ptr<Future> open = ask(actor, "stash");
    stashes = false;
    expect("FAILED", ask(actor, "fail"));
    expect("unstashed", open);
}

TEST_F(AskTest, ForwardedAskSurvivesItsFirstReceiver) {
    Ptr<Cell> other = spawn(props(obedient()), "other");
    Ptr<Cell> first = spawn(props([this, other](Context &context, const Envelope &envelope) {
                                return envelope.type() == word ? context.forward(*other) : Code::OK;
                            }),
                            "first");
    const Ptr<Future> answered = ask(first, "keep");
    const Ptr<Future> open = ask(first, "ignore");
    first->deliver_system(new SystemMessage{SystemKind::stop, {}});
    pass();
    expect("waits", answered);
    expect("waits", open);
    tell(other, "answer");
    pass();
    expect("answer", answered);
    other->deliver_system(new SystemMessage{SystemKind::stop, {}});
    pass();
    expect("STOPPED " + other->full_path(), open);
}

TEST_F(AskTest, NamesTheFailureThatEndedTheActor) {
    const Ptr<Props> broken = props(obedient());
    broken->make_behavior = [](Context &) -> Result<std::unique_ptr<Behavior>> {
        return Status(Code::IO, "no database");
    };
    Ptr<Cell> actor = spawn(broken, "broken");
    const std::string told = "STOPPED ask to " + actor->path() + ": the actor has failed and was stopped: no database";
    expect(told, ask(actor, "early"));
    expect(told, ask(actor, "late"));
}

TEST_F(AskTest, ErrorNamesTheMismatch) {
    Ptr<Cell> actor =
        spawn(props([this](Context &context, const Envelope &envelope) {
                  return envelope.type() == word ? context.fail(Code::UNHANDLED, "field \"a\" is a text") : Code::OK;
              }),
              "actor");
    expect("UNHANDLED ask to " + actor->path() + ": field \"a\" is a text", ask(actor, ""));
    EXPECT_FALSE(actor->stopped());
}

TEST_F(AskTest, WatcherThatDoesNotHandleTerminatedIsStopped) {
    int starts = 0;
    Ptr<Cell> watched = spawn(props(obedient()), "watched");
    Ptr<Cell> watcher = spawn(props([&](Context &context, const Envelope &envelope) {
                                  if (envelope.type() == types::pre_start) {
                                      ++starts;
                                      context.self().watch(*watched);
                                  }
                                  return envelope.type() == types::terminated ? Code::UNHANDLED : Code::OK;
                              }),
                              "watcher");
    pass();
    tell(watched, "stop");
    pass();
    EXPECT_TRUE(watcher->stopped());
    EXPECT_EQ(starts, 1);
}

}  // namespace
}  // namespace motet
