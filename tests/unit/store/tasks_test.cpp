// What each store does with tasks.
#include "core/base/text.h"
#include "tests/unit/store/fixture.h"

namespace motet::store {

class StoreTasks : public StoreFixture, public testing::WithParamInterface<const char *> {
  protected:
    using Then = TaskEnd::Then;
    using Suspects = TaskExchange::Suspects;

    void SetUp() override {
        create(GetParam());
        start(3);
    }

    // Its serial is its data. Without one, it cancels.
    static TaskChange task(const std::string &name, int64_t serial = 0, Millis due = 10, const std::string &key = "a") {
        return std::make_shared<const Task>(Task{kPath, key, 1, name, serial == 0 ? "" : "mail", serial, 5, due, "Send",
                                                 std::to_string(serial), "trace", std::string("\0\xff", 2)});
    }

    TaskExchange request(const std::string &node, int32_t room = 0, std::vector<TaskEnd> ends = {}) {
        return {.node = node, .now = 100, .nonce = ++nonce, .lasts = 60'000, .ends = ends, .offers = {{"mail", room}}};
    }
    ExchangedTasks exchange(const TaskExchange &with) { return must(store->queries().exchange_tasks(with)); }
    std::string taken(const TaskExchange &with) { return joined(exchange(with).taken, " ", std::mem_fn(&Task::data)); }

    static TaskEnd outcome(Then then, int64_t serial, int64_t run, const std::string &data) {
        return {.then = then, .serial = serial, .run = run, .type = "Sent", .data = data, .origin = "origin"};
    }

    int64_t nonce = 0;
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

TEST_P(StoreTasks, OutcomeReplacesTheTimeoutOnce) {
    Reminder timeout = reminder("a", 50, "late");
    timeout.message.origin = "of the timeout";
    timeout.message.is_of_task = true;
    commit({.tasks = {task("a", 1)}, .reminders = {timeout}});
    EXPECT_EQ(due().at(0).origin, "of the timeout");
    (void)taken(request("x", 1));
    (void)taken(request("y", 0, {outcome(Then::fails, 1, 77, "of another run")}));
    EXPECT_EQ(data_of(due()), "late");
    (void)taken(request("y", 0, {outcome(Then::succeeds, 1, 77, "first"), outcome(Then::succeeds, 1, 1, "second")}));
    ASSERT_EQ(data_of(due()), "first");
    const Message message = due()[0];
    EXPECT_EQ(std::tie(message.due, message.name, message.origin, message.trace),
              std::tuple(kPost, "a", "origin", "trace"));
    commit({.reminders = {reminder("a", 0, "", Reminder::Change::cancel)}});
    EXPECT_EQ(data_of(due()), "first") << "a reminder can have the name of a task";
    commit({.tasks = {task("a")}, .reminders = {{Reminder::Change::cancel, timeout.message}}});
    EXPECT_EQ(data_of(due()), "");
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

TEST_P(StoreTasks, FailureCountsOnceAndIsSurveyed) {
    commit({.tasks = {task("a", 1), task("b", 2), task("c", 3, 20)}});
    EXPECT_FALSE(must(store->queries().survey({}, 100)).tasks.at(0).has_host);
    (void)taken(request("x", 2));
    const TaskEnd failure{Then::waits, 1, nonce, 60, 1, 0, "no luck"};
    (void)taken(request("x", 0, {failure, failure}));
    const TasksOfKind kind = must(store->queries().survey({}, 100)).tasks.at(0);
    EXPECT_EQ(std::tie(kind.kind, kind.waiting, kind.running, kind.since, kind.has_host),
              std::tuple("mail", 2, 1, 20, true));
    EXPECT_EQ(std::tie(kind.failing, kind.failing_since, kind.error), std::tuple(1, 5, "no luck"));
    TaskExchange careful = request("y", 9);
    careful.offers[0].takes_failed = false;
    EXPECT_EQ(taken(careful), "3");
    const Task again = exchange(request("x", 9)).taken.at(0);
    EXPECT_EQ(std::tie(again.runs, again.attempts, again.error), std::tuple(2, 1, "no luck"));
}

TEST_P(StoreTasks, ThoseOfALostNodeBecomeSuspects) {
    commit({.tasks = {task("a", 1), task("b", 2)}});
    const auto take_and_crash = [&](Suspects suspects) {
        TaskExchange next = request("x", 9);
        next.lasts = -1;
        next.lost = {"x"};
        next.suspects = suspects;
        return joined(exchange(next).taken, " ", [](const Task &each) {
            return each.data + ":" + std::to_string(each.crashes) + std::to_string(each.attempts);
        });
    };
    EXPECT_EQ(take_and_crash(Suspects::none), "1:00 2:00");
    EXPECT_EQ(take_and_crash(Suspects::none), "1:10 2:10");
    EXPECT_EQ(take_and_crash(Suspects::none), "");
    EXPECT_EQ(take_and_crash(Suspects::one), "1:20");
    EXPECT_EQ(take_and_crash(Suspects::one), "1:31");
    EXPECT_EQ(take_and_crash(Suspects::all), "1:41 2:20");  // it has ended the solitude before the crash
    TaskExchange renewal = request("x");
    renewal.renews = true;
    (void)taken(renewal);
    EXPECT_EQ(take_and_crash(Suspects::all), "");
}

TEST_P(StoreTasks, NodeThatLeavesReturnsItsOwn) {
    commit({.tasks = {task("a", 1)}});
    (void)taken(request("x", 1));
    EXPECT_TRUE(exchange({.node = "x", .leaves = true, .renews = true, .lists_hosts = true}).hosts.empty());
    EXPECT_EQ(exchange(request("y", 1)).taken.at(0).crashes, 0);
}

TEST_P(StoreTasks, MoveWithTheirActors) {
    commit({.saves = {save("a", "state")}, .tasks = {task("a", 1)}});
    EXPECT_EQ(must(store->admin().move_path({100, kPath, "/user/new"})).states, 1);
    EXPECT_EQ(exchange(request("x", 1)).taken.at(0).path, "/user/new");
    erase({"/user/new", "a"});
    EXPECT_EQ(exchange(request("x")).canceled.size(), 1u);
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

}  // namespace motet::store
