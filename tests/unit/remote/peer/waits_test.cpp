// Handlers that wait for each other: cycles of asks, the text of a timeout, and the count of timeouts.
#include "core/local/actor/ask/future.h"
#include "core/local/actor/monitor/monitor.h"
#include "core/local/actor/polled/polled_dispatcher.h"
#include "tests/unit/remote/peer/loopback_node.h"

namespace motet {
namespace {

using Flag = std::shared_ptr<std::atomic<bool>>;

// Spawns an actor whose handler asks the actor with the path next, and blocks until the flag is set.
Ptr<Cell> spawn_waiting(System &system, const std::string &name, const std::string &next, const Flag &is_over) {
    const Ptr<Props> waiting = props([&system, next, is_over](Context &, const Envelope &envelope) {
        if (envelope.type() >= types::first_user && !*is_over) {
            const Ref target = system.resolve(next).value();
            const Ptr<Future> reply = Future::ask(*target, envelope.type(), {}, 600 * kSecond, {}).value();
            while (!*is_over && !reply->done()) {
                (void)reply->wait_for(100 * kMillisecond);
            }
            reply->cancel();
        }
        return Code::OK;
    });
    waiting->is_metered = true;
    waiting->dispatcher = "pinned";
    return system.spawn(*system.user_guardian(), Ptr<const Props>(waiting), name).value();
}

std::vector<std::string> cycles_in(System &system) {
    std::vector<std::string> texts;
    for (const Problem &problem : system.monitor().report().problems) {
        if (problem.kind == ProblemKind::cycle) {
            texts.push_back(problem.actor.path + ": " + problem.text);
        }
    }
    std::sort(texts.begin(), texts.end());
    return texts;
}

// Asks until the text of a timeout has a part. A slow machine can miss the report of another node.
testing::AssertionResult times_out_with(ActorRef &target, TypeId type, const std::string &part) {
    std::string last;
    const bool is_found = soon([&] {
        last = Future::ask(target, type, {}, 100 * kMillisecond, {}).value()->wait().message();
        return last.find(part) != std::string::npos;
    });
    return is_found ? testing::AssertionSuccess() : testing::AssertionFailure() << last;
}

TEST(Waits, CycleOverThreeNodesIsNamedOnce) {
    LoopbackNode a("A"), b("B"), c("C");
    const auto at = [](LoopbackNode &node, const char *name) {
        return node.system->address().text() + "/user/" + name;
    };
    const Flag is_over = std::make_shared<std::atomic<bool>>(false);
    const Ptr<Cell> first = spawn_waiting(*a.system, "one", at(b, "two"), is_over);
    spawn_waiting(*b.system, "two", at(b, "three"), is_over);
    spawn_waiting(*b.system, "three", at(a, "forwarder"), is_over);
    a.spawn("forwarder", [next = a.ref(c, "/user/four")](Context &context, const Envelope &envelope) {
        return envelope.type() >= types::first_user ? context.forward(*next) : Code::OK;
    });
    spawn_waiting(*c.system, "four", at(a, "one"), is_over);
    const Ptr<Cell> outsider = spawn_waiting(*c.system, "outsider", at(c, "four"), is_over);
    a.tell(first, "");
    EXPECT_TRUE(soon([&] { return !c.system->monitor().awaiting().empty(); }));
    c.tell(outsider, "");

    const std::string whole = "a cycle of asks: " + at(a, "one") + " waits for " + at(b, "two") + ", which waits for " +
                              at(b, "three") + ", which waits for " + at(c, "four") + ", which waits for " +
                              at(a, "one");
    EXPECT_TRUE(times_out_with(*a.ref(b, "/user/three"), a.word, "; that actor is in " + whole));
    EXPECT_TRUE(times_out_with(*outsider, c.word,
                               "; that actor awaits an ask whose message is at " + at(c, "four") +
                                   ", which has handled test.Word for "));
    EXPECT_TRUE(times_out_with(*outsider, c.word, "; that actor is in " + whole));
    EXPECT_TRUE(soon([&] { return !cycles_in(*a.system).empty(); }));
    EXPECT_EQ(cycles_in(*a.system), std::vector{"/user/one: " + whole});
    EXPECT_TRUE(cycles_in(*b.system).empty() && cycles_in(*c.system).empty());
    *is_over = true;
}

// The clock of the system, which a test can set ahead.
class SkippingClock final : public Clock {
  public:
    Now now() const override {
        Now time = real_.now();
        time.mono += skipped;
        return time;
    }
    std::atomic<Nanos> skipped{0};

  private:
    SystemClock real_;
};

class LocalWaits : public ActorTest {
  protected:
    void SetUp() override {
        ASSERT_TRUE(config.set("log.level", "off").ok());
        Seams seams;
        seams.clock = &clock;
        start(seams);
    }

    SkippingClock clock;
};

TEST_F(LocalWaits, CycleIsShownForAWhileAndAChainIsNot) {
    const Flag is_over = std::make_shared<std::atomic<bool>>(false);
    const std::string user = system->address().text() + "/user/";
    spawn_waiting(*system, "a", "/user/b", is_over);
    tell(spawn_waiting(*system, "b", "/user/a", is_over), "");
    tell(spawn_waiting(*system, "self", "/user/self", is_over), "");
    spawn([](Context &, const Envelope &) { return Code::OK; }, "silent");
    spawn_waiting(*system, "middle", "/user/silent", is_over);
    tell(spawn_waiting(*system, "start", "/user/middle", is_over), "");

    const std::vector<std::string> expected = {"/user/a: a cycle of asks: " + user + "a waits for " + user +
                                                   "b, which waits for " + user + "a",
                                               "/user/self: a cycle of asks: " + user + "self waits for itself"};
    EXPECT_TRUE(soon([&] { return system->monitor().awaiting().size() == 5 && cycles_in(*system) == expected; }));
    *is_over = true;
    EXPECT_TRUE(soon([&] { return system->monitor().report().handlers.empty(); }));
    EXPECT_EQ(cycles_in(*system), expected);
    clock.skipped = 16 * kSecond;
    EXPECT_TRUE(soon([&] { return cycles_in(*system).empty(); }));
}

TEST_F(LocalWaits, OnlyTimeoutsOfCallersAreCounted) {
    const Ptr<Cell> silent = spawn([](Context &, const Envelope &) { return Code::OK; }, "silent");
    const Ptr<Cell> late = spawn([this](Context &, const Envelope &envelope) {
        if (envelope.type() == word) {
            Ask::fail(envelope, Code::TIMEOUT, "not begun", nullptr);
        }
        return Code::OK;
    });
    const auto ignore = [](const Status &, Envelope *) {};
    Future::ask(*silent, word, {}, 600 * kSecond, {}).value()->cancel();
    EXPECT_EQ(Future::stop(*silent, word, {}, kMillisecond, {}).value()->wait().code(), Code::TIMEOUT);
    AskOptions ended(kSecond);
    ended.has_caller = false;
    EXPECT_TRUE(Ask::adopt(*system, *silent, word, ended, kSecond, ignore).ok());
    EXPECT_EQ(system->asks().timeouts(), 0u);

    EXPECT_EQ(Future::ask(*silent, word, {}, kMillisecond, {}).value()->wait().code(), Code::TIMEOUT);
    EXPECT_EQ(Future::ask(*late, word, {}, 600 * kSecond, {}).value()->wait().code(), Code::TIMEOUT);
    EXPECT_EQ(system->asks().timeouts(), 2u);
}

}  // namespace
}  // namespace motet
