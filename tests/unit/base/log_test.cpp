#include "core/base/log.h"

#include <gtest/gtest.h>

#include "core/base/log_queue.h"
#include "core/base/standard_error.h"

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
    log.write(LogLevel::debug, [] { return "written"; }, "/src/cluster/core/local/actor/polled/batch.h");
    log.error("written", "/home/worker/capi/src/system.cpp");
    EXPECT_EQ(queue->take(0).value()->category, "actor");
    EXPECT_EQ(queue->take(0).value()->category, "system");
    EXPECT_FALSE(queue->take(0).ok());
    for (const auto &[file, category] : {std::pair{"core/durable/task/task_runner.cpp", "store"},
                                         {"core/durable/writer/commit/committer.cpp", "store"},
                                         {"core/sharding/handover/handover.cpp", "partition"},
                                         {"core/features/map/replica.cpp", "map"}}) {
        log.error("written", file);
        EXPECT_EQ(queue->take(0).value()->category, category) << file;
    }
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

TEST(Log, LinesHaveUtcAsTextAndAsJson) {
    const LogLine line{LogLevel::warning, 86'400 * kSecond + 5 * kMillisecond, "S", "actor", "a \"b\"\n\xff"};
    EXPECT_EQ(format_log_line(line), "1970-01-02T00:00:00.005Z warning S actor: a \"b\"\n\xff\n");
    set_log_format(LogFormat::json);
    const std::string json = format_log_line({line.level, line.time, "S", "actor", "a \"b\"\n"});
    set_log_format(LogFormat::text);
    EXPECT_EQ(json, R"({"time":"1970-01-02T00:00:00.005Z","level":"warning","system":"S","category":"actor",)"
                    R"("message":"a \"b\"\n"})"
                    "\n");
}

TEST(Log, SubjectsThatDifferInNumbersAreCounted) {
    Logger log("S", LogLevel::off);
    int admitted = 0;
    for (int i = 0; i < 1000; ++i) {
        const std::string subject = "no order " + std::to_string(i) + " of a" + std::to_string(i) + "-f";
        admitted += log.admit(LogLevel::error, {"failures", subject}, kSecond) ? 1 : 0;
    }
    EXPECT_EQ(admitted, 10);
    EXPECT_TRUE(log.admit(LogLevel::error, {"failures", "no stock"}, kSecond));
    log.summarize(60 * kSecond);
    EXPECT_TRUE(log.recent().empty());
    log.summarize(61 * kSecond);
    log.summarize(INT64_MAX);
    ASSERT_EQ(log.recent().size(), 1u);
    EXPECT_EQ(log.recent()[0].level, LogLevel::error);
    EXPECT_EQ(log.recent()[0].text, "990 more failures were not logged, such as: no order 10 of a10-f");
    EXPECT_EQ(log.admit(LogLevel::error, {"failures", "no order 1 of a1-f"}, 61 * kSecond), "");
}

TEST(Log, ManySubjectsUseUpOnlyTheirOwnGroup) {
    Logger log("S", LogLevel::off);
    int admitted = 0;
    for (size_t size = 1; size <= 200; ++size) {
        admitted += log.admit(LogLevel::info, {"failures", std::string(size, 'x')}, 0) ? 1 : 0;
    }
    EXPECT_EQ(admitted, 30);
    EXPECT_TRUE(log.admit(LogLevel::info, {"losses", "y"}, 0));
    log.summarize(INT64_MAX);
    EXPECT_TRUE(log.recent().at(0).text.starts_with("170 more failures"));
}

TEST(Log, RareLinesNeverReachTheLimit) {
    Logger log("S", LogLevel::off);
    for (int hour = 0; hour < 30; ++hour) {
        EXPECT_EQ(log.admit("peers", hour * 3600 * kSecond), "");
    }
}

TEST(Log, KeepsTheLastLinesWhateverTheLevelIs) {
    const auto queue = std::make_shared<LogQueue>();
    Logger log("S", LogLevel::off, queue);
    log.debug("a detail");
    log.info(std::string(299, 'x') + "\u00e4", "core/cluster/driver/cluster.cpp");
    for (int i = 0; i < 1000; ++i) {
        log.warning(std::to_string(i));
    }
    const std::vector<LogLine> lines = log.recent();
    ASSERT_EQ(lines.size(), 100u);
    EXPECT_EQ(lines[0].text, std::string(299, 'x')) << "other categories do not displace it";
    EXPECT_EQ(lines[1].text, "901");
    EXPECT_EQ(lines.back().text, "999");
    EXPECT_FALSE(queue->take(0).ok());
}

}  // namespace
}  // namespace motet
