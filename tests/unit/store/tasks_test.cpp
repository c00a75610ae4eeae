// What each store does with tasks.
#include "core/base/text.h"
#include "core/store/rules.h"
#include "tests/unit/store/fixture.h"

namespace motet::store {

class StoreTasks : public StoreFixture, public testing::WithParamInterface<const char *> {
  protected:
    using Then = TaskEnd::Then;

    void SetUp() override {
        create(GetParam());
        start(3);
        stop_clock_of_server();
    }

    // Its serial is its data. Without one, it cancels.
    static TaskChange task(const std::string &name, int64_t serial = 0, Millis due = 10, const std::string &key = "a") {
        return std::make_shared<const Task>(Task{kPath, key, 1, name, serial == 0 ? "" : "mail", serial, 5, due, "Send",
                                                 std::to_string(serial), "trace", std::string("\0\xff", 2)});
    }

    static TaskChange with_deadline(const TaskChange &plain, Millis deadline) {
        Task task = *plain;
        task.deadline = deadline;
        task.on_failure = "of the failure";
        task.late = "late" + task.data;
        return std::make_shared<const Task>(task);
    }

    // Returns the numbers of those that wait, are delayed, run, fail and are parked.
    std::string counts() {
        return joined(must(store->queries().survey({}, 100)).tasks, "; ", [](const TasksOfKind &kind) {
            return joined(std::vector{kind.waiting, kind.delayed, kind.running, kind.failing, kind.parked}, " ",
                          [](int64_t count) { return std::to_string(count); });
        });
    }

    TaskExchange request(const std::string &node, int32_t room = 0, std::vector<TaskEnd> ends = {}) {
        return {.node = node,
                .now = now,
                .nonce = ++nonce,
                .lasts = 60'000,
                .ends = ends,
                .offers = {{"mail", room}},
                .failure_type = "Failure"};
    }
    ExchangedTasks exchange(const TaskExchange &with) { return must(store->queries().exchange_tasks(with)); }
    std::string taken(const TaskExchange &with) { return joined(exchange(with).taken, " ", std::mem_fn(&Task::data)); }

    static TaskEnd outcome(Then then, int64_t serial, int64_t run, const std::string &data) {
        return {.then = then, .serial = serial, .run = run, .type = "Sent", .data = data, .origin = "origin"};
    }

    int64_t nonce = 0;
    Millis now = 100;
};

INSTANTIATE_TEST_SUITE_P(, StoreTasks, testing::Values("Memory", "Sqlite", "Postgres"),
                         [](const auto &kind) { return std::string(kind.param); });

TEST_P(StoreTasks, GivesEachDueOneToOneNode) {
    commit({.tasks = {task("a", 1, 30), task("b", 2), task("c", 3), task("d", 4, 500), task("e", 5, 40)}});
    const Task first = exchange(request("x", 1)).taken.at(0);
    EXPECT_EQ(std::tie(first.path, first.key, first.name, first.kind, first.type, first.trace, first.terms),
              std::tuple(kPath, "a", "b", "mail", "Send", "trace", std::string("\0\xff", 2)));
    EXPECT_EQ(std::tie(first.serial, first.started, first.runs, first.attempts), std::tuple(2, 5, 1, 0));
    TaskExchange small = request("y", 9);
    small.most_bytes = 2;
    EXPECT_EQ(taken(small), "3 1");
    TaskExchange rest = request("y", 9);
    rest.lists_own = rest.lists_hosts = true;
    const ExchangedTasks result = exchange(rest);
    EXPECT_EQ(result.next_due, 500);
    EXPECT_EQ(result.own.size(), 3u);
    EXPECT_EQ(joined(result.hosts, " ", [](auto &host) { return host.lasts ? host.node + host.kind : ""; }),
              "xmail ymail");
}

TEST_P(StoreTasks, HasOneOutcomeWhichACancelRemoves) {
    commit({.tasks = {task("a", 1)}});
    (void)taken(request("x", 1));
    (void)taken(request("y", 0, {outcome(Then::fails, 1, 77, "of another run")}));
    EXPECT_EQ(data_of(due()), "");
    (void)taken(request("y", 0, {outcome(Then::succeeds, 1, 77, "first"), outcome(Then::succeeds, 1, 1, "second")}));
    ASSERT_EQ(data_of(due()), "first");
    const Message message = due()[0];
    EXPECT_EQ(std::tie(message.due, message.name, message.origin, message.trace),
              std::tuple(kPost, "a", "origin", "trace"));
    commit({.reminders = {reminder("a", 0, "", Reminder::Change::cancel)}});
    EXPECT_EQ(data_of(due()), "first") << "a reminder can have the name of a task";
    commit({.tasks = {task("a")}, .reminders = {{Reminder::Change::cancel, message}}});
    EXPECT_EQ(data_of(due()), "");
}

TEST_P(StoreTasks, NewOneIsRefusedWhileAnEarlierOneOrItsOutcomeHasItsName) {
    const auto is_refused = [&](const TaskChange &start) {
        const Result<bool> stored =
            store->commits().commit({.claims = claims, .tasks = {start}, .last = last, .new_tasks = {start}});
        last.number += stored.ok() ? 1 : 0;
        return !stored.ok() && stored.status().is_about(subject_of(*start));
    };
    EXPECT_FALSE(is_refused(task("a", 1)));
    EXPECT_TRUE(is_refused(task("a", 2)));
    EXPECT_FALSE(is_refused(task("a", 3, 20, "other")));
    EXPECT_EQ(taken(request("x", 1)), "1");
    EXPECT_TRUE(is_refused(task("a", 4)));
    (void)taken(request("x", 0, {outcome(Then::succeeds, 1, 1, "sent")}));
    EXPECT_TRUE(is_refused(task("a", 5)));
    commit({.handled = {row_of(due().at(0))}});
    EXPECT_FALSE(is_refused(task("a", 6)));
}

TEST_P(StoreTasks, SuccessWithoutAMessageIsNotFollowedByAFailure) {
    commit({.tasks = {task("a", 1)}});
    (void)taken(request("x", 1));
    const TaskEnd of_earlier_run{.then = Then::succeeds, .serial = 1, .run = 77};
    (void)taken(request("y", 0, {of_earlier_run, outcome(Then::fails, 1, 1, "failed")}));
    EXPECT_EQ(data_of(due()), "");
}

TEST_P(StoreTasks, CanceledOneIsReportedAndHasNoOutcome) {
    commit({.tasks = {task("a", 1), task("b", 2), task("a", 3, 10, "other")}});
    EXPECT_EQ(taken(request("x", 1)), "1");
    commit({.tasks = {task("c", 4), task(""), task("a", 5), task("a", 6), task("d", 7), task("d")}});
    const ExchangedTasks result = exchange(request("x", 9, {outcome(Then::succeeds, 1, 1, "late")}));
    EXPECT_EQ(result.canceled, std::vector<int64_t>{1});
    EXPECT_EQ(joined(result.taken, " ", std::mem_fn(&Task::data)), "3 6");
    EXPECT_EQ(data_of(due()), "");
    erase({kPath, "other"});
    EXPECT_EQ(exchange(request("x")).canceled, std::vector<int64_t>{3});
}

TEST_P(StoreTasks, ListHasTheDataOnlyOnRequestAndEndsAtItsSize) {
    const auto listed = [&](const TaskQuery &query) {
        return joined(must(store->admin().list_tasks(query)), " ",
                      [](auto &each) { return each.task.name + each.task.data; });
    };
    commit({.tasks = {task("a", 1), task("b", 22), task("c", 33)}});
    EXPECT_EQ(listed({}), "a b c");
    EXPECT_EQ(listed({.most_bytes = 2}), "a1 b22");
    EXPECT_EQ(listed({.after = 1, .most_bytes = 1, .type_ending = "end"}), "b22");
    EXPECT_EQ(listed({.type_ending = "Sen"}) + listed({.type_ending = ".Send"}), "");
    const KeyView view = must(store->admin().view_key({{kPath, "a"}, 2, 1}));
    EXPECT_EQ(joined(view.tasks, " ", [](auto &each) { return each.task.data + ":" + std::to_string(each.size); }),
              "1:1 :2 :2");
}

TEST_P(StoreTasks, OperatorEndsOnlyThePausesAfterErrorsAndFailsATaskOnce) {
    const auto listed = [&](const TaskQuery &query) {
        return joined(must(store->admin().list_tasks(query)), " ",
                      [](auto &each) { return each.task.name + ":" + each.status; });
    };
    commit({.tasks = {with_deadline(task("a", 1), 9000), task("b", 2), task("c", 3, 5000, "other")}});
    (void)taken(request("x", 2));
    (void)taken(request("x", 0, {{Then::waits, 1, nonce, 5000, 1, 0, "no luck"}, {Then::waits, 2, nonce, 5000}}));
    EXPECT_EQ(listed({.status = "failing"}), "a:delayed");
    EXPECT_EQ(listed({.path = kPath, .key = "other"}), "c:delayed");
    EXPECT_EQ(listed({.after = 1, .most = 1}), "b:delayed");
    EXPECT_EQ(listed({.path = "/user/none"}) + listed({.group = "none"}) + listed({.name = "none"}), "");
    const int64_t serials[] = {1, 2, 3, 4};
    EXPECT_EQ(must(store->admin().retry_tasks(serials, now)), 1);
    EXPECT_EQ(taken(request("x", 9)), "1");
    const Message failure{.type = "Failure", .data = "canceled"};
    EXPECT_EQ(must(store->admin().fail_tasks(serials, failure)), 3);
    EXPECT_EQ(must(store->admin().fail_tasks(serials, failure)), 0);
    EXPECT_EQ(listed({}), "");
    (void)taken(request("x", 0, {outcome(Then::succeeds, 1, nonce, "too late")}));
    EXPECT_EQ(data_of(due()), "canceled");
    EXPECT_EQ(counts(), "0 0 0 0 0");
}

TEST_P(StoreTasks, FailureCountsOnceAndIsSurveyed) {
    commit({.tasks = {task("a", 1), task("b", 2), task("c", 3, 20)}});
    EXPECT_FALSE(must(store->queries().survey({}, 100)).tasks.at(0).has_host);
    (void)taken(request("x", 2));
    const TaskEnd failure{Then::waits, 1, nonce, 100, 1, 0, "no luck"};
    (void)taken(request("x", 0, {failure, failure}));
    const TasksOfKind kind = must(store->queries().survey({}, 100)).tasks.at(0);
    EXPECT_EQ(std::tie(kind.kind, kind.waiting, kind.running, kind.since, kind.has_host),
              std::tuple("mail", 2, 1, 20, true));
    EXPECT_EQ(std::tie(kind.failing, kind.failing_since, kind.error), std::tuple(1, 5, "no luck"));
    EXPECT_EQ(taken(request("y", 1)), "3");
    const Task again = exchange(request("x", 9)).taken.at(0);
    EXPECT_EQ(std::tie(again.runs, again.attempts, again.error), std::tuple(2, 1, "no luck"));
}

TEST_P(StoreTasks, ThoseOfALostNodeAreOrphansUntilTheyGetTheirEnds) {
    commit({.tasks = {task("a", 1), task("b", 2)}});
    (void)taken(request("x", 1));
    const auto report_loss = [&](std::vector<TaskEnd> ends = {}) {
        return exchange({.node = "y", .now = now, .ends = ends, .lost = {"x"}, .lists_hosts = true});
    };
    EXPECT_TRUE(report_loss().orphans.empty());
    now += 60'000;
    EXPECT_EQ(report_loss().hosts.size(), 1u);
    const Task orphan = report_loss().orphans.at(0);
    EXPECT_TRUE(report_loss({{.serial = orphan.serial, .run = orphan.run, .crashes = 1}}).hosts.empty());
    EXPECT_EQ(exchange(request("y", 2)).taken.at(1).crashes, 1);
}

TEST_P(StoreTasks, DeadlineEndsOnlyThoseThatNoNodeHas) {
    commit({.tasks = {with_deadline(task("a", 1), 200), with_deadline(task("b", 2), 200),
                      with_deadline(task("c", 3, 900), 200)}});
    EXPECT_EQ(exchange(request("x", 1)).next_due, 200);
    now = 200;
    EXPECT_EQ(exchange(request("y", 9)).late.size(), 2u);
    (void)taken(request("x", 0, {outcome(Then::succeeds, 1, 1, "done")}));
    EXPECT_EQ(data_of(due()), "late2late3done");
    EXPECT_EQ(due().at(0).origin, "of the failure");
    EXPECT_EQ(counts(), "0 0 0 0 0");
}

TEST_P(StoreTasks, FreePlaceGoesToTheGroupWithTheFewestAndEqualOnesTakeTurns) {
    Batch many;
    for (int serial = 1; serial <= 300; ++serial) {
        many.tasks.push_back(task(std::to_string(serial), serial));
    }
    commit(many);
    EXPECT_EQ(exchange(request("x", 2)).next_due, now) << "some are not ready yet";
    for (int serial = 1; serial <= 5; ++serial) {
        const std::string name = std::to_string(serial);
        commit({.tasks = {task(name, 400 + serial, 20, "b"), task(name, 500 + serial, 20, "c")}});
    }
    EXPECT_EQ(taken(request("y", 4)), "401 402 501 502") << "the first group runs two on another node";
    for (const char *expected : {"403", "503", "404", "504"}) {
        EXPECT_EQ(taken(request("y", 1)), expected) << "its offer says that the others have ended";
    }
    EXPECT_EQ(taken(request("y", 5)), "3 4 5 405 505");
    commit({.tasks = {task("")}});
    EXPECT_EQ(counts(), "0 0 10 0 0");
}

TEST_P(StoreTasks, LimitOfAGroupHoldsForAllNodesAndStartsNoTimerForTheRate) {
    commit({.tasks = {task("a", 1), task("b", 2), task("c", 3), task("a", 4, 10, "other")}});
    TaskExchange strict = request("x", 9);
    strict.offers[0].group_limit = 2;
    EXPECT_EQ(taken(strict), "1 2 4");
    now += 1000;
    TaskExchange other = request("y", 9);
    other.offers[0].spacing = 500'000;
    const ExchangedTasks blocked = exchange(other);
    EXPECT_TRUE(blocked.taken.empty() && blocked.next_due == 0);
    strict.now = now;
    strict.offers[0].groups = {group_of(*task("a", 1))};
    EXPECT_EQ(taken(strict), "3");
}

TEST_P(StoreTasks, GroupsTakeTurnsUpToTheirLimitWhileTheRateLeavesPlacesFree) {
    Batch both;
    for (int serial = 1; serial <= 6; ++serial) {
        const std::string name = std::to_string(serial);
        both.tasks.append_range(std::array{task(name, serial), task(name, 10 + serial, 10, "slow")});
    }
    commit(both);
    std::vector<int64_t> running;  // only the tasks of one group last
    for (const std::string expected : {"1", "11", "2", "12", "3", "13", "4", "5"}) {
        now += 1000;
        TaskExchange slow = request("x", 9);
        slow.offers[0].spacing = 1'000'000;
        slow.offers[0].group_limit = 3;
        slow.offers[0].groups = running;
        EXPECT_EQ(taken(slow), expected);
        if (expected.size() == 2) {
            running.push_back(group_of(*both.tasks.back()));
        }
    }
}

TEST_P(StoreTasks, ManyGroupsWhoseTasksWereCanceledHideNoOther) {
    Batch started, canceled;
    for (int serial = 1; serial <= kMostSorted + 10; ++serial) {
        started.tasks.push_back(task("a", serial, 10, std::to_string(serial)));
        canceled.tasks.push_back(task("a", 0, 10, std::to_string(serial)));
    }
    commit(started);
    EXPECT_EQ(taken(request("x")) + taken(request("x")), "");
    commit(canceled);
    commit({.tasks = {task("a", 999)}});
    EXPECT_EQ(exchange(request("x", 1)).next_due, now);
    EXPECT_EQ(taken(request("x", 1)), "999");
}

TEST_P(StoreTasks, ReleaseThatHasGivenOneBackNeverGetsItAgainAndKeepsItsRate) {
    const auto of_release = [&](const char *release, std::vector<TaskEnd> ends = {}) {
        TaskExchange made = request(release, 9, ends);
        made.offers[0] = {.kind = "mail", .room = 9, .spacing = 60'000'000, .release = release};
        made.offers[0].unused_starts = static_cast<int32_t>(ends.size());
        return made;
    };
    now = 100'000;
    commit({.tasks = {task("a", 1), task("b", 2)}});
    EXPECT_EQ(taken(of_release("#1")), "1");
    const TaskEnd back{.then = Then::returns, .serial = 1, .run = nonce, .error = "unknown", .release = "#1"};
    EXPECT_EQ(taken(of_release("#1", {back})), "2");
    now += 60'000;
    EXPECT_TRUE(exchange(of_release("#1")).backlogged.empty());
    EXPECT_EQ(counts(), "1 0 1 0 0");
    EXPECT_EQ(must(store->queries().survey({}, now)).tasks.at(0).return_reason, "unknown");
    EXPECT_EQ(must(store->admin().retry_tasks(std::vector<int64_t>{1}, now)), 1);
    EXPECT_EQ(taken(of_release("#1")), "1");
    TaskEnd again = back;
    again.run = nonce;
    EXPECT_EQ(taken(of_release("#1", {again})), "");
    EXPECT_EQ(taken(of_release("#12")), "1");
}

TEST_P(StoreTasks, OfferForReturnedOnesGetsNoOther) {
    TaskExchange braked = request("x", 9);
    braked.offers[0].release = "#2";
    braked.offers[0].only_returned = true;
    commit({.tasks = {task("a", 1), task("b", 2)}});
    EXPECT_EQ(taken(braked), "");
    EXPECT_EQ(taken(request("y", 1)), "1");
    const TaskEnd back{.then = Then::returns, .serial = 1, .run = nonce, .error = "unknown", .release = "-"};
    EXPECT_EQ(taken(request("y", 0, {back})), "");
    EXPECT_EQ(taken(braked), "1");
    EXPECT_EQ(taken(request("y", 9)), "2");
}

TEST_P(StoreTasks, LimitAndRateOfOneNodeHoldForAll) {
    commit({.tasks = {task("a", 1), task("b", 2), task("c", 3), task("d", 4)}});
    TaskExchange strict = request("x", 9);
    strict.offers[0].cluster_limit = 2;
    EXPECT_EQ(taken(strict), "1 2");
    EXPECT_EQ(taken(request("y", 9)), "");
    strict.offers[0] = {.kind = "mail", .spacing = 500'000};
    (void)taken(strict);
    now = exchange(request("y", 9)).next_due;
    EXPECT_EQ(now, 600 - kRateSlack / 1000);
    EXPECT_EQ(taken(request("y", 9)), "3");
}

TEST_P(StoreTasks, ParkedOneWaitsForARetry) {
    commit({.tasks = {task("a", 1)}});
    (void)taken(request("x", 1));
    EXPECT_EQ(taken(request("x", 1, {{Then::parks, 1, 1, 0, 5, 0, "no luck"}})), "");
    now = 5000;
    EXPECT_EQ(taken(request("x", 1)), "");
    EXPECT_EQ(counts(), "0 0 0 0 1");
    EXPECT_EQ(must(store->admin().retry({})), 1);
    EXPECT_EQ(exchange(request("x", 1)).taken.at(0).attempts, 0);
}

TEST_P(StoreTasks, NodeThatLeavesReturnsItsOwn) {
    commit({.tasks = {task("a", 1)}});
    (void)taken(request("x", 1));
    EXPECT_TRUE(exchange({.node = "x", .leaves = true, .renews = true, .lists_hosts = true}).hosts.empty());
    EXPECT_EQ(exchange(request("y", 1)).taken.at(0).crashes, 0);
}

TEST_P(StoreTasks, PauseInAForkUntilARetry) {
    if (url.empty()) {
        return;
    }
    commit({.tasks = {task("a", 1), task("a", 2, 10, "other")}});
    (void)taken(request("x", 1));
    EXPECT_EQ(must(store->admin().fork(100)).paused, 2);
    EXPECT_EQ(taken(request("y", 9)), "");
    EXPECT_EQ(must(store->admin().retry({.path = kPath, .key = "other"})), 1);
    EXPECT_EQ(taken(request("y", 9)), "2");
    EXPECT_EQ(must(store->admin().retry({})), 1);
    EXPECT_EQ(taken(request("y", 9)), "1");
}

TEST_P(StoreTasks, ThatAForkHasPausedAreDiscardedWithTheParkedMessages) {
    if (url.empty()) {
        return;
    }
    commit({.tasks = {task("a", 1)}});
    EXPECT_EQ(must(store->admin().discard({.only_parked = true})), 0);
    EXPECT_EQ(must(store->admin().fork(100)).paused, 1);
    EXPECT_EQ(must(store->admin().discard({.only_parked = true})), 1);
    EXPECT_EQ(must(store->admin().retry({})), 0);
}

class PostgresTasks : public StoreTasks {
    void SetUp() override {
        create("Postgres");
        start();
    }
};

TEST_F(PostgresTasks, NodesWithWrongClocksAgreeOnTheTimeThatIsLeft) {
    constexpr Millis kHour = 3'600'000;
    commit({.tasks = {with_deadline(task("a", 1, 0), kHour), task("b", 2, kHour)}});
    now = 1'000'000 * kHour;
    const ExchangedTasks result = exchange(request("x", 9));
    ASSERT_EQ(result.taken.size(), 1u);
    EXPECT_NEAR(result.taken[0].deadline - now, kHour, kHour / 2);
}

}  // namespace motet::store
