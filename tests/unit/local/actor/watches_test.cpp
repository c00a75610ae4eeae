#include "core/local/actor/lifecycle/watches.h"

#include <cstdlib>

#include <gtest/gtest.h>

namespace motet {
namespace watches_test {

// Counts how often refs are looked at, which shows the work without a clock.
class CountedRef final : public ActorRef {
  public:
    CountedRef(int name, uint64_t incarnation, int64_t &looks)
        : name_(name), incarnation_(incarnation), looks_(looks) {}

    Code deliver(Envelope *) override { std::abort(); }
    void deliver_system(SystemMessage *message) override { delete message; }
    System &system() const override { std::abort(); }
    std::string path() const override { return ++looks_, "/user/" + std::to_string(name_); }
    uint64_t incarnation() const override { return ++looks_, incarnation_; }

  private:
    const int name_;
    const uint64_t incarnation_;
    int64_t &looks_;
};

class WatchesTest : public testing::Test {
  protected:
    static constexpr int kMany = 5000;
    static constexpr int kLooksForEach = 50;

    Ref ref(int name, uint64_t incarnation) { return make_counted<CountedRef>(name, incarnation, looks); }
    void watch(const Ref &target) {
        watches.watch(*target, std::make_unique<SystemMessage>(SystemMessage{SystemKind::watch, {}}));
    }

    int64_t looks = 0;
    Watches watches;
};

TEST_F(WatchesTest, WatchersAreKeptOnceAndInOrder) {
    for (const int name : {1, 2, 3, 1, 4, 3}) {
        watches.add_watcher(ref(name, name % 2 == 0 ? 0 : name));
    }
    watches.remove_watcher(*ref(1, 1));
    watches.remove_watcher(*ref(2, 0));
    watches.remove_watcher(*ref(3, 99));  // another incarnation
    watches.add_watcher(ref(4, 0));
    watches.add_watcher(ref(1, 1));
    std::string paths;
    for (const Ref &watcher : watches.take_watchers()) {
        paths += watcher->path();
    }
    EXPECT_EQ(paths, "/user/3/user/4/user/1");
    EXPECT_TRUE(watches.take_watchers().empty());
}

TEST_F(WatchesTest, WorkForAWatcherDoesNotGrowWithTheirNumber) {
    for (int name = 1; name <= kMany; ++name) {
        watches.add_watcher(ref(name, name % 2 == 0 ? 0 : name));
    }
    for (int name = kMany; name > 0; --name) {
        watches.remove_watcher(*ref(name, name % 2 == 0 ? 0 : name));
    }
    EXPECT_TRUE(watches.take_watchers().empty());
    EXPECT_LT(looks, kLooksForEach * kMany);
}

TEST_F(WatchesTest, WorkForATargetDoesNotGrowWithTheirNumber) {
    for (int name = 1; name <= kMany; ++name) {
        watch(ref(name, name % 2 == 0 ? 0 : name));  // every other one stands for any incarnation
    }
    for (int name = 1; name <= kMany; ++name) {
        const Ref ended = ref(name, name);
        ASSERT_TRUE(watches.announce(*ended));
        ASSERT_TRUE(watches.forget(*ended));
    }
    EXPECT_TRUE(watches.close().empty());
    EXPECT_LT(looks, kLooksForEach * kMany);
}

}  // namespace watches_test
}  // namespace motet
