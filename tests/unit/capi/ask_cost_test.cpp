// What an ask to another node costs in bytes, frames and allocations. Unlike times, these do not depend on the machine.
#include <gtest/gtest.h>

#include <functional>
#include <string>
#include <vector>

#include "core/local/actor/ask/future.h"
#include "core/remote/transport/socket_info.h"
#include "tests/allocations.h"
#include "tests/soon.h"
#include "tests/unit/remote/peer/loopback_node.h"

namespace motet {
namespace {

class RemoteAskCost : public ::testing::Test {
  protected:
    static constexpr int64_t kAsks = 64;
    static constexpr int64_t kPayload = 100;  // of the ask, and of its reply

    struct Cost {
        int64_t bytes;    // on all TCP connections
        uint64_t frames;  // of the caller
        int64_t allocations;
    };

    RemoteAskCost() { futures.reserve(kAsks); }

    // Sends the asks, and then waits for all replies. work: the processor time that the program takes for each.
    void ask_all(Nanos work) {
        for (int64_t i = 0; i < kAsks; ++i) {
            futures.push_back(Future::ask(*echo, caller.word, bytes(payload), 60 * kSecond, {}).value());
            for (const Nanos end = clock.mono() + work; clock.mono() < end;) {
            }
        }
        for (const Ptr<Future> &future : futures) {
            EXPECT_TRUE(future->wait().ok());
        }
        futures.clear();
    }

    static int64_t bytes_of_all_connections() {
        int64_t read = 0;
        for (int file = 0; file < 256; ++file) {
            read += static_cast<int64_t>(bytes_read(file).value_or(0));
        }
        return read;
    }

    // A busy machine can interrupt the sender, so that frames leave early, or the I/O thread, so that they leave late.
    // So a limit must hold for three rounds in a row, but not for all.
    void expect_round(Nanos work, const std::function<bool(const Cost &)> &is_cheap) {
        Cost cost{};
        int in_a_row = 0;
        const bool has_held = soon([&] {
            const int64_t read = bytes_of_all_connections();
            ask_all(0);  // a program that has just received many replies
            const int64_t bytes_of_round = bytes_of_all_connections() - read;
            ask_all(0);
            const uint64_t frames = caller.remoting->counters().frames_out;
            allocations::start();
            ask_all(work);
            cost = {bytes_of_round, caller.remoting->counters().frames_out - frames, allocations::stop()};
            in_a_row = is_cheap(cost) ? in_a_row + 1 : 0;
            return in_a_row == 3;
        });
        EXPECT_TRUE(has_held) << cost.bytes << " bytes, " << cost.frames << " frames, " << cost.allocations
                              << " allocations";
    }

    LoopbackNode caller{"S", 0, {{"remote.unix-socket", "off"}}};
    LoopbackNode callee{"S", 0, {{"remote.unix-socket", "off"}}};
    const Ptr<Cell> actor = callee.spawn_echo("echo");
    const Ref echo = caller.ref(callee, "/user/echo");
    const std::string payload = std::string(kPayload, 'x');
    const SystemClock clock{};
    std::vector<Ptr<Future>> futures;
};

// The envelopes take 35 and 22 bytes, and the headers of frames a few more.
TEST_F(RemoteAskCost, AskAndReplyAddFewBytesToTheirPayloads) {
    expect_round(0, [](const Cost &cost) {
        EXPECT_GT(cost.bytes, kAsks * 2 * kPayload);
        return cost.bytes <= kAsks * (2 * kPayload + 35 + 22 + 8);
    });
}

TEST_F(RemoteAskCost, SlowSenderSharesFrames) {
    expect_round(30 * kMicrosecond, [](const Cost &cost) { return cost.frames <= kAsks / 3; });
}

// Only frames take memory from the C library. Without the pool, each ask takes about ten blocks.
TEST_F(RemoteAskCost, AskAllocatesNothingItself) {
    expect_round(0, [](const Cost &cost) { return cost.allocations <= kAsks * (allocations::pooled ? 1 : 14); });
}

}  // namespace
}  // namespace motet
