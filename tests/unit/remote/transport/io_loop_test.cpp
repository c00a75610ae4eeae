// Threads that take the place of the I/O thread.
#include "core/remote/transport/io_loop.h"

#include <gtest/gtest.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>

#include "core/base/thread.h"
#include "core/local/dispatch/polled_queue.h"
#include "core/local/dispatch/thread_pool.h"
#include "tests/soon.h"

namespace motet {
namespace {

// A loop with one descriptor. Each input calls on_input, and notes the thread that has read it.
class SharedLoop : public testing::Test {
  protected:
    struct Job final : Runnable {
        bool run(int) override {
            what();
            ++runs;
            return false;
        }
        std::function<void()> what = [] {};
        std::atomic<int> runs{0};
    };

    void SetUp() override {
        ASSERT_TRUE(loop->open().ok());
        loop->add(input.get(), EPOLLIN, [this] {
            if (eventfd_t count; eventfd_read(input.get(), &count) == 0) {
                EXPECT_TRUE(on_engine_thread());
                reader = std::this_thread::get_id();
                on_input();
                ++inputs;
            }
        });
        const auto turn = [this] {
            alarms += loop->take_alarm() ? 1 : 0;
            return INT64_MAX;
        };
        ASSERT_TRUE(loop->start("loop", turn).ok());
    }

    void TearDown() override { loop->stop(); }

    void send_input() {
        const int before = inputs;
        eventfd_write(input.get(), 1);
        ASSERT_TRUE(soon([&] { return inputs > before; }));
    }

    const SystemClock clock{};
    const Descriptor input{eventfd(0, EFD_NONBLOCK)};
    const Ptr<IoLoop> loop = make_counted<IoLoop>(clock);
    std::function<void()> on_input = [] {};
    std::atomic<std::thread::id> reader;
    std::atomic<int> inputs{0};
    std::atomic<int> alarms{0};
};

TEST_F(SharedLoop, WaitingThreadReadsTheInput) {
    std::mutex mutex;
    IoWait wait;
    const auto done = [&] { return reader == std::this_thread::get_id(); };
    std::atomic<bool> has_read{false};
    std::thread waiter([&] {
        std::unique_lock lock(mutex);
        while (!done()) {
            wait.read_until(lock, loop, -1, done);
        }
        EXPECT_FALSE(on_engine_thread());
        has_read = true;
    });
    EXPECT_TRUE(soon([&] {
        send_input();
        return has_read.load();
    }));
    waiter.join();
    send_input();  // the thread of the loop reads again
}

TEST_F(SharedLoop, OnlyOneThreadReadsUntilTheLoopStops) {
    ASSERT_TRUE(loop->try_acquire());
    EXPECT_FALSE(loop->try_acquire());
    std::thread waiter([&] { loop->read(-1); });
    loop->stop();
    waiter.join();
    EXPECT_FALSE(loop->try_acquire());
}

TEST_F(SharedLoop, IdleWorkerReadsAndStillTakesOtherWork) {
    Job job;
    std::atomic<std::thread::id> worker;
    job.what = [&] { worker = std::this_thread::get_id(); };
    const std::unique_ptr<ThreadPool> pool = std::move(ThreadPool::start("pool", 1, {}).value());
    on_input = [&] { pool->schedule(&job); };
    for (int round = 0; round < 20; ++round) {
        ASSERT_TRUE(soon([&] {
            const int before = job.runs;
            send_input();
            return soon([&] { return job.runs > before && !pool->progress().working; }) && reader == worker.load();
        }));
        const int before = job.runs;
        pool->schedule(&job);
        ASSERT_TRUE(soon([&] { return job.runs > before; }));
    }
    send_input();
    EXPECT_TRUE(pool->shut_down(60 * kSecond));
}

TEST_F(SharedLoop, PollingThreadReadsAndCanBeWoken) {
    Job job;
    PolledQueue queue(nullptr, 0);
    on_input = [&] { queue.offer(&job); };
    std::thread poller([&] {
        while (!queue.wait(-1)) {
            while (Runnable *ready = queue.take(true)) {
                ready->run(1);
            }
        }
    });
    EXPECT_TRUE(soon([&] {
        const int before = job.runs;
        send_input();
        return soon([&] { return job.runs > before; }) && reader == poller.get_id();
    }));
    queue.wake();
    poller.join();
}

TEST_F(SharedLoop, AlarmRingsAtItsLatestSetting) {
    loop->set_alarm(clock.mono() + 3600 * kSecond);
    send_input();
    send_input();  // so the turn of the first input has ended
    EXPECT_EQ(alarms, 0);
    loop->set_alarm(clock.mono() + 100 * kMicrosecond);
    EXPECT_TRUE(soon([&] { return alarms == 1; }));
    loop->set_alarm(0);
    EXPECT_TRUE(soon([&] { return alarms == 2; }));
}

TEST_F(SharedLoop, AlarmRingsWhenAThreadBeginsToRead) {
    loop->set_alarm(clock.mono() + 3600 * kSecond);
    ASSERT_TRUE(loop->try_acquire());
    loop->read(-1);
    EXPECT_TRUE(soon([&] { return alarms == 1; }));
}

TEST_F(SharedLoop, AlarmRingsWhenItsWorkerIsIdle) {
    Job job;
    job.what = [&] {
        EXPECT_TRUE(LateFlush::request(loop.get()));
        loop->set_alarm(clock.mono() + 3600 * kSecond);
    };
    const std::unique_ptr<ThreadPool> pool = std::move(ThreadPool::start("pool", 1, {}).value());
    pool->schedule(&job);
    EXPECT_TRUE(soon([&] { return alarms == 1; }));
}

}  // namespace
}  // namespace motet
