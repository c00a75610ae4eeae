#include "core/local/dispatch/thread_pool.h"

#include <gtest/gtest.h>

#include <chrono>
#include <deque>
#include <filesystem>
#include <fstream>
#include <latch>
#include <set>
#include <thread>

#include "core/base/random.h"
#include "tests/soon.h"

namespace motet {
namespace {

// Passes tokens on to others like it, as actors do with messages. Sometimes it is slow, so that other workers take over
// the tasks of its worker.
class Passer final : public Runnable {
  public:
    struct Ring {
        Dispatcher *dispatcher = nullptr;
        std::deque<Passer> passers;
        std::atomic<int64_t> hops{0};
        std::atomic<int64_t> tokens{0};  // that are still in circulation
        std::atomic<int> doubles{0};
        int64_t most = 0;
        int slow_every = 0;
    };

    Passer(Ring &ring, uint64_t seed) : ring_(ring), random_(seed) {}

    void receive() {
        if (waiting_.fetch_add(1, std::memory_order_acq_rel) == 0) {
            ring_.dispatcher->schedule(this);
        }
    }

    bool run(int throughput) override {
        if (running_.exchange(true)) {
            ring_.doubles.fetch_add(1);
        }
        int handled = 0;
        while (handled < throughput && handled < waiting_.load(std::memory_order_acquire)) {
            ++handled;
            pass_on();
        }
        running_.store(false);
        return waiting_.fetch_sub(handled, std::memory_order_acq_rel) > handled;
    }

  private:
    void pass_on() {
        int64_t hop = ring_.hops.fetch_add(1) + 1;
        bool slow = hop % ring_.slow_every == 0;
        if (slow && random_.below(2) == 0) {
            std::this_thread::sleep_for(std::chrono::milliseconds(1));  // stands for a slow handler
        }
        if (slow || hop < ring_.most) {
            ring_.passers[random_.below(ring_.passers.size())].receive();
        } else {
            ring_.tokens.fetch_sub(1);
        }
        if (slow && random_.below(2) == 0) {
            std::this_thread::sleep_for(std::chrono::milliseconds(2));
        }
    }

    Ring &ring_;
    Random random_;
    std::atomic<int> waiting_{0};
    std::atomic<bool> running_{false};
};

TEST(ThreadPoolTest, ReadyWorkRunsOnceOnAnyThread) {
    Passer::Ring ring;
    ring.most = 20000;
    ring.slow_every = 50;
    Result<std::unique_ptr<ThreadPool>> pool = ThreadPool::start("test", 4, {});
    ASSERT_TRUE(pool.ok());
    ring.dispatcher = pool.value().get();
    for (uint64_t i = 0; i < 8; ++i) {
        ring.passers.emplace_back(ring, i);
    }
    constexpr int kTokens = 6;
    ring.tokens = kTokens;
    for (int i = 0; i < kTokens; ++i) {
        ring.passers[static_cast<size_t>(i)].receive();
    }
    EXPECT_TRUE(soon([&] { return ring.tokens.load() == 0; })) << "a token was lost";
    EXPECT_TRUE(pool.value()->shut_down(60 * kSecond));
    EXPECT_EQ(ring.doubles.load(), 0);
}

struct PoolTask final : Runnable {
    explicit PoolTask(std::function<void()> what) : does(std::move(what)) {}
    bool run(int) override {
        does();
        return false;
    }
    std::function<void()> does;
};

// Schedules another task and does not end before that one has run.
TEST(ThreadPoolTest, IdleThreadStealsFromBusyThread) {
    const std::unique_ptr<ThreadPool> pool = std::move(ThreadPool::start("test", 4, {}).value());
    std::atomic<int> done{0};
    std::atomic<int> late{0};
    for (int round = 1; round <= 20; ++round) {
        EXPECT_TRUE(soon([&] { return !pool->progress().working; }));
        std::atomic<bool> other_has_run{false};
        PoolTask other([&] { other_has_run = true; });
        PoolTask busy([&] {
            pool->schedule(&other);
            late += soon([&] { return other_has_run.load(); }) ? 0 : 1;
            ++done;
        });
        pool->schedule(&busy);
        ASSERT_TRUE(soon([&] { return done == round; }));
    }
    EXPECT_EQ(late, 0);
    EXPECT_TRUE(pool->shut_down(60 * kSecond));
}

// Returns how often each thread with this name has gone to sleep.
std::set<std::string> sleeps_of(const std::string &name) {
    std::set<std::string> counts;
    for (const auto &thread : std::filesystem::directory_iterator("/proc/self/task")) {
        std::ifstream status(thread.path() / "status");
        std::string line;
        for (const bool fits = std::getline(status, line) && line.ends_with("\t" + name);
             fits && std::getline(status, line);) {
            if (line.starts_with("voluntary_ctxt_switches")) {
                counts.insert(thread.path().string() + line);
            }
        }
    }
    return counts;
}

// Returns how many of the 16 threads of the pool wake up during 200 looks at them.
size_t restless_threads() {
    std::set<std::string> unchanged = sleeps_of("sleepers");
    for (int look = 0; look < 200; ++look) {
        std::erase_if(unchanged, [now = sleeps_of("sleepers")](const auto &count) { return !now.contains(count); });
    }
    return 16 - unchanged.size();
}

TEST(ThreadPoolTest, WorkDoesNotWaitBehindSeveralBlockedThreads) {
    const std::unique_ptr<ThreadPool> pool = std::move(ThreadPool::start("sleepers", 16, {}).value());
    ASSERT_TRUE(soon([] { return restless_threads() == 0; }));
    std::latch both(2);
    std::latch end(1);
    std::atomic<int> begun{0};
    std::deque<PoolTask> tasks;  // two chains, in which each task schedules the next one and blocks
    for (size_t number = 0; number < 16; ++number) {
        tasks.emplace_back([&, number] {
            if (number < 2) {
                both.arrive_and_wait();
            }
            if (number + 2 < tasks.size()) {
                pool->schedule(&tasks[number + 2]);
            }
            ++begun;
            end.wait();
        });
    }
    pool->schedule(&tasks[0]);
    pool->schedule(&tasks[1]);
    EXPECT_TRUE(soon([&] { return begun == 16; })) << begun;
    end.count_down();
    EXPECT_TRUE(pool->shut_down(60 * kSecond));
}

TEST(ThreadPoolTest, OnlyOneThreadWatchesABlockedOne) {
    const std::unique_ptr<ThreadPool> pool = std::move(ThreadPool::start("sleepers", 16, {}).value());
    std::latch all(17);
    std::latch end(1);
    std::deque<PoolTask> tasks;
    for (int number = 0; number < 16; ++number) {
        pool->schedule(&tasks.emplace_back([&, number] {
            all.arrive_and_wait();
            if (number == 0) {
                end.wait();
            }
        }));
    }
    all.arrive_and_wait();
    for (int round = 0; round < 3; ++round) {
        EXPECT_TRUE(soon([] { return restless_threads() == 1; }));
    }
    end.count_down();
    EXPECT_TRUE(pool->shut_down(60 * kSecond));
}

}  // namespace
}  // namespace motet
