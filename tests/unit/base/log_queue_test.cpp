#include "core/base/log_queue.h"

#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>

#include <chrono>
#include <string>
#include <thread>

namespace motet {
namespace {

constexpr size_t kMax = 10'000;  // lines that can wait

void add(LogQueue &queue, size_t count) {
    for (size_t i = 0; i < count; ++i) {
        ASSERT_TRUE(queue.add(LogLevel::info, "shop", "actor", std::to_string(i)));
    }
}

std::string take(LogQueue &queue) {
    const auto line = queue.take(0);
    return line.ok() ? line.value()->text : line.status().message();
}

TEST(LogQueue, ReportsTheNumberOfDroppedLines) {
    LogQueue queue;
    add(queue, kMax + 3);
    EXPECT_EQ("0", take(queue));
    add(queue, 1);  // dropped too, because the line about dropped lines takes the free place
    EXPECT_EQ("1", take(queue));
    add(queue, 1);
    for (size_t i = 2; i < kMax; ++i) {
        EXPECT_EQ(std::to_string(i), take(queue));
    }
    const auto lost = queue.take(0);
    ASSERT_TRUE(lost.ok());
    EXPECT_EQ(LogLevel::warning, lost.value()->level);
    EXPECT_EQ(0u, lost.value()->text.find("4 lines"));
    EXPECT_EQ("0", take(queue));
    EXPECT_EQ(Code::TIMEOUT, queue.take(0).status().code());
}

TEST(LogQueue, IsBoundedInBytes) {
    LogQueue queue;
    const uint64_t before = dropped_log_lines();
    for (int i = 0; i < 10; ++i) {
        ASSERT_TRUE(queue.add(LogLevel::info, "shop", "actor", std::string(kMaxLogBytes / 4, 'x')));
    }
    EXPECT_EQ(dropped_log_lines() - before, 6u);
}

TEST(LogQueue, ReturnsQueuedLinesAfterClose) {
    LogQueue queue;
    add(queue, 1);
    queue.close();
    EXPECT_FALSE(queue.add(LogLevel::info, "shop", "actor", "late"));
    EXPECT_EQ("0", take(queue));
    EXPECT_EQ(Code::CLOSED, queue.take(-1).status().code());
}

// REQUIRES: standard error is captured, so it is a file.
void await_standard_error(size_t size) {
    const auto end = std::chrono::steady_clock::now() + std::chrono::seconds(60);
    for (struct stat file{}; fstat(STDERR_FILENO, &file) == 0 && static_cast<size_t>(file.st_size) < size &&
                             std::chrono::steady_clock::now() < end;) {
        std::this_thread::sleep_for(std::chrono::milliseconds(1));
    }
}

TEST(LogQueue, LateWarningsAlsoGoToStandardError) {
    const std::string long_text(1000, 'x');
    testing::internal::CaptureStderr();
    LogQueue queue(kMillisecond);
    EXPECT_TRUE(queue.add(LogLevel::warning, "shop", "actor", "in the logger"));
    const auto held = queue.take(0);
    EXPECT_TRUE(queue.add(LogLevel::info, "shop", "actor", "harmless"));
    EXPECT_TRUE(queue.add(LogLevel::error, "shop", "remote", long_text));
    await_standard_error(long_text.size());
    queue.close();
    const std::string printed = testing::internal::GetCapturedStderr();
    EXPECT_NE(printed.find(" warning shop actor: in the logger\n"), std::string::npos) << printed;
    EXPECT_NE(printed.find(" error shop remote: " + long_text + "\n"), std::string::npos) << printed;
    EXPECT_EQ(printed.find("harmless"), std::string::npos) << printed;
    EXPECT_EQ("harmless", take(queue));
    EXPECT_EQ(long_text, take(queue));
}

TEST(LogQueue, FlushPrintsOnlyUnwrittenWarnings) {
    testing::internal::CaptureStderr();
    LogQueue queue(3600 * kSecond);
    EXPECT_TRUE(queue.add(LogLevel::warning, "shop", "actor", "first"));
    EXPECT_EQ("first", take(queue));
    EXPECT_TRUE(queue.flush());
    EXPECT_TRUE(queue.add(LogLevel::warning, "shop", "actor", "second"));
    const auto held = queue.take(0);
    EXPECT_FALSE(queue.flush());
    const std::string printed = testing::internal::GetCapturedStderr();
    EXPECT_EQ(printed.substr(printed.find(' ') + 1), "warning shop actor: second\n");
}

TEST(LogQueue, FullQueueReturnsWarningsToTheCaller) {
    LogQueue queue;
    add(queue, kMax);
    EXPECT_FALSE(queue.add(LogLevel::warning, "shop", "actor", "no space"));
}

}  // namespace
}  // namespace motet
