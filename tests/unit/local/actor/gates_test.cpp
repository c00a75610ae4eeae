#include "core/local/actor/lifecycle/catch_up.h"
#include "fixture.h"

namespace motet {
namespace gates_test {

using Lines = std::vector<std::string>;

class RecordingActorTest : public ActorTest {
  protected:
    // Writes the type of each message into the journal, with the payload of a word.
    Ptr<Props> recorder() {
        return props([this](Context &, const Envelope &message) {
            journal.add(message.type() == word ? text(message.payload()) : system->types().name(message.type()));
            return Code::OK;
        });
    }
};
using InputGateTest = RecordingActorTest;
using BuiltinMessagesTest = RecordingActorTest;

TEST_F(InputGateTest, ClosedGateLetsTheActorStartAndKeepsItsMessagesInOrder) {
    const auto is_open = std::make_shared<std::atomic<bool>>(false);
    const Ptr<Props> gated = recorder();
    gated->input_gate = open_while([is_open] { return is_open->load(); });
    const Ptr<Cell> actor = spawn(gated);
    tell(actor, "one");
    tell(actor, "two");
    ASSERT_TRUE(soon([&] { return !journal.lines().empty() && actor->inbox().mailbox().is_idle(); }));
    EXPECT_EQ(journal.lines(), Lines{"motet.PreStart"});
    *is_open = true;  // nothing wakes the actor: it asks again by itself
    EXPECT_EQ(journal.wait_for(3), (Lines{"motet.PreStart", "one", "two"}));
}

TEST_F(InputGateTest, ClosedGateDoesNotKeepTheActorFromStopping) {
    const Ptr<Props> gated = recorder();
    gated->input_gate = open_while([] { return false; });
    const Ptr<Cell> actor = spawn(gated);
    tell(actor, "never");
    (void)journal.wait_for(1);
    stop(actor);
    wait_stopped(actor);
    EXPECT_EQ(journal.lines(), (Lines{"motet.PreStart", "motet.PostStop"}));
    EXPECT_EQ(system->dead_letters().counts().at(Code::STOPPED), 1u);
}

TEST_F(BuiltinMessagesTest, FlushIsAnsweredAfterEarlierMessagesAndWithoutASenderAfterTheEnd) {
    const Ptr<Cell> asker = spawn([this](Context &, const Envelope &message) {
        if (message.type() == types::flushed) {
            journal.add(text(message.payload()) + (message.sender() ? " by the actor" : " by its node"));
        }
        return Code::OK;
    });
    const Ptr<Cell> actor = spawn(recorder());
    tell(actor, "earlier");
    actor->tell(types::flush, bytes("first"), asker.get(), {});
    EXPECT_EQ(journal.wait_for(3), (Lines{"motet.PreStart", "earlier", "first by the actor"}));
    stop(actor);
    wait_stopped(actor);
    actor->tell(types::flush, bytes("second"), asker.get(), {});
    EXPECT_TRUE(journal.wait_for_line("second by its node"));
}

TEST_F(BuiltinMessagesTest, CatchUpEndsAfterTheWaitingMessagesAndNoHandlerSeesItsMark) {
    const auto is_open = std::make_shared<std::atomic<bool>>(false);
    const Ptr<Props> gated = recorder();
    gated->input_gate = open_while([is_open] { return is_open->load(); });
    const Ptr<Cell> actor = spawn(gated);
    tell(actor, "waiting");
    CatchUp::begin(*system, actor, CatchUp::Blocked::awaited, [this] { journal.add("caught up"); });
    *is_open = true;
    EXPECT_EQ(journal.wait_for(3), (Lines{"motet.PreStart", "waiting", "caught up"}));
}

}  // namespace gates_test
}  // namespace motet
