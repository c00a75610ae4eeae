#include "core/base/log_queue.h"

#include <gtest/gtest.h>

namespace motet {
namespace {

constexpr size_t kMost = 10'000;  // lines that can wait

void add(LogQueue &queue, size_t count) {
    for (size_t i = 0; i < count; ++i) {
        ASSERT_TRUE(queue.add(LogLevel::info, "shop", "actor", std::to_string(i)));
    }
}

std::string take(LogQueue &queue) {
    const Result<LogLine> line = queue.take(0);
    return line.ok() ? line.value().text : line.status().message();
}

TEST(LogQueue, ReportsTheNumberOfDroppedLines) {
    LogQueue queue;
    add(queue, kMost + 3);
    EXPECT_EQ("0", take(queue));
    add(queue, 1);  // dropped too, because the line about dropped lines takes the free place
    EXPECT_EQ("1", take(queue));
    add(queue, 1);
    for (size_t i = 2; i < kMost; ++i) {
        EXPECT_EQ(std::to_string(i), take(queue));
    }
    const Result<LogLine> lost = queue.take(0);
    ASSERT_TRUE(lost.ok());
    EXPECT_EQ(LogLevel::warning, lost.value().level);
    EXPECT_EQ(0u, lost.value().text.find("4 lines"));
    EXPECT_EQ("0", take(queue));
    EXPECT_EQ(Code::TIMEOUT, queue.take(0).status().code());
}

TEST(LogQueue, IsBoundedInBytes) {
    LogQueue queue;
    const uint64_t before = dropped_log_lines();
    for (int i = 0; i < 10; ++i) {
        ASSERT_TRUE(queue.add(LogLevel::info, "shop", "actor", std::string(kMostLogBytes / 4, 'x')));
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

}  // namespace
}  // namespace motet
