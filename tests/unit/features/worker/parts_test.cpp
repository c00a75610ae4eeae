// The parts of worker processes that need no process. tests/polyglot/workers_test.py has real ones.
#include <gtest/gtest.h>
#include <sys/socket.h>

#include "core/features/worker/channel.h"
#include "core/features/worker/command.h"
#include "core/features/worker/output_lines.h"
#include "core/features/worker/pace.h"
#include "core/features/worker/report_ring.h"
#include "core/features/worker/worker_health.h"
#include "core/features/worker/worker_problems.h"

namespace motet {
namespace {

using Words = std::vector<std::string>;

TEST(Command, IsSplitAsInAShell) {
    EXPECT_EQ(split_command("  python  a.py\t-v\n"), (Words{"python", "a.py", "-v"}));
    EXPECT_EQ(split_command(R"('a b' "c d" e\ f '' g"h"'i')"), (Words{"a b", "c d", "e f", "", "ghi"}));
    EXPECT_EQ(split_command(R"('\' "\"\\\n" 'it'"'"'s' $HOME *)"), (Words{"\\", "\"\\\\n", "it's", "$HOME", "*"}));
    EXPECT_EQ(split_command(" "), Words());
}

TEST(Command, WithAnOpenQuoteIsRejected) {
    for (const char *text : {"a 'b", "a \"b", "a\\", "\"a\\\""}) {
        EXPECT_EQ(split_command(text), std::nullopt) << text;
    }
}

TEST(Command, IsSearchedInItsOwnPath) {
    Command command{.words = {"sh"}, .environment = {{"PATH", "/nowhere:bin"}}, .directory = "/"};
    ASSERT_TRUE(command.resolve().ok());
    EXPECT_EQ(command.file, "/bin/sh");
    command.environment["PATH"] = "/nowhere";
    EXPECT_EQ(command.resolve().code(), Code::NOT_FOUND);
}

TEST(OutputLines, JoinPiecesAndCutLongLines) {
    OutputLines lines;
    const std::string longest(OutputLines::kMaxLine, 'x');
    EXPECT_EQ(lines.add("a\nb", 0), Words{"a"});
    EXPECT_EQ(lines.add("c\n" + longest + "\n" + longest + "y", 0), (Words{"bc", longest, longest}));
    EXPECT_EQ(lines.finish(), Words{"y"});
}

TEST(OutputLines, AboveTheRateAreCounted) {
    OutputLines lines;
    EXPECT_EQ(lines.add(std::string(1002, '\n'), 0).size(), 1000u);
    EXPECT_EQ(lines.add("late\n", kSecond - 1), Words());
    EXPECT_EQ(lines.add("next\n", kSecond), (Words{"(3 lines were dropped; the limit is 1000 per second)", "next"}));
    EXPECT_EQ(lines.finish(), Words());
}

TEST(OutputLines, ShowProgressOnceASecond) {
    OutputLines lines;
    EXPECT_EQ(lines.add("a\r\n\r1%\r2%", 0), (Words{"a", "2%"}));
    EXPECT_EQ(lines.report_at(), std::nullopt);
    EXPECT_EQ(lines.add("\r3%\r4%\r", 1), Words());
    EXPECT_EQ(lines.report_at(), kSecond);
    EXPECT_EQ(lines.add("", kSecond), Words{"4%"});
    EXPECT_EQ(lines.add("\n\r5%\n", kSecond), Words{"5%"});
}

TEST(WorkerHealth, SilenceFailsButOwnPauseDoesNot) {
    const WorkerSettings settings;
    WorkerHealth health(settings, 0);
    health.advance(0);
    health.advance(3600 * kSecond);
    EXPECT_EQ(health.failure(), "");
    health.on_heartbeat({}, 0);
    for (int second = 1; second <= 10; ++second) {
        EXPECT_EQ(health.failure(), "");
        health.advance((3600 + second) * kSecond);
    }
    EXPECT_NE(health.failure().find("process.heartbeat-timeout"), std::string::npos);
}

TEST(WorkerHealth, OldHandlerFailsDespiteHeartbeats) {
    WorkerSettings settings;
    settings.handler_timeout = kSecond;
    WorkerHealth health(settings, 0);
    health.on_heartbeat({.handler_age = kSecond - 1}, 0);
    EXPECT_EQ(health.failure(), "");
    health.on_heartbeat({.handler_age = kSecond}, 0);
    EXPECT_NE(health.failure().find("process.handler-timeout"), std::string::npos);
}

TEST(WorkerHealth, OldHandlerOfATaskFailsOnlyWhenItsCallerHasGivenUp) {
    WorkerSettings settings;
    settings.handler_timeout = kSecond;
    settings.spares_awaited = true;
    WorkerHealth health(settings, 0);
    health.on_heartbeat({.handler_age = 5 * kSecond, .is_awaited = true}, 0);
    EXPECT_EQ(health.failure(), "");
    health.on_heartbeat({.handler_age = 5 * kSecond}, 0);
    EXPECT_NE(health.failure(), "");
}

TEST(WorkerHealth, JobThatNeverArrivesFails) {
    const WorkerSettings settings;
    WorkerHealth health(settings, 0);
    for (Nanos now = 0; now <= WorkerHealth::kArrivalTimeout; now += kSecond) {
        EXPECT_EQ(health.failure(), "");
        health.advance(now);
        health.on_heartbeat({.arrived = 4}, 5);
    }
    EXPECT_NE(health.failure(), "");
}

TEST(WorkerHealth, WearsByMessagesWithJitter) {
    WorkerSettings settings;
    settings.max_messages = 100;
    WorkerHealth health(settings, 0.5);
    for (int job = 0; job < 105; ++job) {
        EXPECT_EQ(health.wear(), "");
        health.on_jobs_ended(job + 1);
    }
    EXPECT_NE(health.wear(), "");
}

TEST(WorkerHealth, WearsByMemoryOnlyAfterAJob) {
    WorkerSettings settings;
    settings.max_memory = 1000;
    WorkerHealth health(settings, 0);
    health.on_heartbeat({.memory = 1001}, 0);
    EXPECT_EQ(health.wear(), "");
    health.on_jobs_ended(1);
    EXPECT_NE(health.wear(), "");
}

TEST(Pace, FollowsTheJobsThatFinish) {
    Pace pace;
    EXPECT_EQ(pace.update(kSecond, 0), 1);
    EXPECT_EQ(pace.update(kSecond + Pace::kPeriod / 2, 20), 1);
    EXPECT_EQ(pace.update(kSecond + Pace::kPeriod, 40), 40);
    EXPECT_EQ(pace.update(kSecond + 2 * Pace::kPeriod, 1'000'000), Pace::kMax);
    EXPECT_EQ(pace.update(2 * kSecond, 1'000'200), 1);  // each has taken 5 ms
    EXPECT_EQ(pace.update(3 * kSecond, 0), 1);          // another process
}

struct ReportRingTest : testing::Test {
    void SetUp() override {
        Channel to_worker;
        Channel to_parent;
        ASSERT_TRUE(Channel::open(to_worker, to_parent).ok());
        const Result<Descriptor> created = ReportRing::create_file();
        ASSERT_TRUE(created.ok() && parent.map(created.value()).ok());
        ASSERT_TRUE(to_worker.send({"settings"}, created.value().get()));
        ASSERT_EQ(to_parent.receive(&file), Words{"settings"});
        ASSERT_TRUE(worker.map(file).ok());
    }

    Descriptor file;
    ReportRing parent;
    ReportRing worker;
};

TEST_F(ReportRingTest, KeepsTheOrderAndOverwritesNothing) {
    const auto report = [](int64_t number) {
        return JobReport{static_cast<JobReport::Kind>(number % 4), number, static_cast<CallOutcome>(number % 3)};
    };
    int64_t written = 0;
    while (worker.write(report(written))) {
        ++written;
    }
    EXPECT_EQ(written, ReportRing::kCapacity);
    for (int64_t read = 0; read < 10'000; ++read) {
        ASSERT_EQ(parent.read(), report(read));
        ASSERT_TRUE(worker.write(report(written++)));
        ASSERT_FALSE(worker.write(report(0)));
    }
}

TEST_F(ReportRingTest, SignalsOnceForEachRequest) {
    EXPECT_FALSE(worker.take_request());
    EXPECT_TRUE(parent.request_signal());
    EXPECT_TRUE(worker.write({JobReport::Kind::ended, 1}));
    EXPECT_TRUE(worker.take_request());
    EXPECT_FALSE(worker.take_request());
    EXPECT_FALSE(parent.request_signal());
    EXPECT_TRUE(parent.read());
    EXPECT_FALSE(parent.read());
    EXPECT_TRUE(parent.request_signal());
}

TEST_F(ReportRingTest, CannotBeShrunkByTheWorker) {
    EXPECT_NE(ftruncate(file.get(), 0), 0);
    EXPECT_EQ(ReportRing().map(Descriptor()).code(), Code::IO);
}

TEST(Channel, CarriesWordsUntilItsEnd) {
    Channel parent;
    Channel worker;
    ASSERT_TRUE(Channel::open(parent, worker).ok());
    EXPECT_EQ(worker.receive(), Words());
    const Words packet = {"create", "", std::string("a\0b", 3)};
    EXPECT_TRUE(parent.send(packet));
    EXPECT_FALSE(parent.send({std::string(Channel::kMaxPacket, 'x')}));
    parent.end_stream();
    EXPECT_EQ(worker.receive(), packet);
    EXPECT_EQ(worker.receive(), std::nullopt);
}

TEST(WorkerProblems, ManyLargeOnesFitIntoTheChannel) {
    const std::string large(100'000, 'x');
    Channel parent;
    Channel worker;
    ASSERT_TRUE(Channel::open(parent, worker).ok());
    ASSERT_TRUE(worker.send(
        pack_problems(std::vector<Problem>(10, {ProblemKind::stuck, large, {}, kSecond, large, large, large}))));
    EXPECT_EQ(unpack_problems(parent.receive().value(), {}).size(), kMaxProblemsOfGroup);
}

TEST(WorkerProblems, OtherKindsAndIncompleteOnesAreLeftOut) {
    EXPECT_EQ(pack_problems({{ProblemKind::paused, "text"}}), pack_problems({}));
    EXPECT_TRUE(unpack_problems({"problems", "unreachable", "text", "1", "", "", "", "stuck", "text"}, {}).empty());
}

TEST(Channel, IgnoresMalformedPackets) {
    Channel parent;
    Channel worker;
    ASSERT_TRUE(Channel::open(parent, worker).ok());
    for (const std::string &bytes : Words{"a",
                                          "\xff\xff\xff\xff"
                                          "abc",
                                          std::string("\1\0\0\0ab", 6)}) {
        ASSERT_GT(send(worker.descriptor(), bytes.data(), bytes.size(), 0), 0);
        EXPECT_EQ(parent.receive(), Words());
    }
}

}  // namespace
}  // namespace motet
