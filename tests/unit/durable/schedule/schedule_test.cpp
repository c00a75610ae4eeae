#include "core/durable/schedule/schedule.h"

#include <cstdlib>
#include <ctime>
#include <filesystem>
#include <string>
#include <vector>

#include <gtest/gtest.h>

namespace motet::durable {
namespace {

store::Millis utc(int year, int month, int day, int hour = 0, int minute = 0) {
    std::tm time{};
    time.tm_year = year - 1900;
    time.tm_mon = month - 1;
    time.tm_mday = day;
    time.tm_hour = hour;
    time.tm_min = minute;
    return store::Millis{timegm(&time)} * 1000;
}

store::Millis first_due(const std::string &schedule, store::Millis now) {
    const Result<FirstTime> first = first_time(schedule, now);
    EXPECT_TRUE(first.ok()) << first.status().message();
    return first.ok() ? first.value().due : INT64_MAX;
}

void expect_bad_schedule(const std::string &schedule, const std::string &reason) {
    const Result<FirstTime> first = first_time(schedule, utc(2026, 1, 1));
    EXPECT_EQ(first.status().code(), Code::BAD_VALUE) << schedule;
    EXPECT_NE(first.status().message().find(reason), std::string::npos) << first.status().message();
}

TEST(ScheduleTest, SingleTimesDoNotRepeat) {
    EXPECT_EQ(first_due("after 90s", 5000), 95'000);
    EXPECT_EQ(first_due("after 31536000001ms", 5000), 31'536'005'001);
    EXPECT_EQ(first_due("after 1us", 5000), 5001);
    EXPECT_EQ(first_due("at 7s", 5000), 7000);
    EXPECT_EQ(first_due("at 1798761600000000001ns", 5000), 1'798'761'600'001);
    EXPECT_EQ(first_due("at 253402300799999ms", 5000), 253'402'300'799'999);
    EXPECT_EQ(first_due("at -1ms", 5000), 5000);
    EXPECT_GT(first_due("after 0ms", 0), store::kOverdue);
    EXPECT_FALSE(first_time("after 1s", 5000).value().repeats);
    EXPECT_FALSE(next_time("after 1s", 5000, 5000).ok());
}

TEST(ScheduleTest, StartIsDueAtEachClaim) {
    EXPECT_EQ(first_due("start", 5000), store::kAtClaim);
    EXPECT_TRUE(first_time("start", 5000).value().repeats);
    EXPECT_EQ(next_time("start", store::kOverdue, 5000).value(), store::kAtClaim);
}

TEST(ScheduleTest, MissedTimesAreLeftOut) {
    const store::Millis due = utc(2026, 1, 1), week_later = utc(2026, 1, 8);
    EXPECT_EQ(first_due("every 1000ms", due), due + 1000);
    EXPECT_EQ(next_time("every 1s", due, week_later + 300).value(), week_later + 1000);
    EXPECT_EQ(next_time("cron * * * * * UTC", due, week_later).value(), week_later + 60'000);
}

TEST(ScheduleTest, ClockThatWentBackRepeatsNoTime) {
    EXPECT_EQ(next_time("every 1s", 9000, 5000).value(), 10'000);
    EXPECT_EQ(next_time("cron 0 0 * * * UTC", utc(2026, 1, 5), utc(2026, 1, 1)).value(), utc(2026, 1, 6));
}

TEST(ScheduleTest, DailyCronRunsOnceOnEachDayOfAYear) {
    const std::string daily = "cron 30 2 * * * Europe/Berlin";
    int runs = 0;
    for (store::Millis due = first_due(daily, utc(2026, 1, 1)); due < utc(2027, 1, 1); ++runs) {
        due = next_time(daily, due, due).value();
    }
    EXPECT_EQ(runs, 365);
    EXPECT_EQ(first_due(daily, utc(2026, 3, 29)), utc(2026, 3, 29, 1, 0));
    EXPECT_EQ(first_due(daily, utc(2026, 10, 25)), utc(2026, 10, 25, 0, 30));
    EXPECT_EQ(first_due(daily, utc(2026, 10, 25, 1, 10)), utc(2026, 10, 26, 1, 30));
}

// Returns the runs after a time, as minutes since then.
std::vector<int64_t> minutes_of_runs(const std::string &cron, store::Millis from, size_t count) {
    std::vector<int64_t> minutes;
    for (store::Millis due = from; minutes.size() < count; minutes.push_back((due - from) / 60'000)) {
        due = first_due("cron " + cron, due);
    }
    return minutes;
}

TEST(ScheduleTest, CronWithAStarFollowsTheClockWhenThatChanges) {
    using Minutes = std::vector<int64_t>;
    const store::Millis autumn = utc(2026, 10, 24, 23), spring = utc(2026, 3, 29);  // both 01:00 in Berlin
    EXPECT_EQ(minutes_of_runs("*/30 * * * * Europe/Berlin", autumn, 7), (Minutes{30, 60, 90, 120, 150, 180, 210}));
    EXPECT_EQ(minutes_of_runs("10 * * * * Europe/Berlin", autumn, 4), (Minutes{10, 70, 130, 190}));
    EXPECT_EQ(minutes_of_runs("*/30 2 * * * Europe/Berlin", autumn, 5), (Minutes{60, 90, 120, 150, 1560}));
    EXPECT_EQ(minutes_of_runs("0,30 2 * * * Europe/Berlin", autumn, 3), (Minutes{60, 90, 1560}));
    EXPECT_EQ(minutes_of_runs("10 * * * * Europe/Berlin", spring, 3), (Minutes{10, 70, 130}));
    EXPECT_EQ(minutes_of_runs("*/30 2 * * * Europe/Berlin", spring, 1), Minutes{1440});
    EXPECT_EQ(minutes_of_runs("0,30 2 * * * Europe/Berlin", spring, 2), (Minutes{60, 1440}));
}

TEST(ScheduleTest, CronOfEveryMinuteHasNoPauseInAnyZone) {
    for (const auto &[zone, change] : {std::pair("America/New_York", utc(2026, 11, 1, 6)),
                                       {"America/New_York", utc(2026, 3, 8, 7)},
                                       {"Australia/Lord_Howe", utc(2026, 4, 4, 15)},   // by half an hour
                                       {"America/Santiago", utc(2026, 4, 5, 3)},       // into the day before
                                       {"Antarctica/Troll", utc(2026, 10, 25, 1)}}) {  // by two hours
        for (store::Millis now = change - 3 * 3'600'000; now < change + 3 * 3'600'000; now += 30'000) {
            ASSERT_EQ(first_due(std::string("cron * * * * * ") + zone, now), now - now % 60'000 + 60'000) << zone;
        }
    }
}

TEST(ScheduleTest, FixedTimeOfASkippedDayDoesNotRun) {  // Samoa had no December 30 in 2011
    EXPECT_EQ(first_due("cron 0 9 * * * Pacific/Apia", utc(2011, 12, 29, 20)), utc(2011, 12, 30, 19));
}

TEST(ScheduleTest, ZoneThatIsInstalledLaterIsFound) {
    std::string folder = testing::TempDir() + "motet-zones-XXXXXX";
    ASSERT_NE(mkdtemp(folder.data()), nullptr);
    setenv("TZDIR", folder.c_str(), 1);
    const std::string name = "Later" + folder.substr(folder.size() - 6);
    expect_bad_schedule("cron 0 9 * * * " + name, "no time zone");
    std::filesystem::copy_file("/usr/share/zoneinfo/Asia/Tokyo", folder + "/" + name);
    EXPECT_EQ(first_due("cron 0 9 * * * " + name, utc(2026, 1, 1, 1)), utc(2026, 1, 2));
    unsetenv("TZDIR");
    std::filesystem::remove_all(folder);
}

TEST(ScheduleTest, CronHasListsRangesStepsAndNames) {
    const store::Millis thursday = utc(2026, 1, 1, 12, 7);
    EXPECT_EQ(first_due("cron */15 * * * * UTC", thursday), utc(2026, 1, 1, 12, 15));
    EXPECT_EQ(first_due("cron 5/20 * * * * UTC", thursday), utc(2026, 1, 1, 12, 25));
    EXPECT_EQ(first_due("cron 08  3,9-17/5 * * * UTC", thursday), utc(2026, 1, 1, 14, 8));
    EXPECT_EQ(first_due("cron 0 0 * MAR mon-Fri UTC", thursday), utc(2026, 3, 2));
    EXPECT_EQ(first_due("cron 0 0 * * sat-sun UTC", utc(2026, 1, 3)), utc(2026, 1, 4));
    EXPECT_EQ(first_due("cron 0 0 * * 0 UTC", thursday), utc(2026, 1, 4));
    EXPECT_EQ(first_due("cron 0 0 * * 7 UTC", thursday), utc(2026, 1, 4));
    EXPECT_EQ(first_due("cron 0 0 29 2 * UTC", utc(2096, 3, 1)), utc(2104, 2, 29));
}

TEST(ScheduleTest, DayOrWeekdayMatchesIfBothAreGiven) {
    EXPECT_EQ(first_due("cron 0 0 13 * fri UTC", utc(2026, 1, 1)), utc(2026, 1, 2));
    EXPECT_EQ(first_due("cron 0 0 13 * fri UTC", utc(2026, 1, 10)), utc(2026, 1, 13));
    EXPECT_EQ(first_due("cron 0 0 */2 * fri UTC", utc(2026, 1, 1)), utc(2026, 1, 9));
}

TEST(ScheduleTest, TimeInThePastMeansNow) { EXPECT_EQ(first_due("after -5ms", utc(2026, 1, 1)), utc(2026, 1, 1)); }

TEST(ScheduleTest, BadScheduleNamesWhatIsAccepted) {
    for (const std::string schedule : {"", "daily", "start now"}) {
        expect_bad_schedule(schedule, "every 10m");
    }
    expect_bad_schedule("after 99999999999999999999ms", "duration");
    expect_bad_schedule("every 0ms", "1ms or more");
    expect_bad_schedule("at 9223372036854775806d", "9999");
    expect_bad_schedule("at 1798761600000", "with its unit");
    expect_bad_schedule("cron * * * * *", "time zone");
    expect_bad_schedule("cron 0 * * * * * UTC", "minute, hour");
    expect_bad_schedule("cron 0 0 30 feb * UTC", "such a day");
    for (const std::string minute : {"60", "-1", "5-", "9-3", "1,", "*/0", "*/90", "*-5", "mon"}) {
        expect_bad_schedule("cron " + minute + " * * * * UTC", "0 to 59");
    }
}

TEST(ScheduleTest, ZoneCannotNameAnotherFile) {
    for (const std::string zone :
         {"/usr/share/zoneinfo/UTC", "Etc/../UTC", "file:UTC", "localtime", "Europe", "Mars"}) {
        expect_bad_schedule("cron * * * * * " + zone, "no time zone");
    }
}

}  // namespace
}  // namespace motet::durable
