#include "core/base/log.h"

#include <gtest/gtest.h>

#include "core/base/log_queue.h"

namespace motet {
namespace {

TEST(Log, WritesOneLineWhateverTheTextIs) {
    const auto queue = std::make_shared<LogQueue>();
    Logger log("S", LogLevel::info, queue);
    log.warning("a peer says \"x\n2026-01-01T00:00:00.000 error S: made up\"");
    EXPECT_EQ(queue->take(0).value()->text, "a peer says \"x\\n2026-01-01T00:00:00.000 error S: made up\"");
    testing::internal::CaptureStderr();
    Logger("S", LogLevel::info).warning("one\nline");
    EXPECT_TRUE(testing::internal::GetCapturedStderr().ends_with("warning S system: one\\nline\n"));
}

TEST(Log, FolderOfTheCallerSelectsTheLevel) {
    const auto queue = std::make_shared<LogQueue>();
    LogLevels levels = LogLevel::warning;
    levels.front() = LogLevel::debug;
    Logger log("S", levels, queue);
    log.info("left out", "core/cluster/driver/cluster.cpp");
    log.write(
        LogLevel::debug, [] { return "written"; }, "/src/cluster/core/local/actor/polled/batch.h");
    log.error("written", "/home/worker/capi/src/system.cpp");
    EXPECT_EQ(queue->take(0).value()->category, "actor");
    EXPECT_EQ(queue->take(0).value()->category, "system");
    EXPECT_FALSE(queue->take(0).ok());
}

TEST(Log, AdmitsSomeLinesOfEachKindAndThenCounts) {
    Logger log("S", LogLevel::off);
    int admitted = 0;
    for (int i = 0; i < 1000; ++i) {
        admitted += log.admit("peers", kSecond) ? 1 : 0;
    }
    EXPECT_EQ(admitted, 10);
    EXPECT_EQ(log.admit("payloads", kSecond), "");
    EXPECT_EQ(log.admit("peers", 61 * kSecond), " (990 more were not logged)");
}

}  // namespace
}  // namespace motet
