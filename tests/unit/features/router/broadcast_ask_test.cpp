// An ask of a broadcast ends with the first reply, and fails only when all routees have failed.
#include "core/local/actor/ask/open_calls.h"
#include "tests/unit/features/router/simulated_routers.h"

namespace motet {
namespace {

class BroadcastAskTest : public SimulatedRouterTest {
  protected:
    Ptr<Cell> group(const std::string &paths, const std::string &logic = "broadcast") {
        return spawn({{"router", logic + "-group"}, {"router.paths", paths}}, make_counted<Props>(), logic);
    }
};

TEST_F(BroadcastAskTest, OneReplyIsEnoughAndNoAskStaysOpen) {
    spawn({}, nullptr, "a");
    spawn({}, nullptr, "c");
    EXPECT_TRUE(ask(group("/user/missing,/user/a,/user/c"), "reply c").ok());
    EXPECT_TRUE(list_open_calls(system()).empty());
}

TEST_F(BroadcastAskTest, BusyRouteeHandlesTheMessageAfterTheFirstReply) {
    const Ptr<Cell> busy = spawn({}, nullptr, "busy");
    spawn({}, props([&](Context &context, const Envelope &message) {
              return message.type() == word ? context.reply(word, {}) : Code::OK;
          }),
          "quick");
    tell(busy, "slow");
    EXPECT_TRUE(ask(group("/user/busy,/user/quick"), "job").ok());
    EXPECT_TRUE(within(2 * kSecond, [&] { return done == 2; }));
}

TEST_F(BroadcastAskTest, FailureOfARouteeOnAnotherNodeDoesNotEndTheAsk) {
    start(2);
    start(3);
    const Ptr<Cell> pool = spawn({{"router", "broadcast-pool"},
                                  {"router.instances", "2"},
                                  {"router.target-nodes", address(2) + "," + address(3)}},
                                 of_type());
    EXPECT_TRUE(ask(pool, "fail at 10.0.0.2").ok());
    EXPECT_EQ(ask(pool, "fail").code(), Code::FAILED);
}

TEST_F(BroadcastAskTest, FailureIsRetriableOnlyIfNoRouteeHasBegun) {
    const Ptr<Props> routee = worker();
    routee->mailbox_capacity = 1;
    const Ptr<Cell> full = spawn({}, routee, "full");
    tell(full, "slow");
    pass(0);
    tell(full, "slow");
    spawn({}, nullptr, "failing");
    const Ptr<Cell> in_turn = group("/user/failing,/user/full", "tail-chopping");
    for (int i = 0; i < 8; ++i) {  // it asks in a random order
        EXPECT_EQ(ask(in_turn, "fail").code(), Code::FAILED);
    }
    EXPECT_EQ(ask(group("/user/full,/user/full"), "job").code(), Code::MAILBOX_FULL);
}

TEST_F(BroadcastAskTest, AskOfAnEmptyGroupIsRetriable) { EXPECT_EQ(ask(group(""), "echo").code(), Code::NOT_BEGUN); }

}  // namespace
}  // namespace motet
