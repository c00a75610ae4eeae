// The operating system refuses a thread, or the memory for a payload. Then the caller gets an error, and nothing
// aborts, hangs or leaks.
#include <atomic>
#include <barrier>
#include <chrono>
#include <set>
#include <thread>
#include <vector>

#include <gtest/gtest.h>
#include <motet/motet.h>

#include "core/base/block_pool.h"
#include "tests/soon.h"
#include "tests/stress/memory.h"

namespace motet::stress {
namespace {

// The codes that calls have returned. Uses no memory from the heap.
class Codes {
  public:
    int32_t add(int32_t code) {
        if (code < 0) {
            seen_.fetch_or(uint64_t{1} << -code);
        }
        return code;
    }
    bool add(motet_error_t *error) {
        const int32_t code = add(motet_error_code(error));
        motet_error_free(error);
        return code == MOTET_OK;
    }
    std::set<int32_t> seen() const {
        std::set<int32_t> all;
        for (int32_t code = 1; code < 64; ++code) {
            if (seen_.load() >> code & 1) {
                all.insert(-code);
            }
        }
        return all;
    }

  private:
    std::atomic<uint64_t> seen_{0};
};

struct Life {
    Codes codes;
    motet_type_t word = 0, fall = 0, tick = 0;
    std::atomic<int> told{0};
    std::atomic<int> handled{0};
    std::atomic<int> terminated{0};
    std::atomic<int> started{0}, ended{0};
    motet_ref_t *watcher = nullptr;

    bool watcher_told_or_gone() const {
        return terminated == 1 ||
               motet_ref_tell(watcher, nullptr, word, nullptr, 0) == MOTET_E_STOPPED;  // it could not start
    }

    void tell(const motet_ref_t *target, motet_type_t type) {
        told += codes.add(motet_ref_tell(target, nullptr, type, nullptr, 0)) == MOTET_OK;
    }
};

int32_t work(motet_context_t *context, const motet_message_t *message, void *state) {
    auto &life = *static_cast<Life *>(state);
    const motet_type_t type = motet_message_type(message);
    if (type == MOTET_TYPE_PRE_START) {
        ++life.started;
        life.codes.add(motet_context_timer(context, 1, 1000, life.tick, nullptr, 0));
    } else if (type == MOTET_TYPE_POST_STOP) {
        ++life.ended;
    } else if (type == life.word) {
        ++life.handled;
        life.codes.add(motet_context_reply(context, life.word, nullptr, 0));
    } else if (type == life.fall) {
        ++life.handled;
        return motet_context_fail(context, MOTET_E_FAILED, "told to, in more words than fit into a small string");
    }
    return MOTET_OK;
}

int32_t count_terminated(motet_context_t *, const motet_message_t *message, void *state) {
    static_cast<Life *>(state)->terminated += motet_message_type(message) == MOTET_TYPE_TERMINATED;
    return MOTET_OK;
}

motet_ref_t *spawn(Life &life, motet_system_t *system, motet_receive_fn receive, const char *dispatcher,
                   const char *name) {
    motet_props_t *props = motet_props_new(receive, &life);
    motet_ref_t *ref = nullptr;
    if (!props) {
        life.codes.add(MOTET_E_NO_MEMORY);
        return nullptr;
    }
    if (life.codes.add(motet_props_set(props, "dispatcher", dispatcher))) {
        (void)life.codes.add(motet_system_spawn(system, props, name, nullptr, 0, &ref));
    }
    motet_props_free(props);
    return ref;
}

void ask_and_wait(Life &life, const motet_ref_t *target) {
    motet_future_t *future = nullptr;
    if (life.codes.add(motet_ref_ask(target, life.word, nullptr, 0, 5 * MOTET_MILLISECOND, &future))) {
        ++life.told;
        (void)life.codes.add(motet_future_wait(future));
        motet_future_free(future);
    }
}

// Runs a system with some actors. Returns whether the watcher must get a Terminated message.
bool live(Life &life, motet_system_t *system) {
    life.word = life.codes.add(motet_system_type(system, "exhaustion.Word"));
    life.fall = life.codes.add(motet_system_type(system, "exhaustion.Fall"));
    life.tick = life.codes.add(motet_system_type(system, "exhaustion.Tick"));
    if (life.word < 0 || life.fall < 0 || life.tick < 0) {
        return false;
    }
    motet_ref_t *worker = spawn(life, system, work, "default", "a-worker-with-a-name-of-some-length");
    life.watcher = spawn(life, system, count_terminated, "pinned", "watcher");
    motet_ref_t *child = nullptr;
    bool owed = false;
    if (worker) {
        life.tell(worker, life.word);
        life.tell(worker, life.fall);
        ask_and_wait(life, worker);
        motet_props_t *props = motet_props_new(work, &life);
        if (props && life.codes.add(motet_ref_spawn(worker, props, nullptr, nullptr, 0, &child))) {
            life.tell(child, life.fall);
            life.tell(child, life.word);
        }
        motet_props_free(props);
        const bool watched = life.watcher && life.codes.add(motet_ref_watch(life.watcher, worker)) == MOTET_OK;
        const bool stopped = life.codes.add(motet_ref_stop(worker, nullptr, 0)) == MOTET_OK;
        owed = watched && stopped;
        life.tell(worker, life.word);
    }
    motet_ref_free(child);
    motet_ref_free(worker);
    return owed;
}

class Exhaustion : public testing::Test {
  protected:
    void SetUp() override {
        config_ = motet_config_new();
        for (const auto &[key, value] : {std::pair("remote.enabled", "off"), std::pair("log.level", "off"),
                                         std::pair("actor.threads", "2"), std::pair("actor.blocking-threads", "2")}) {
            ASSERT_EQ(motet_config_set(config_, key, value), nullptr);
        }
        for (int i = 0; i < 2; ++i) {  // creates objects that exist once in a process
            Life life;
            run(life, i, 0, false);
        }
        make_caches();
    }

    // The block pool keeps one cache for each thread, for the largest number of threads that ever existed at once. This
    // creates the caches. Threads of one system may still end while those of the next one start.
    static void make_caches() {
        constexpr int kThreads = 64;
        std::barrier all(kThreads);
        std::vector<std::thread> threads;
        for (int i = 0; i < kThreads; ++i) {
            threads.emplace_back([&all] {
                motet::free_block(motet::allocate_block(1), 1);
                all.arrive_and_wait();
            });
        }
        for (std::thread &thread : threads) {
            thread.join();
        }
    }
    void TearDown() override { motet_config_free(config_); }

    // Returns how many requests were refused.
    int64_t run(Life &life, int64_t first, int64_t count, bool again = true) {
        const int64_t blocks = blocks_in_use();
        const int64_t objects = objects_in_use();
        motet_system_t *system = nullptr;
        bool owed = false;
        int64_t refused = 0;
        {
            Refusals refusals(Refusals::Of::threads, first, count);
            if (life.codes.add(motet_system_start(config_, &system))) {
                owed = live(life, system);
                if (first % 2 == 0) {
                    (void)life.codes.add(motet_system_close(system, 20 * MOTET_SECOND));
                    owed = false;  // the watcher may be stopped first
                }
            }
            refused = refusals.refused();
        }
        EXPECT_TRUE(!owed || soon([&] { return life.watcher_told_or_gone(); })) << "the watcher was not told";
        if (system) {
            motet_error_t *error = motet_system_close(system, 20 * MOTET_SECOND);
            EXPECT_EQ(error, nullptr) << motet_error_message(error);
            motet_error_free(error);
            motet_system_free(system);
        }
        motet_ref_free(life.watcher);
        EXPECT_LE(life.terminated, 1);
        EXPECT_LE(life.ended, life.started);  // an actor that stops before its restart has no new instance
        EXPECT_TRUE(soon([&] { return blocks_in_use() == blocks; })) << blocks_in_use() - blocks << " blocks are left";
        EXPECT_TRUE(!again || soon([&] { return objects_in_use() <= objects; }))
            << objects_in_use() - objects << " objects are left";
        return refused;
    }

    motet_config_t *config_ = nullptr;
};

// Refuses the first thread, then the second, and so on, until a run needs fewer.
TEST_F(Exhaustion, OfThreadsIsAnErrorOfTheCall) {
    int64_t first = 1;
    std::set<int32_t> seen;
    for (int untouched = 0; untouched < 3 && !HasFailure(); ++first) {
        SCOPED_TRACE("thread number " + std::to_string(first) + " is refused");
        Life life;
        untouched = run(life, first, 1) > 0 ? 0 : untouched + 1;
        seen.merge(life.codes.seen());
    }
    EXPECT_GT(first, 4);
    EXPECT_EQ(seen.erase(MOTET_E_NO_THREAD), 1u);
    for (int32_t expected : {MOTET_E_TIMEOUT, MOTET_E_STOPPED, MOTET_E_FAILED, MOTET_E_CLOSED}) {
        seen.erase(expected);  // from an ask or a tell to an actor that could not start, or has stopped
    }
    for (int32_t other : seen) {
        ADD_FAILURE() << "a call returned " << motet_code_name(other);
    }
}

TEST_F(Exhaustion, OfMemoryForAPayloadIsAnErrorOfTheCall) {
    motet_system_t *system = nullptr;
    Life life;
    ASSERT_TRUE(life.codes.add(motet_system_start(config_, &system)));
    life.word = motet_system_type(system, "exhaustion.Word");
    life.tick = motet_system_type(system, "exhaustion.Tick");
    motet_ref_t *worker = spawn(life, system, work, "default", "worker");
    const std::vector<uint8_t> payload(Refusals::kSmallestPayload);
    const auto tell = [&] { return motet_ref_tell(worker, nullptr, life.word, payload.data(), payload.size()); };
    {
        const Refusals refusals(Refusals::Of::payloads, 1, 2);
        EXPECT_EQ(tell(), MOTET_E_NO_MEMORY);
        motet_future_t *future = nullptr;
        motet_error_t *error =
            motet_ref_ask(worker, life.word, payload.data(), payload.size(), 20 * MOTET_SECOND, &future);
        EXPECT_EQ(motet_error_code(error), MOTET_E_NO_MEMORY);
        motet_error_free(error);
    }
    EXPECT_EQ(tell(), MOTET_OK);
    EXPECT_TRUE(life.codes.add(motet_system_close(system, 20 * MOTET_SECOND)));
    EXPECT_EQ(life.handled, 1);
    motet_ref_free(worker);
    motet_system_free(system);
}

}  // namespace
}  // namespace motet::stress
