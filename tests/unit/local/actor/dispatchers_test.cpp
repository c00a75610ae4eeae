#include "core/local/actor/spawn/dispatchers.h"

#include <future>

#include "fixture.h"

namespace motet {
namespace {

// Reports the values that a test sets.
struct IdleDispatcher final : Dispatcher {
    void schedule(Runnable *) override {}
    bool shut_down(Nanos) override { return true; }
    Progress progress() const override { return told; }
    Progress told;
};

TEST(DispatchersTest, LongestStalledPinnedThreadIsReported) {
    std::vector<IdleDispatcher *> made;
    const Config config;
    Dispatchers dispatchers(config, [&](const std::string &, int, Slice) -> Result<std::unique_ptr<Dispatcher>> {
        auto dispatcher = std::make_unique<IdleDispatcher>();
        made.push_back(dispatcher.get());
        return std::unique_ptr<Dispatcher>(std::move(dispatcher));
    });
    EXPECT_TRUE(dispatchers.stall_times(kSecond).empty());
    ASSERT_TRUE(dispatchers.get("pinned").ok());
    ASSERT_TRUE(dispatchers.get("pinned").ok());
    made[0]->told = {.slices = 7, .working = true};
    made[1]->told = {.slices = 7, .working = true};
    EXPECT_EQ(dispatchers.stall_times(10 * kSecond)["pinned"], 0);
    made[1]->told.slices = 8;
    EXPECT_EQ(dispatchers.stall_times(12 * kSecond)["pinned"], 2 * kSecond);
    made[0]->told.working = false;
    EXPECT_EQ(dispatchers.stall_times(13 * kSecond)["pinned"], kSecond);
}

// Two busy actors on one thread.
class FairnessTest : public ActorTest {
  protected:
    // Returns how many messages in a row one actor handles before the other has its turn, for each turn. Each has 12
    // messages.
    std::vector<int> turns(const std::function<void()> &work) {
        const Receive receive = [this, work](Context &context, const Envelope &envelope) {
            if (envelope.type() == word) {
                work();
                journal.add(context.self().name());
            }
            return Code::OK;
        };
        const std::vector<Ptr<Cell>> busy = {spawn(receive, "a"), spawn(receive, "b")};
        // The starter sends the messages while it has the only thread, so that all of them wait when the actors start.
        Ptr<Cell> starter = spawn([&](Context &context, const Envelope &envelope) {
            for (int i = 0; envelope.type() == word && i < 12; ++i) {
                context.tell(*busy[0], word, {});
                context.tell(*busy[1], word, {});
            }
            return Code::OK;
        });
        tell(starter, "go");
        const std::vector<std::string> order = journal.wait_for(24);
        EXPECT_TRUE(system->close(60 * kSecond).ok());  // before the objects that the behaviors capture end
        std::vector<int> turns;
        for (size_t i = 0; i < order.size(); ++i) {
            if (i == 0 || order[i] != order[i - 1]) {
                turns.push_back(0);
            }
            ++turns.back();
        }
        return turns;
    }

    void restart(const std::string &throughput, const std::string &deadline) {
        ASSERT_TRUE(system->close(60 * kSecond).ok());
        ASSERT_TRUE(config.set("actor.threads", "1").ok());
        ASSERT_TRUE(config.set("actor.throughput", throughput).ok());
        ASSERT_TRUE(config.set("actor.throughput-deadline", deadline).ok());
        start();
    }
};

TEST_F(FairnessTest, BusyActorYieldsAfterItsThroughput) {
    restart("3", "0s");
    EXPECT_EQ(turns([] {}), std::vector<int>(8, 3));
}

TEST_F(FairnessTest, BusyActorYieldsAfterItsTimeSlice) {
    restart("1000", "1us");
    const auto work = [] {
        for (const auto start = std::chrono::steady_clock::now();
             std::chrono::steady_clock::now() - start < std::chrono::microseconds(1);) {
        }
    };
    EXPECT_EQ(turns(work), std::vector<int>(24, 1));
}

}  // namespace
}  // namespace motet
