#include "core/local/actor/lifecycle/supervisor.h"

#include <gtest/gtest.h>

namespace motet {
namespace supervisor_test {

using Decision = Supervisor::Decision;

Decision decide(const Supervision &settings, FailedAt at = FailedAt::work, Code code = Code::FAILED) {
    return Supervisor(settings).decide(code, at);
}

TEST(Supervisor, DirectiveOfTheCodeComesFirst) {
    const Supervision settings{.directive = Directive::escalate, .by_code = {{Code::TIMEOUT, Directive::resume}}};
    EXPECT_EQ(decide(settings), Decision{Directive::escalate});
    EXPECT_EQ(decide(settings, FailedAt::work, Code::TIMEOUT), Decision{Directive::resume});
}

TEST(Supervisor, UnhandledTerminatedStopsByDefault) {
    EXPECT_EQ(decide({}), Decision{Directive::restart});
    EXPECT_EQ(decide({}, FailedAt::work, Code::UNHANDLED), Decision{Directive::stop});
    EXPECT_EQ(decide({.by_code = {{Code::UNHANDLED, Directive::restart}}}, FailedAt::work, Code::UNHANDLED),
              Decision{Directive::restart});
}

TEST(Supervisor, KilledActorIsStopped) {
    EXPECT_EQ(decide({.directive = Directive::resume}, FailedAt::kill), Decision{Directive::stop});
}

TEST(Supervisor, FailedStartIsRetriedOnlyWithAPause) {
    EXPECT_EQ(decide({.max_retries = 3}, FailedAt::start), Decision{Directive::stop});
    EXPECT_EQ(decide({.directive = Directive::escalate}, FailedAt::start), Decision{Directive::stop});
    EXPECT_EQ(decide({.backoff = {.least = kSecond}}, FailedAt::start), Decision{Directive::restart});
}

TEST(Supervisor, FailedRestartNeedsAPauseOrALimit) {
    EXPECT_EQ(decide({}, FailedAt::restart), Decision{Directive::stop});
    EXPECT_EQ(decide({.max_retries = 3}, FailedAt::restart), Decision{Directive::restart});
    EXPECT_EQ(decide({.backoff = {.least = kSecond}}, FailedAt::restart), Decision{Directive::restart});
}

TEST(Supervisor, AllForOneAppliesToRestartAndStop) {
    EXPECT_EQ(decide({.all_for_one = true}), (Decision{Directive::restart, true}));
    EXPECT_EQ(decide({.directive = Directive::stop, .all_for_one = true}), (Decision{Directive::stop, true}));
    const Supervision resume{.directive = Directive::resume, .all_for_one = true};
    EXPECT_EQ(decide(resume), Decision{Directive::resume});
    EXPECT_EQ(decide(resume, FailedAt::restart), Decision{Directive::restart});
}

TEST(Supervisor, WindowOpensWithItsFirstRestart) {
    const Supervision settings{.max_retries = 2, .within = 10 * kSecond};
    const Supervisor supervisor(settings);
    RestartHistory history;
    EXPECT_TRUE(supervisor.count_restart(history, 5 * kSecond));
    EXPECT_TRUE(supervisor.count_restart(history, 14 * kSecond));
    EXPECT_FALSE(supervisor.count_restart(history, 15 * kSecond));
    EXPECT_TRUE(supervisor.count_restart(history, 15 * kSecond + 1));
}

TEST(Supervisor, WindowAloneAllowsOneRestart) {
    const Supervision settings{.within = kSecond};
    RestartHistory history;
    EXPECT_TRUE(Supervisor(settings).count_restart(history, 0));
    EXPECT_FALSE(Supervisor(settings).count_restart(history, kSecond));
}

TEST(Supervisor, LimitAloneNeverEnds) {
    const Supervision settings{.max_retries = 1};
    RestartHistory history;
    EXPECT_TRUE(Supervisor(settings).count_restart(history, 0));
    EXPECT_FALSE(Supervisor(settings).count_restart(history, 1'000'000 * kSecond));
}

TEST(Supervisor, PauseDoublesUpToItsLimit) {
    const Supervision settings{.backoff = {.least = kSecond, .most = 5 * kSecond}};
    FailureHistory history;
    for (const Nanos seconds : {1, 2, 4, 5, 5}) {
        EXPECT_EQ(Supervisor(settings).count_failure(history, history.pause_end, 1), seconds * kSecond);
    }
}

TEST(Supervisor, PauseIsResetAfterWorkWithoutFailure) {
    const Supervision settings{.backoff = {.least = kSecond, .most = 5 * kSecond}};
    const Supervisor supervisor(settings);
    FailureHistory history;
    EXPECT_EQ(supervisor.count_failure(history, 0, 0), kSecond);
    EXPECT_EQ(supervisor.count_failure(history, 4 * kSecond, 0), 2 * kSecond);
    EXPECT_EQ(supervisor.count_failure(history, 9 * kSecond + 1, 0), kSecond);
}

TEST(Supervisor, ChanceLengthensThePause) {
    const Supervision settings{.backoff = {.least = kSecond, .random = 0.5}};
    FailureHistory history;
    EXPECT_EQ(Supervisor(settings).count_failure(history, 0, 0.5), 1250 * kMillisecond);
}

}  // namespace supervisor_test
}  // namespace motet
