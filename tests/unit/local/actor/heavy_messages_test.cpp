// Each mailbox limits its messages by their bytes, and so does the process.
#include <algorithm>
#include <future>
#include <thread>

#include "core/base/block_pool.h"
#include "core/local/actor/mailbox/mailbox_load.h"
#include "core/local/actor/polled/polled_dispatcher.h"
#include "core/local/actor/stash.h"
#include "tests/unit/local/actor/fixture.h"

namespace motet {
namespace {

constexpr size_t kKiB = 1024;
constexpr size_t kMiB = 1024 * kKiB;
constexpr size_t kCountError = 8 * kCountBlock;  // of the threads of a test

class HeavyMessages : public ActorTest {
  protected:
    void SetUp() override {
        ASSERT_TRUE(config.set("log.level", "off").ok());
        ASSERT_TRUE(config.set("actor.mailbox-size", "64KiB").ok());
        ASSERT_TRUE(config.set("actor.mailbox.other.size", "32KiB").ok());
    }

    // Returns how many messages of this size an actor accepts until it refuses one.
    int fill(const Ptr<Cell> &actor, size_t size) {
        int taken = 0;
        Code code = Code::OK;
        while ((code = tell(actor, std::string(size, 'x'))) == Code::OK && taken < 50000) {
            ++taken;
        }
        EXPECT_EQ(code, Code::MAILBOX_FULL);
        return taken;
    }

    void limit_process(size_t more) {
        ASSERT_TRUE(config.set("actor.total-mailbox-size", std::to_string(counted_bytes() + more) + "B").ok());
    }

    // Spawns an actor that does not get past its first delivery until a test lets it continue.
    Ptr<Cell> spawn_stuck(const std::string &mailbox) {
        const Ptr<Props> description = props([this](Context &, const Envelope &) {
            released.wait();
            return Code::OK;
        });
        description->mailbox = mailbox;
        return ActorTest::spawn(description);
    }

    // Spawns an actor that handles one message until a test lets it continue.
    Ptr<Cell> spawn_busy(Ptr<Props> description) {
        const Ptr<Cell> actor = ActorTest::spawn(std::move(description));
        tell(actor, "first");
        begun.get_future().wait();
        return actor;
    }

    Ptr<Props> busy() {
        return props([this](Context &, const Envelope &envelope) {
            if (envelope.type() == word && text(envelope.payload()) == "first") {
                begun.set_value();
                released.wait();
            }
            journal.add("done");
            return Code::OK;
        });
    }

    std::promise<void> begun;
    std::promise<void> release;
    std::shared_future<void> released = release.get_future().share();
    Journal journal;
    HandClock clock;
};

TEST_F(HeavyMessages, MessageThatLeavesTheStashIsNotCounted) {
    start();
    const Ptr<Cell> actor = spawn([this](Context &context, const Envelope &envelope) {
        if (envelope.type() == word) {
            EXPECT_EQ(context.stash(), Code::OK);
            journal.add(std::to_string(context.self().inbox().bytes()));
            context.self().stash().pop()->destroy();
            journal.add(std::to_string(context.self().inbox().bytes()));
        }
        return Code::OK;
    });
    ASSERT_EQ(tell(actor, std::string(kHeavy, 'x')), Code::OK);
    EXPECT_EQ(journal.wait_for(2), (std::vector<std::string>{std::to_string(kHeavy), "0"}));
}

TEST_F(HeavyMessages, FillAMailboxByTheirBytes) {
    start();
    const Ptr<Cell> actor = spawn_busy(busy());
    EXPECT_EQ(fill(actor, 16 * kKiB), 4);
    EXPECT_EQ(tell(actor, "small"), Code::OK);
    EXPECT_EQ(system->dead_letters().counts()[Code::MAILBOX_FULL], 1u);
    release.set_value();
    journal.wait_for(7);  // including pre-start
    EXPECT_TRUE(soon([&] { return tell(actor, std::string(16 * kKiB, 'x')) == Code::OK; }));
}

TEST_F(HeavyMessages, FillAMailboxWithItsOwnByteLimit) {
    start();
    const Ptr<Props> description = busy();
    description->mailbox = "other";
    const Ptr<Cell> actor = spawn_busy(description);
    EXPECT_EQ(fill(actor, 16 * kKiB), 2);
    release.set_value();
}

TEST_F(HeavyMessages, SmallMessagesFillAMailboxToo) {
    start();
    const Ptr<Cell> actor = spawn_busy(busy());
    EXPECT_EQ(fill(actor, 512), 128);
    EXPECT_FALSE(MailboxLoad(*actor).is_writable(512));
    release.set_value();
    EXPECT_TRUE(soon([&] { return actor->inbox().bytes() == 0; }));
    EXPECT_TRUE(MailboxLoad(*actor).is_writable(512));
}

TEST_F(HeavyMessages, SmallMessagesFillAStashToo) {
    start();
    const Ptr<Cell> actor = spawn([this](Context &context, const Envelope &envelope) {
        if (envelope.type() == word) {
            int stashed = 0;
            while (context.stash() == Code::OK) {
                ++stashed;
            }
            journal.add(stashed > 100 && stashed <= 128 ? "64 KiB" : std::to_string(stashed));
        }
        return Code::OK;
    });
    tell(actor, std::string(512, 'x'));
    EXPECT_EQ(journal.wait_for(1), std::vector<std::string>{"64 KiB"});
}

TEST_F(HeavyMessages, SmallMessagesFillANamedMailboxToo) {
    start();
    const Ptr<Props> description = busy();
    description->mailbox = "other";
    EXPECT_EQ(fill(spawn_busy(description), 512), 64);
    release.set_value();
}

TEST_F(HeavyMessages, AreBoundedInTheWholeProcess) {
    limit_process(2560 * kKiB);
    ASSERT_TRUE(config.set("actor.mailbox-size", "2MiB").ok());
    start();
    const Ptr<Cell> first = spawn_busy(busy());
    EXPECT_EQ(fill(first, kMiB), 2);
    const Ptr<Cell> second = spawn([this](Context &, const Envelope &) {
        released.wait();
        return Code::OK;
    });
    EXPECT_EQ(fill(second, kMiB), 1);
    release.set_value();
    EXPECT_TRUE(soon([&] { return tell(second, std::string(kMiB, 'x')) == Code::OK; }));
}

TEST_F(HeavyMessages, SmallOnesAreBoundedInTheWholeProcessToo) {
    limit_process(2 * kMiB);
    ASSERT_TRUE(config.set("actor.mailbox-size", "64MiB").ok());
    ASSERT_TRUE(config.set("actor.mailbox.other.size", "32MiB").ok());
    start();
    const size_t before = counted_bytes();
    const Ptr<Cell> first = spawn_busy(busy());
    const int taken = fill(first, 500);
    EXPECT_GT(taken, 3000);
    EXPECT_LT(taken, 4200);
    count_bytes(kMiB);  // so that no late report of a thread makes room
    const std::vector<Ptr<Cell>> others = {spawn_stuck(""), spawn_stuck("other")};
    for (const Ptr<Cell> &other : others) {
        EXPECT_TRUE(MailboxLoad(*other).is_writable(500));
        const int few = fill(other, 500);
        EXPECT_GE(few, 16);
        EXPECT_LE(few, 33);
        EXPECT_FALSE(MailboxLoad(*other).is_writable(500));
    }
    EXPECT_EQ(system->dead_letters().counts()[Code::MAILBOX_FULL], 3u);
    count_bytes(-static_cast<ptrdiff_t>(kMiB));
    first->deliver_system(SystemMessage::certain({SystemKind::stop, {}}));
    release.set_value();
    EXPECT_TRUE(soon([&] { return counted_bytes() < before + kCountError; }));
    for (const Ptr<Cell> &other : others) {
        EXPECT_TRUE(MailboxLoad(*other).is_writable(500));
        EXPECT_EQ(tell(other, "small"), Code::OK);
    }
}

TEST_F(HeavyMessages, ThreadsReportTheirSmallOnesWhenTheyEnd) {
    const size_t before = counted_bytes();
    std::vector<std::vector<void *>> batches(100, std::vector<void *>(10));
    for (std::vector<void *> &blocks : batches) {
        std::thread([&] { std::ranges::generate(blocks, [] { return allocate_counted_block(kKiB); }); }).join();
    }
    EXPECT_GT(counted_bytes(), before + 1000 * kKiB - 2 * kCountError);
    for (std::vector<void *> &blocks : batches) {
        std::thread([&] { std::ranges::for_each(blocks, [](void *one) { free_counted_block(one, kKiB); }); }).join();
    }
    EXPECT_LT(counted_bytes(), before + kCountError);
}

TEST_F(HeavyMessages, CountInTheStashToo) {
    start();
    const Ptr<Cell> actor = spawn([this](Context &context, const Envelope &envelope) {
        if (envelope.type() == word) {
            journal.add(code_name(context.stash()));
        }
        return Code::OK;
    });
    for (size_t i = 1; i <= 4; ++i) {
        EXPECT_EQ(tell(actor, std::string(16 * kKiB, 'x')), Code::OK);
        EXPECT_EQ(journal.wait_for(i).back(), "OK");
    }
    EXPECT_EQ(tell(actor, std::string(16 * kKiB, 'x')), Code::MAILBOX_FULL);
    EXPECT_EQ(tell(actor, "small"), Code::OK);
}

// Messages that another language has received but not yet handled.
TEST_F(HeavyMessages, CountUntilTheyAreHandledElsewhere) {
    start({.clock = &clock});  // A slow actor would get fewer messages at once.
    auto dispatcher = make_counted<PolledDispatcher>(*system);
    ASSERT_TRUE(system->dispatchers().polled().add(*dispatcher).ok());
    auto description = make_counted<Props>();
    description->polled = dispatcher;
    description->polled_number = 1;
    const Ptr<Cell> actor = ActorTest::spawn(description);
    Batch batch;
    ASSERT_EQ(dispatcher->poll(batch, 10, 10 * kSecond), 1);  // pre-start
    ASSERT_EQ(batch.complete(), 1);
    EXPECT_EQ(fill(actor, 16 * kKiB), 4);
    ASSERT_EQ(dispatcher->poll(batch, 10, 10 * kSecond), 4);
    EXPECT_EQ(MailboxLoad(*actor).waiting(), 3);
    EXPECT_EQ(fill(actor, 16 * kKiB), 1) << "the first is being handled";
    EXPECT_EQ(batch.complete(), 1);
    EXPECT_EQ(fill(actor, 16 * kKiB), 3);
    dispatcher->close();
}

}  // namespace
}  // namespace motet
