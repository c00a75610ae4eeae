// Asks that wait on their sending node. One that fails there is never begun, and is retriable if that node gives it up.
#include <gtest/gtest.h>

#include <deque>

#include "core/local/actor/ask/ask.h"
#include "core/local/actor/context.h"
#include "core/local/message/type_table.h"
#include "core/node/simulate/simulation.h"
#include "core/remote/peer/remote_ref.h"
#include "tests/unit/local/actor/fixture.h"

namespace motet {
namespace {

// The parameter is the size of the messages. Node 1 asks a clerk on node 2, which notes the first letter of each.
class UnsentAsks : public testing::TestWithParam<size_t> {
  protected:
    struct Question {
        Ptr<Ask> ask;
        std::optional<Code> outcome;
    };

    UnsentAsks() { start(1); }
    ~UnsentAsks() override {
        for (const uint8_t number : {1, 2, 3}) {
            simulation.crash(number);
        }
    }

    // forward_to: the node to which its clerk passes all messages on; 0: it handles them.
    void start(uint8_t number, uint8_t forward_to = 0) {
        Config config;
        for (const auto &[key, value] :
             {std::pair("system.name", "Sim"), std::pair("log.level", "off"), std::pair("cluster.enabled", "off")}) {
            EXPECT_TRUE(config.set(key, value).ok());
        }
        nodes[number] = simulation.start(number, config).value();
        System &system = nodes[number]->system();
        word = system.types().intern("test.Word").value();
        const Ptr<Props> clerk = props([=, this](Context &context, const Envelope &envelope) {
            if (envelope.type() == word && forward_to != 0) {
                (void)clerk_at(number, forward_to)->tell(word, envelope.payload(), envelope.sender(), {});
            } else if (envelope.type() == word) {
                handled += static_cast<char>(envelope.payload()[0]);
                traces.push_back(context.trace().trace_low);
                if (const Call *call = Call::of(envelope.sender())) {
                    deadline = now() + call->time_left();
                    (void)(replies ? context.reply(word, {}) : Code::OK);
                }
            }
            return Code::OK;
        });
        EXPECT_TRUE(system.spawn(*system.user_guardian(), Ptr<const Props>(clerk), "clerk").ok());
    }

    Ref clerk_at(uint8_t from, uint8_t to) {
        return nodes[from]->system().resolve(Simulation::address(to, "Sim").text() + "/user/clerk").value();
    }
    Peer &peer() { return static_cast<RemoteRef &>(*clerk_at(1, 2)).peer(); }
    ByteVector message(char letter) const { return ByteVector(GetParam(), static_cast<uint8_t>(letter)); }

    void tell(char letter, const TraceContext &trace = {}) {
        EXPECT_EQ(clerk_at(1, 2)->tell(word, message(letter), nullptr, trace), Code::OK);
    }

    Question &ask(char letter, Nanos timeout, const TraceContext &trace = {}) {
        Question &question = questions.emplace_back();
        const auto done = [&question](const Status &status, Envelope *reply) {
            question.outcome = status.code();
            if (reply) {
                reply->destroy();
            }
        };
        question.ask =
            Ask::send(nodes[1]->system(), *clerk_at(1, 2), word, message(letter), timeout, trace, done).value();
        return question;
    }

    Nanos now() { return simulation.scheduler.now().mono; }
    bool soon(const std::function<bool()> &condition) {
        return simulation.scheduler.run_until(now() + 120 * kSecond, condition);
    }
    Code outcome(const Question &question) {
        EXPECT_TRUE(soon([&] { return question.outcome.has_value(); }));
        return question.outcome.value_or(Code::INTERNAL);
    }
    uint64_t dead(Code cause, uint8_t node = 1) { return nodes[node]->system().dead_letters().counts()[cause]; }
    void block(uint8_t one, uint8_t other) { simulation.network.split({one}, {other}); }
    void heal() { simulation.network.mend_all(); }

    Simulation simulation{1};
    std::map<uint8_t, Ptr<Node>> nodes;
    std::deque<Question> questions;
    TypeId word = 0;
    bool replies = true;
    std::string handled;
    std::vector<uint64_t> traces;
    Nanos deadline = 0;  // of the last ask, as its handler has seen it
};

INSTANTIATE_TEST_SUITE_P(SmallAndLarge, UnsentAsks, testing::Values(size_t{10}, size_t{1'000'000}));

TEST_P(UnsentAsks, ThatFailDuringAHandshakeAreWithdrawnAndTheOtherMessagesKeepTheirOrder) {
    start(2);
    block(1, 2);
    tell('a');
    const Question &late = ask('b', kSecond);
    const Question &patient = ask('c', 60 * kSecond);
    const Question &canceled = ask('d', 60 * kSecond);
    tell('e');
    canceled.ask->cancel();
    EXPECT_EQ(outcome(late), Code::TIMEOUT);
    EXPECT_TRUE(soon([&] { return dead(Code::TIMEOUT) == 1 && dead(Code::CANCELED) == 1; }));
    EXPECT_LT(peer().queue.queued(), 3 * GetParam() + 500) << "their places are free";
    heal();
    EXPECT_EQ(outcome(patient), Code::OK);
    EXPECT_TRUE(soon([&] { return handled.ends_with('e'); }));
    EXPECT_EQ(handled, "ace");
    EXPECT_TRUE(soon([&] { return peer().queue.queued() == 0; }));
    EXPECT_EQ(dead(Code::TRANSPORT, 2), 0u);
}

// The handshake ends before the queue is swept.
TEST_P(UnsentAsks, ThatFailJustBeforeTheyLeaveAreWithdrawnAndTheNextMessageKeepsItsTrace) {
    start(2);
    Random random(1);
    const TraceContext trace = TraceContext::root(random, true);
    ask('a', 60 * kSecond, trace).ask->cancel();
    tell('b', trace);
    tell('c', trace);
    EXPECT_TRUE(soon([&] { return handled.ends_with('c') && dead(Code::CANCELED) == 1; }));
    EXPECT_EQ(handled, "bc");
    EXPECT_EQ(traces, std::vector(2, trace.trace_low));
    EXPECT_EQ(dead(Code::CANCELED, 2), 0u) << "it has not arrived";
    EXPECT_TRUE(soon([&] { return peer().queue.queued() == 0; }));
}

TEST_P(UnsentAsks, WhoseAnswerIsNotNeededAreStillDelivered) {
    start(2);
    ask('a', 60 * kSecond).ask->drop();
    EXPECT_TRUE(soon([&] { return handled == "a"; }));
}

TEST_P(UnsentAsks, LoseTheTimeThatTheyWait) {
    start(2);
    block(1, 2);
    const Nanos end = now() + 60 * kSecond;
    const Question &question = ask('a', 60 * kSecond);
    simulation.scheduler.run_for(5 * kSecond);
    heal();
    EXPECT_EQ(outcome(question), Code::OK);
    EXPECT_NEAR(deadline, end, kSecond);
}

TEST_P(UnsentAsks, ThatAreHeldBackAreWithdrawn) {
    start(2);
    EXPECT_EQ(outcome(ask('a', 60 * kSecond)), Code::OK);
    peer().queue.large().hold("/user/clerk", now() + 30 * kSecond);
    const Question &late = ask('b', kSecond);
    tell('c');
    EXPECT_EQ(outcome(late), Code::TIMEOUT);
    EXPECT_TRUE(soon([&] { return dead(Code::TIMEOUT) == 1; }));
    EXPECT_EQ(handled, "a");
    EXPECT_TRUE(soon([&] { return handled.ends_with('c'); }));
    EXPECT_EQ(handled, "ac");
}

TEST_P(UnsentAsks, AreWithdrawnOnANodeThatForwardsThem) {
    start(2, 3);
    start(3);
    block(2, 3);
    const Question &late = ask('a', kSecond);
    tell('b');
    EXPECT_EQ(outcome(late), Code::TIMEOUT);
    EXPECT_TRUE(soon([&] { return dead(Code::TIMEOUT, 2) == 1; }));
    heal();
    EXPECT_TRUE(soon([&] { return handled.ends_with('b'); }));
    EXPECT_EQ(handled, "b");
}

TEST_P(UnsentAsks, ToAnAbsentNodeAreRetriableAndDoNotRunWhenItStarts) {
    const Question &first = ask('a', 60 * kSecond);
    tell('b');
    EXPECT_EQ(outcome(first), Code::GATED);
    EXPECT_EQ(outcome(ask('c', 60 * kSecond)), Code::GATED);
    start(2);
    EXPECT_TRUE(soon([&] { return handled.ends_with('b'); }));
    EXPECT_EQ(outcome(ask('d', 60 * kSecond)), Code::OK);
    EXPECT_EQ(handled, "bd");
}

TEST_P(UnsentAsks, ThatAreForwardedToAnAbsentNodeAreRetriable) {
    start(2, 3);
    EXPECT_EQ(outcome(ask('a', 60 * kSecond)), Code::GATED);
    EXPECT_EQ(outcome(ask('b', 60 * kSecond)), Code::GATED);
}

TEST_P(UnsentAsks, ToASilentNodeAreRetriable) {
    start(2);
    block(1, 2);
    EXPECT_EQ(outcome(ask('a', 100 * kSecond)), Code::GATED);
}

TEST_P(UnsentAsks, ToAQuarantinedNodeAreRetriableUnlikeThoseThatHaveArrived) {
    start(2);
    replies = false;
    const Question &arrived = ask('a', 100 * kSecond);
    EXPECT_TRUE(soon([&] { return handled == "a"; }));
    block(1, 2);
    peer().node.io_tasks.post([this](Now at) { peer().quarantine(at, 0, "a test"); });
    EXPECT_EQ(outcome(arrived), Code::UNREACHABLE);
    EXPECT_EQ(outcome(ask('b', 100 * kSecond)), Code::GATED);
}

TEST_P(UnsentAsks, WhoseReplyIsLostAreNotRetriable) {
    start(2);
    replies = false;
    const Question &question = ask('a', 100 * kSecond);
    System &system = nodes[1]->system();
    system.dead_letters().take(Envelope::certain(word, {}, nullptr, {}), Code::QUEUE_FULL, *question.ask);
    EXPECT_EQ(outcome(question), Code::TRANSPORT);
}

}  // namespace
}  // namespace motet
