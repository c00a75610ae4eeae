#include "core/remote/transport/connection_watch.h"

#include <gtest/gtest.h>

#include <map>
#include <set>

namespace motet {
namespace {

constexpr size_t kFrame = 100'000;
constexpr Nanos kTimeout = 5 * kSecond;

// Connections by file descriptor, with the number of bytes received.
class ConnectionWatchTest : public testing::Test {
  protected:
    // Advances the time to the next check and runs it, after all frames were read. Returns the closed connections.
    std::set<int> check() {
        now_.mono = std::max(now_.mono + 1, watch_.deadline());
        watch_.on_drained();
        std::set<int> closed;
        for (const ConnectionWatch::Violation &violation : watch_.check(now_, queries_)) {
            closed.insert(violation.file);
        }
        return closed;
    }

    Now now_{1, 1};
    std::map<int, uint64_t> received_;
    std::set<int> has_hello_;
    ConnectionWatch watch_{{kTimeout, kFrame}};
    int counts_ = 0;
    ConnectionWatch::Queries queries_{
        [this](int file) {
            ++counts_;
            return std::optional<uint64_t>(received_[file]);
        },
        [this](int file) { return has_hello_.contains(file); },
    };
};

TEST_F(ConnectionWatchTest, ClosesAConnectionWithoutAHelloInTime) {
    for (const int file : {1, 2}) {
        watch_.opened(now_, file, true);
    }
    watch_.opened(now_, 3, false);  // opened by this node
    has_hello_ = {2};
    const Nanos opened = now_.mono;
    std::set<int> closed;
    while (closed.empty()) {
        ASSERT_LE(now_.mono, opened + 2 * kTimeout);
        closed = check();
    }
    EXPECT_EQ(closed, std::set<int>{1});
    EXPECT_GE(now_.mono, opened + kTimeout);
    has_hello_.clear();  // the peer now uses another connection
    while ((closed = check()).empty()) {
        ASSERT_LE(now_.mono, opened + 4 * kTimeout);
    }
    EXPECT_EQ(closed, std::set<int>{2});
}

TEST_F(ConnectionWatchTest, ClosesAConnectionWithAMessageWithoutEnd) {
    for (const int file : {1, 2, 3}) {
        watch_.opened(now_, file, file != 3);
    }
    has_hello_ = {2};
    received_ = {{1, 2 * ConnectionWatch::kMuchBeforeHello}, {2, 2 * kFrame}, {3, 2 * kFrame}};
    EXPECT_TRUE(check().empty()) << "a frame may have come just now";
    EXPECT_EQ(check(), std::set<int>{1});
    received_[2] = received_[3] = 3 * kFrame;
    EXPECT_TRUE(check().empty());
    EXPECT_EQ(check(), (std::set<int>{2, 3}));
    EXPECT_EQ(watch_.deadline(), INT64_MAX) << "nothing is left to look at";
}

TEST_F(ConnectionWatchTest, GivesFramesBeforeAHelloTimeToArrive) {
    watch_.opened(now_, 1, true);
    received_[1] = ConnectionWatch::kMaxBeforeHello + 1;
    EXPECT_TRUE(check().empty());
    const Nanos suspected = now_.mono;
    EXPECT_TRUE(check().empty());
    watch_.on_frame(1);
    EXPECT_TRUE(check().empty()) << "they were whole";
    received_[1] += ConnectionWatch::kMaxBeforeHello + 1;
    std::set<int> closed;
    while (closed.empty()) {
        ASSERT_LE(now_.mono, suspected + kTimeout);
        closed = check();
    }
    EXPECT_GE(now_.mono, suspected + kSecond / 2);
}

TEST_F(ConnectionWatchTest, KeepsAConnectionWithWholeFrames) {
    watch_.opened(now_, 1, true);
    has_hello_ = {1};
    for (int i = 0; i < 100; ++i) {
        received_[1] += 10 * kFrame;
        watch_.on_frame(1);
        EXPECT_TRUE(check().empty());
        EXPECT_TRUE(check().empty());
    }
}

TEST_F(ConnectionWatchTest, KeepsAnIdleConnectionWithHeartbeats) {
    watch_.opened(now_, 1, true);
    has_hello_ = {1};
    for (int minute = 0; minute < 100'000; ++minute) {
        now_.mono += 60 * kSecond;
        received_[1] += 20;
        ASSERT_TRUE(check().empty());
    }
}

TEST_F(ConnectionWatchTest, ChecksOftenWhileBytesArrive) {
    watch_.opened(now_, 1, true);
    check();
    EXPECT_TRUE(watch_.is_quiet());
    const Nanos seldom = watch_.deadline() - now_.mono;
    watch_.on_activity(now_);
    EXPECT_FALSE(watch_.is_quiet());
    EXPECT_LT(watch_.deadline() - now_.mono, seldom / 10);
    received_[1] = 100;
    check();
    EXPECT_FALSE(watch_.is_quiet());
    check();
    EXPECT_TRUE(watch_.is_quiet());
}

TEST_F(ConnectionWatchTest, AmongManyIdleConnectionsItFollowsTheActiveOnes) {
    for (int file = 0; file < 300; ++file) {
        watch_.opened(now_, file, false);
    }
    check();
    counts_ = 0;
    watch_.on_activity(now_);
    received_[7] = received_[8] = 3 * kFrame;
    queries_.readable = {7};
    EXPECT_TRUE(check().empty());
    queries_.readable = {};
    EXPECT_EQ(check(), std::set<int>{7});
    EXPECT_EQ(counts_, 2);
    const Nanos begin = now_.mono;
    while (check() != std::set<int>{8}) {  // its bytes were never seen waiting
        ASSERT_LE(now_.mono, begin + 5 * kSecond);
    }
}

TEST_F(ConnectionWatchTest, ExcessIsTheOldestOfTheLargestGroup) {
    const std::map<int, std::optional<std::string>> groups = {{1, ""},    {2, "many"},       {3, "many"}, {4, "many"},
                                                              {5, "one"}, {6, std::nullopt}, {7, ""}};
    const auto choose = [&](size_t count, size_t spared) {
        return watch_.choose_excess(count, spared, [&](int file) { return groups.at(file); });
    };
    EXPECT_EQ(choose(1, 0), std::vector<int>{});
    for (const auto &[file, group] : groups) {
        watch_.opened({now_.mono - file, 1}, file, file != 7);
    }
    EXPECT_EQ(choose(2, 0), (std::vector<int>{4, 3}));
    EXPECT_EQ(choose(9, 0), (std::vector<int>{4, 3, 5, 2, 1}));
    EXPECT_EQ(choose(9, 3), (std::vector<int>{4, 1}));
}

}  // namespace
}  // namespace motet
