// Tasks on simulated nodes, with handlers that are slow, broken or lost.
#include "core/base/text.h"
#include "core/durable/step/rows_ref.h"
#include "core/features/contract/contracts.h"
#include "tests/sim/durable_notes.h"

namespace motet::durable_test {
namespace {

// An attempt, as its handler sees it.
struct Job {
    uint8_t node = 0;
    std::string text;
    std::string id;
    int attempt = 0;
    Ref asker;

    Code status() const { return asker->call()->status(); }
    void reply(const std::string &with) const { (void)asker->tell(note_type(), Note{"", with}.bytes(), nullptr, {}); }
    void fail(Code code = Code::FAILED) const { Ask::fail(asker.get(), {}, code, "no luck", nullptr); }
    Code item(const std::string &with) const {
        const auto map = [&](BodyPacker &packer) { packer.pack_map(1).pack("value").pack(with); };
        return asker->call()->send(note_type(), encode_value(map), nullptr, {});
    }
};

struct PageRow {
    static constexpr std::string_view names[] = {"id", "value"};
    int64_t id = 0;
    std::string value;
    auto fields(auto use) { return use(id, value); }
};

// The entities take "+NAME", which starts a task with `options`, and "-NAME", which cancels it. They append each
// outcome to their state. The handlers keep their jobs, unless `work` ends them.
class Tasks {
  public:
    explicit Tasks(uint8_t count = 1, uint64_t seed = 1, Properties more = {})
        : notes(seed, count, std::bind_front(&Tasks::script, this), std::move(more)) {}

    Ptr<Cell> serve(uint8_t node = 1, int limit = 1, Properties more = {}) {
        more["tasks"] = std::to_string(limit);
        return serve_on(node, notes.system(node), more);
    }
    Ptr<Cell> serve_on(uint8_t node, System &system, const Properties &properties) {
        return spawn(system, "workers", properties, [this, node](Context &, const Envelope &call) {
            if (call.type() == note_type()) {
                jobs.push_back({node, Note::read(call.payload()).text,
                                decode_field<std::string>(call.payload(), "$task").value(),
                                decode_field<int>(call.payload(), "$attempt").value(), hold(call.sender())});
                work ? work(jobs.back()) : void();
            }
            return Code::OK;
        });
    }

    void send(const std::string &text, const std::string &key = "a") {
        EXPECT_EQ(notes.ask({key, text})->wait().code(), Code::OK);
        notes.run_for(50 * kMillisecond);
    }
    std::string state(Nanos after = 50 * kMillisecond, const std::string &key = "a") {
        notes.run_for(after);
        return notes.get(key);
    }
    // Starts many tasks of one entity.
    void start(int count, const std::string &key = "a") {
        for (int i = 0; i < count; ++i) {
            (void)notes.ask({key, "+" + std::to_string(i)});
        }
        notes.run_for(50 * kMillisecond);
    }
    int64_t done(Nanos after, const std::string &key = "a") { return std::ranges::count(state(after, key), '='); }
    void reply_after(Nanos time, const Job &job) {
        notes.simulation.scheduler.after(time, [job] { job.reply(job.text); });
    }
    // Returns the progress of the task "x", as a step reads it.
    static Ptr<Future> read_progress(Turn &turn) {
        const Ref reader = durable::RowsRef::read_progress(turn.step(), "x").value();
        return Future::ask(*reader, note_type(), {}, 60 * kSecond, {}).value();
    }
    static std::string describe_page(Bytes page) {
        return joined(decode_field<std::vector<PageRow>>(page, "value").value(), ",",
                      [](const PageRow &row) { return std::to_string(row.id) + row.value; });
    }
    std::string problems() {
        return joined(notes.report().waiting.problems, "; ", [](const Problem &each) { return each.text; });
    }
    int64_t stored() { return notes.store().run_sql("SELECT count(*) FROM tasks") + std::ssize(notes.rows()); }

    StepRef::TaskStart options{"", "workers"};
    std::string retry_of;
    bool has_callbacks = true;
    std::optional<Code> on_failure;  // the result of the handler of a failure
    std::function<void(const Job &)> work;
    std::function<void(Turn &)> on_step;
    std::deque<Job> jobs;
    std::string last_id;  // that a step has seen
    Notes notes;

  private:
    std::optional<Code> script(Turn &turn) {
        const StepRef step = turn.step();
        const std::string name = turn.text.empty() ? "" : turn.text.substr(1);
        if (turn.text.starts_with("+")) {
            const ByteVector call = Note{"", name}.bytes(), done = Note{"", "=" + name}.bytes(),
                             failed = Note{"", "!" + name}.bytes();
            StepRef::TaskStart start = options;
            start.name = name;
            start.retry_of = retry_of;
            const StepRef::Callbacks callbacks{{note_type(), done}, {note_type(), failed}};
            EXPECT_TRUE(step.cancel_task(name).ok());
            EXPECT_TRUE(
                step.start_task(start, note_type(), call, has_callbacks ? callbacks : StepRef::Callbacks(), {}).ok());
            last_id = step.task_id(name);
        } else if (turn.text.starts_with("-")) {
            EXPECT_TRUE(step.cancel_task(name).ok());
        } else if (turn.text == "delete") {
            EXPECT_TRUE(step.save(std::nullopt, {}).ok());
        } else if (turn.text.starts_with("=") || turn.text.starts_with("!")) {
            last_id = step.task_id("");
            if (turn.text[0] == '!' && on_failure) {
                return on_failure;
            }
            if (!on_step) {
                turn.append(turn.text + ":" + describe_outcome(turn) + " ");
            }
        } else if (turn.text == "slow") {
            turn.take(kSecond);
        } else {
            return std::nullopt;
        }
        on_step ? on_step(turn) : void();
        return Code::OK;
    }

    static std::string describe_outcome(const Turn &turn) {
        if (const auto items = decode_field<std::vector<std::string>>(turn.context.envelope()->payload(), "outcome")) {
            int number = 0;
            return joined(*items, ",", [&number](const std::string &item) { return std::to_string(++number) + item; });
        }
        return turn.text[0] == '!' ? code_name(decode_failure(turn.outcome()).code()) : Note::read(turn.outcome()).text;
    }
};

TEST(Tasks, RunBesideTheirEntityAndHaveOneOutcome) {
    Tasks tasks;
    tasks.serve();
    tasks.send("+x");
    const std::string id = std::exchange(tasks.last_id, "");
    EXPECT_EQ(tasks.notes.add("a", "busy "), "busy ");
    ASSERT_EQ(tasks.jobs.size(), 1u);
    EXPECT_EQ(tasks.jobs[0].id, id);
    tasks.jobs[0].reply("ok");
    EXPECT_EQ(tasks.state(), "busy =x:ok ");
    EXPECT_EQ(tasks.last_id, id);
    tasks.send("+x");
    EXPECT_NE(tasks.jobs.at(1).id, id);
    tasks.jobs[1].fail(Code::REFUSAL);
    EXPECT_EQ(tasks.state(30 * kSecond), "busy =x:ok !x:REFUSAL ");
    EXPECT_EQ(tasks.jobs.size(), 2u);
    EXPECT_EQ(tasks.stored(), 0);
}

TEST(Tasks, SuccessWithoutDoneSharesTheNextExchangeUnlessTasksWaitForItsPlace) {
    Tasks tasks;
    tasks.has_callbacks = false;
    tasks.serve();
    tasks.start(2);
    tasks.jobs.at(0).reply("ok");
    tasks.notes.run_for(10 * kMillisecond);
    tasks.jobs.at(1).reply("ok");
    tasks.notes.run_for(10 * kMillisecond);
    EXPECT_EQ(tasks.stored(), 1);
    tasks.notes.run_for(20 * kMillisecond);
    EXPECT_EQ(tasks.stored(), 0);
}

// The server has made no commit, so no error tells it.
TEST(Tasks, OneWhoseEndTheStoreHasLostRunsAgainSoon) {
    for (const uint8_t server : {1, 2}) {
        Tasks tasks(2);
        tasks.serve(server);
        tasks.notes.run_for(3600 * kSecond);
        tasks.send("+x");
        tasks.notes.run_for(5 * kSecond);
        const auto backup = tasks.notes.store().snapshot();
        tasks.jobs.at(0).reply("lost");
        EXPECT_EQ(tasks.state(2 * kSecond), "=x:lost ");
        tasks.notes.store().restore(backup);
        tasks.work = [](const Job &job) { job.reply("again"); };
        EXPECT_EQ(tasks.state(45 * kSecond), "=x:again ");
    }
}

TEST(Tasks, StepThatFailsStartsNone) {
    Tasks tasks;
    tasks.serve();
    tasks.on_step = [](Turn &turn) { turn.step().drop("no"); };
    EXPECT_EQ(tasks.notes.add("a", "+x"), "FAILED");
    tasks.notes.run_for(2 * kSecond);
    EXPECT_TRUE(tasks.jobs.empty());
}

TEST(Tasks, AttemptsAndARetryKeepTheId) {
    Tasks tasks;
    tasks.serve(1, 1, {{"tasks.attempt-timeout", "2s"}});
    tasks.options.attempts = 3;
    tasks.options.delay = 500;
    tasks.work = [](const Job &job) { job.attempt == 2 ? void() : job.fail(); };
    tasks.send("+x");
    EXPECT_TRUE(tasks.jobs.empty());
    EXPECT_EQ(tasks.state(3 * kSecond), "!x:FAILED ");
    tasks.retry_of = tasks.last_id;
    tasks.work = [](const Job &job) { job.reply("ok"); };
    tasks.send("+x");
    EXPECT_EQ(tasks.state(kSecond / 2), "!x:FAILED =x:ok ");
    const auto seen = [&](const Job &job) { return job.id == tasks.retry_of ? std::to_string(job.attempt) : "?"; };
    EXPECT_EQ(joined(tasks.jobs, " ", seen), "1 2 3 1");
}

TEST(Tasks, TimeOutWhetherTheyRunOrWait) {
    for (const bool is_served : {true, false}) {
        Tasks tasks;
        is_served ? (void)tasks.serve() : void();
        tasks.options.timeout = 2000;
        tasks.send("+x");
        const std::string id = std::exchange(tasks.last_id, "");
        EXPECT_EQ(tasks.state(2100 * kMillisecond), "!x:TIMEOUT ");
        EXPECT_EQ(tasks.last_id, id);
        is_served ? tasks.jobs.at(0).reply("late") : (void)tasks.serve();
        EXPECT_EQ(tasks.state(5 * kSecond), "!x:TIMEOUT ");
        EXPECT_EQ(tasks.jobs.size(), is_served ? 1u : 0u);
        EXPECT_EQ(tasks.stored(), 0);
    }
}

TEST(Tasks, ResultEndsTheTimeout) {
    Tasks tasks;
    tasks.serve();
    tasks.options.timeout = 2000;
    tasks.send("+x");
    tasks.jobs.at(0).reply("ok");
    EXPECT_EQ(tasks.state(5 * kSecond), "=x:ok ");
}

TEST(Tasks, EndAtTheirTimeoutAlsoIfNoStepTakesThat) {
    for (const std::optional<Code> code : {std::optional(Code::REFUSAL), {Code::FAILED}, {}}) {
        Tasks tasks(1, 1, {{"durable.attempts", "2"}});
        tasks.on_failure = code;
        tasks.has_callbacks = code.has_value();
        tasks.options.timeout = 1000;
        tasks.send("+x");
        tasks.notes.run_for(5 * kSecond);
        EXPECT_EQ(tasks.notes.rows().size(), code ? 1u : 0u);  // it is parked
        EXPECT_EQ(tasks.stored(), 1);                          // or else the task is parked
        EXPECT_TRUE(tasks.jobs.empty());
    }
}

TEST(Tasks, LateOnesWithoutFailedAreParkedAndRunAfterARetry) {
    Tasks tasks;
    tasks.has_callbacks = false;
    tasks.options.timeout = 2000;
    tasks.serve();
    tasks.send("+runs");
    tasks.options.timeout = 1000;
    tasks.send("+waits");
    tasks.notes.run_for(5 * kSecond);
    const auto own = store::connect(tasks.notes.simulation.database);
    (void)own->open("");
    EXPECT_EQ(own->admin().retry({}).value(), 2);
    tasks.work = [](const Job &job) { job.reply("ok"); };
    tasks.notes.run_for(2 * kSecond);
    EXPECT_EQ(tasks.jobs.size(), 3u);
    EXPECT_EQ(tasks.stored(), 0);
}

TEST(Tasks, HandlerOnAnotherNodeIsToldOfACancel) {
    for (const char *end : {"-x", "+x", "delete"}) {
        Tasks tasks(2);
        tasks.serve(2);
        tasks.notes.run_for(5 * kSecond);
        for (const char *key : {"a", "b", "c", "d"}) {
            tasks.jobs.clear();
            tasks.send("+x", key);
            ASSERT_EQ(tasks.jobs.size(), 1u);
            tasks.send(end, key);
            EXPECT_EQ(tasks.jobs[0].status(), Code::CANCELED);
            tasks.jobs[0].reply("old");
            end[0] == '+' ? tasks.jobs.at(1).reply("new") : void();
            EXPECT_EQ(tasks.state(50 * kMillisecond, key), end[0] == '+' ? "=x:new " : "");
        }
        EXPECT_EQ(tasks.stored(), 0);
    }
}

TEST(Tasks, CancelWinsAgainstAnOutcomeThatIsStored) {
    Tasks tasks;
    tasks.serve();
    tasks.send("+x");
    tasks.on_step = [](Turn &turn) { turn.text == "slow" ? (void)turn.step().cancel_task("x") : ADD_FAILURE(); };
    const Ptr<Future> slow = tasks.notes.ask({"a", "slow"});
    tasks.notes.run_for(50 * kMillisecond);
    tasks.jobs.at(0).reply("ok");
    tasks.notes.run_for(100 * kMillisecond);
    EXPECT_EQ(tasks.notes.rows().size(), 1u);
    tasks.notes.run_for(5 * kSecond);
    EXPECT_EQ(tasks.stored(), 0);
}

TEST(Tasks, WaitVisiblyUntilTheyAreServedInTheirOrderWithinTheLimit) {
    Tasks tasks;
    for (const char *text : {"+a", "+b", "+c", "+d", "+e"}) {
        tasks.send(text);
    }
    tasks.notes.run_for(45 * kSecond);
    EXPECT_TRUE(tasks.problems().starts_with("5 tasks of the kind workers have waited for up to ")) << tasks.problems();
    const Ptr<Cell> server = tasks.serve(1, 2);
    tasks.work = [&](const Job &job) { tasks.reply_after(10 * kSecond, job); };
    tasks.notes.run_for(9 * kSecond);
    EXPECT_EQ(tasks.problems(), "");
    EXPECT_EQ(tasks.notes.report().tasks.waiting, 3);
    EXPECT_EQ(tasks.notes.report().tasks.running, 2);
    EXPECT_EQ(std::ranges::count(tasks.state(21'100 * kMillisecond), '='), 5);
    EXPECT_EQ(tasks.jobs.back().text, "e");
    EXPECT_EQ(server->children().all().size(), 2u);
}

TEST(Tasks, ServerThatStopsCostsNoAttempt) {
    Tasks tasks;
    tasks.options.attempts = 1;
    const Ptr<Cell> server = tasks.serve();
    tasks.send("+x");
    server->deliver_system(SystemMessage::certain({SystemKind::stop, {}}));
    tasks.notes.run_for(kSecond);
    tasks.work = [](const Job &job) { job.reply("ok"); };
    tasks.serve();
    EXPECT_EQ(tasks.state(), "=x:ok ");
}

TEST(Tasks, StreamHasThePageOfItsLastAttempt) {
    Tasks tasks;
    tasks.serve();
    tasks.options.is_stream = true;
    tasks.work = [](const Job &job) {
        (void)job.item(job.attempt == 1 ? "old" : "a");
        (void)job.item("b");
        job.attempt == 1 ? job.fail() : (void)job.asker->call()->finish();
    };
    tasks.send("+x");
    EXPECT_EQ(tasks.state(kSecond), "=x:1a,2b ");
    tasks.work = nullptr;
    tasks.send("+y");
    for (int i = 0; i < 16 && tasks.jobs.back().item(std::string(size_t{1} << 20, 'x')) == Code::OK; ++i) {
        tasks.notes.run_for(10 * kMillisecond);
    }
    EXPECT_EQ(tasks.state(3 * kSecond), "=x:1a,2b !y:TOO_LARGE ");
}

TEST(Tasks, FailingOnesAreVisibleAndDoNotDelayAGoodOne) {
    Tasks tasks;
    tasks.serve(1, 4);
    tasks.work = [](const Job &job) { job.text == "good" ? job.reply("ok") : job.fail(); };
    for (int i = 0; i < 50; ++i) {
        (void)tasks.notes.ask({"b", "+" + std::to_string(i)});
    }
    tasks.notes.run_for(20 * kSecond);
    tasks.send("+good");
    EXPECT_EQ(tasks.state(), "=good:ok ");
    EXPECT_TRUE(tasks.problems().starts_with("50 tasks of the kind workers have failed")) << tasks.problems();
}

TEST(Tasks, BrokenNodesFailNoGoodTask) {
    for (const int broken : {1, 2}) {
        Tasks tasks(3);
        tasks.options.attempts = 6;
        tasks.work = [&](const Job &job) {
            job.node <= broken || job.text.starts_with("bad") ? job.fail() : tasks.reply_after(5 * kSecond, job);
        };
        for (uint8_t node = 1; node <= 3; ++node) {
            tasks.serve(node);
        }
        tasks.notes.run_for(5 * kSecond);
        for (int i = 0; i < 12; ++i) {
            (void)tasks.notes.ask({"a", "+" + std::to_string(i)});
            i % 4 == 0 ? (void)tasks.notes.ask({"b", "+bad" + std::to_string(i)}) : void();
        }
        EXPECT_EQ(std::ranges::count(tasks.state(100 * kSecond), '='), 12) << tasks.state();
        EXPECT_EQ(std::ranges::count(tasks.state(0, "b"), '!'), 3);
    }
}

// With earlier failures, the brake engages during the attempts of the task, or before them.
TEST(Tasks, BrokenNodeLeavesTheLastAttemptToAFullOne) {
    for (const int earlier_failures : {0, 4, 5}) {
        Tasks tasks(2);
        tasks.work = [](const Job &job) { job.node == 1 ? job.fail() : void(); };
        tasks.serve(2);
        tasks.notes.run_for(5 * kSecond);
        tasks.send("+long", "b");
        tasks.serve(1);
        tasks.options.attempts = 1;
        tasks.start(earlier_failures, "c");
        tasks.notes.run_for(5 * kSecond);
        tasks.options.attempts = 3;
        tasks.send("+x");
        for (int second = 0; tasks.jobs.back().attempt < 2; ++second) {
            ASSERT_LT(second, 200);
            tasks.notes.run_for(kSecond);
        }
        ASSERT_EQ(tasks.state(7 * kSecond), "") << earlier_failures;
        tasks.jobs.front().reply("ok");
        tasks.notes.run_for(2 * kSecond);
        ASSERT_EQ(tasks.jobs.back().node, 2);
        EXPECT_EQ(tasks.jobs.back().attempt, 3);
        tasks.jobs.back().reply("ok");
        EXPECT_EQ(tasks.state(kSecond), "=x:ok ");
    }
}

TEST(Tasks, LastAttemptWaitsForNoNodeThatHasHadTheTask) {
    for (const Code of_second : {Code::FAILED, Code::UNHANDLED}) {
        Tasks tasks(2);
        tasks.options.attempts = 3;
        tasks.work = [&](const Job &job) { job.fail(job.node == 1 ? Code::FAILED : of_second); };
        ASSERT_TRUE(Contracts::of(tasks.notes.system(2)).declare(R"({"name": "workers", "type": "int"})").ok());
        tasks.serve(1);
        tasks.serve(2);
        tasks.notes.run_for(5 * kSecond);
        tasks.send("+x");
        EXPECT_EQ(tasks.state(5 * kSecond), "!x:FAILED ");
    }
}

TEST(Tasks, BrakeHoldsUpNoneThatTheSoundNodeGivesBack) {
    Tasks tasks(2);
    tasks.work = [](const Job &job) {
        job.node == 2 ? job.fail(Code::UNHANDLED) : job.text == "good" ? job.reply("ok") : job.fail();
    };
    ASSERT_TRUE(Contracts::of(tasks.notes.system(2)).declare(R"({"name": "workers", "type": "int"})").ok());
    tasks.serve(1);
    tasks.serve(2);
    tasks.notes.run_for(5 * kSecond);
    tasks.start(20);
    tasks.notes.run_for(300 * kSecond);
    tasks.send("+good", "b");
    EXPECT_EQ(tasks.state(3 * kSecond, "b"), "=good:ok ");
}

TEST(Tasks, RefusedOneWithoutFailedIsParked) {
    Tasks tasks;
    tasks.has_callbacks = false;
    tasks.work = [](const Job &job) { job.fail(Code::REFUSAL); };
    tasks.serve();
    tasks.options.delay = -5000;  // which means now
    tasks.send("+x");
    tasks.notes.run_for(40 * kSecond);
    EXPECT_EQ(tasks.jobs.size(), 1u);
    EXPECT_TRUE(tasks.problems().starts_with("the kind workers has 1 parked task;")) << tasks.problems();
}

TEST(Tasks, EachReleaseTriesOneOnceAndTheOneThatHasItsMethodGetsItAtOnce) {
    Tasks tasks(2);
    tasks.options.attempts = 1;
    tasks.work = [](const Job &job) {
        job.node == 1 && job.text != "old" ? job.fail(Code::UNHANDLED) : job.reply("ok");
    };
    tasks.serve(1, 1, {{"tasks.rate", "0.1"}});
    tasks.start(20);
    tasks.send("+old", "b");
    EXPECT_EQ(tasks.state(kSecond, "b"), "=old:ok ");
    EXPECT_EQ(tasks.state(600 * kSecond), "");
    EXPECT_EQ(tasks.jobs.size(), 21U);
    EXPECT_NE(tasks.problems().find("needs a host of another release: no luck"), std::string::npos) << tasks.problems();
    ASSERT_TRUE(Contracts::of(tasks.notes.system(2)).declare(R"({"name": "workers", "type": "int"})").ok());
    tasks.serve(2);
    EXPECT_EQ(tasks.done(2 * kSecond), 1);
}

TEST(Tasks, RunAgainOnlyWhenTheirNodeIsRemoved) {
    Tasks tasks(3);
    tasks.options.attempts = 1;
    tasks.serve(3);
    tasks.notes.run_for(15 * kSecond);
    tasks.send("+x");
    tasks.serve(1);
    tasks.notes.store().set_away(true);
    tasks.notes.run_for(30 * kSecond);
    tasks.notes.store().set_away(false);
    tasks.notes.run_for(20 * kSecond);
    ASSERT_EQ(tasks.jobs.size(), 1u);
    tasks.notes.restart(3);
    tasks.notes.run_for(40 * kSecond);
    ASSERT_EQ(tasks.jobs.size(), 2u);
    EXPECT_EQ(tasks.jobs[1].attempt, 1);
    tasks.jobs[1].reply("ok");
    EXPECT_EQ(tasks.state(), "=x:ok ");
}

TEST(Tasks, OneThatEndsItsNodeFailsAtItsTwentiethCrashAndItsNeighborsSucceed) {
    Tasks tasks;
    tasks.options.attempts = 1;
    tasks.notes.more_actors = [&](uint8_t node, System &system) { tasks.serve_on(node, system, {{"tasks", "5"}}); };
    for (const char *text : {"+a", "+poison", "+b"}) {
        tasks.send(text);
    }
    bool is_poisoned = true;
    tasks.work = [&](const Job &job) {
        job.text == "poison" ? void(is_poisoned = true) : tasks.reply_after(5 * kSecond, job);
    };
    bool is_named = false;
    for (int second = 0; second < 2000 && (second < 30 || tasks.stored() > 0); ++second) {
        std::exchange(is_poisoned, false) ? tasks.notes.restart(1) : void();
        tasks.notes.run_for(kSecond);
        is_named = is_named || tasks.problems().find("the task \"poison\" of notes/a") != std::string::npos;
        if (is_named) {  // the pauses would add up to four hours
            (void)tasks.notes.store().run_sql("UPDATE tasks SET due = started WHERE state = 'delayed' AND crashes > 4");
        }
    }
    EXPECT_TRUE(is_named);
    EXPECT_EQ(std::ranges::count(tasks.state(), '='), 2);
    EXPECT_TRUE(tasks.state().find("!poison:FAILED") != std::string::npos);
    EXPECT_EQ(std::ranges::count(tasks.jobs, "poison", &Job::text), 20);
}

TEST(Tasks, RunAtFullWidthAfterTwoCrashes) {
    Tasks tasks;
    tasks.options.attempts = 1;
    tasks.notes.more_actors = [&](uint8_t node, System &system) { tasks.serve_on(node, system, {{"tasks", "20"}}); };
    tasks.start(20);
    for (size_t runs = 1; runs <= 3; ++runs) {
        tasks.notes.restart(1);
        tasks.notes.run_for(25 * kSecond);
        EXPECT_EQ(tasks.jobs.size(), runs * 20);
    }
}

TEST(Tasks, RunAtFullWidthSoonAfterAnOutageAndNotAllAtOnce) {
    for (const Code code : {Code::FAILED, Code::STOPPED}) {
        Tasks tasks(2);
        tasks.serve(1, 10);
        tasks.serve(2, 10);
        tasks.notes.run_for(5 * kSecond);
        tasks.work = [&](const Job &job) { job.fail(code); };
        tasks.start(20);
        tasks.notes.run_for(18 * kSecond);
        std::set<Nanos> seconds;
        tasks.work = [&](const Job &) { seconds.insert(tasks.notes.system(1).clock().mono() / kSecond); };
        tasks.jobs.clear();
        tasks.notes.run_for(16 * kSecond);
        EXPECT_EQ(tasks.jobs.size(), 20u);
        EXPECT_GE(seconds.size(), 4u);
    }
}

TEST(Tasks, NodeThatHasFailedRecoversBesideAFullOne) {
    Tasks tasks(2);
    tasks.serve(2);
    tasks.notes.run_for(5 * kSecond);
    tasks.send("+long", "b");
    tasks.serve(1, 10);
    tasks.work = [](const Job &job) { job.fail(); };
    tasks.start(10);
    tasks.notes.run_for(2 * kSecond);
    EXPECT_LE(tasks.jobs.size(), 14u);
    tasks.work = [](const Job &job) { job.reply("ok"); };
    EXPECT_EQ(tasks.done(3 * kSecond), 10);
}

TEST(Tasks, DefaultAttemptsOutlastANight) {
    Tasks tasks;
    tasks.has_callbacks = false;
    tasks.work = [](const Job &job) { job.fail(); };
    tasks.serve();
    tasks.send("+x");
    int64_t pauses = 0;
    for (int i = 0; i < 60; ++i) {
        const std::string now = std::to_string(tasks.notes.system(1).clock().now().wall / kMillisecond);
        pauses += tasks.notes.store().run_sql("SELECT due - " + now + " FROM tasks WHERE state = 'delayed'");
        (void)tasks.notes.store().run_sql("UPDATE tasks SET due = " + now);
        tasks.notes.run_for(1100 * kMillisecond);
    }
    EXPECT_EQ(tasks.jobs.size(), 50u);
    EXPECT_NEAR(pauses / 3'600'000, 21, 3);
    EXPECT_TRUE(tasks.problems().starts_with("the kind workers has 1 parked task;")) << tasks.problems();
    tasks.send("-x");
    EXPECT_EQ(tasks.stored(), 0);
}

TEST(Tasks, ResultInTimeWinsThroughAnOutageOfTheStore) {
    Tasks tasks(2);
    tasks.serve(2, 6);
    tasks.notes.run_for(15 * kSecond);
    tasks.options.timeout = 5000;
    for (const char *key : {"a", "b", "c", "d", "late"}) {
        tasks.send("+x", key);
    }
    tasks.notes.store().set_away(true);
    for (int i = 0; i < 4; ++i) {
        tasks.jobs.at(i).reply("ok");
    }
    tasks.reply_after(6 * kSecond, tasks.jobs.at(4));
    tasks.notes.run_for(20 * kSecond);
    tasks.notes.store().set_away(false);
    EXPECT_EQ(tasks.state(10 * kSecond, "late"), "!x:TIMEOUT ");
    for (const char *key : {"a", "b", "c", "d"}) {
        EXPECT_EQ(tasks.state(0, key), "=x:ok ");
    }
}

TEST(Tasks, TimeOutAfterTheirOnlyServerIsLost) {
    Tasks tasks;
    tasks.serve();
    tasks.options.timeout = 5000;
    tasks.send("+runs");
    tasks.options.timeout = 100'000;
    tasks.options.delay = 200'000;
    tasks.send("+waits");
    tasks.notes.restart(1);
    EXPECT_EQ(tasks.state(35 * kSecond), "!runs:TIMEOUT ");
    EXPECT_EQ(tasks.state(66 * kSecond), "!runs:TIMEOUT !waits:TIMEOUT ");
}

TEST(Tasks, OnlySilenceCountsAgainstTheTimeoutOfAnAttempt) {
    Tasks tasks;
    tasks.serve(1, 1, {{"tasks.attempt-timeout", "2s"}});
    tasks.options.is_stream = true;
    tasks.options.attempts = 1;
    tasks.send("+x");
    for (int i = 0; i < 5; ++i) {
        EXPECT_EQ(tasks.jobs.at(0).item("a"), Code::OK);
        EXPECT_EQ(tasks.state(kSecond), "");
    }
    EXPECT_EQ(tasks.state(2 * kSecond), "!x:TIMEOUT ");
}

TEST(Tasks, EntitiesTakeTurnsUnlessTheyNameOneGroup) {
    for (const std::string_view group : {"", "tenant"}) {
        Tasks tasks;
        tasks.options.group = group;
        tasks.start(20);
        tasks.send("+small", "b");
        tasks.work = [](const Job &job) { job.reply("ok"); };
        tasks.serve();
        EXPECT_EQ(tasks.done(kSecond), 20);
        EXPECT_EQ(tasks.jobs.at(group.empty() ? 1 : 20).text, "small");
    }
}

TEST(Tasks, ShortOnesOfOneGroupKeepTheirShareOfThePlacesBesideLongOnes) {
    Tasks tasks(2);
    tasks.work = [&](const Job &job) { tasks.reply_after(job.text.starts_with("s") ? kSecond : 60 * kSecond, job); };
    tasks.serve(1, 2);
    tasks.serve(2, 2);
    tasks.notes.run_for(5 * kSecond);
    tasks.start(50);
    for (int i = 0; i < 40; ++i) {
        (void)tasks.notes.ask({"b", "+s" + std::to_string(i)});
    }
    EXPECT_EQ(tasks.done(55 * kSecond, "b"), 0) << "no running task is interrupted";
    EXPECT_EQ(tasks.done(30 * kSecond, "b"), 40);
}

TEST(Tasks, LimitOfAGroupHoldsForTheClusterAndLeavesPlacesForOthers) {
    Tasks tasks(2);
    tasks.serve(1, 4, {{"tasks.group-limit", "3"}});
    tasks.serve(2, 4, {{"tasks.group-limit", "3"}});
    tasks.notes.run_for(5 * kSecond);
    tasks.start(20);
    tasks.notes.run_for(5 * kSecond);
    EXPECT_EQ(tasks.jobs.size(), 3u);
    tasks.send("+other", "b");
    EXPECT_EQ(tasks.jobs.back().text, "other");
    tasks.jobs[0].reply("ok");
    tasks.notes.run_for(5 * kSecond);
    EXPECT_EQ(tasks.jobs.size(), 5u);
}

TEST(Tasks, OneThatHasCrashedTwiceIsNamedWhileNoNodeServesIt) {
    Tasks tasks(2);
    tasks.notes.run_for(5 * kSecond);
    tasks.send("+x");
    for (size_t runs = 1; runs <= 2; ++runs) {
        tasks.serve(2);
        tasks.notes.run_for(30 * kSecond);
        ASSERT_EQ(tasks.jobs.size(), runs);
        tasks.notes.restart(2);
        tasks.notes.run_for(60 * kSecond);
    }
    EXPECT_NE(tasks.problems().find("no node serves it; the task \"x\" of notes/a"), std::string::npos)
        << tasks.problems();
}

TEST(Tasks, LimitOfTheClusterGetsThePlacesOfALostNodeBack) {
    Tasks tasks(3);
    tasks.serve(3, 2, {{"tasks.cluster-limit", "3"}});
    tasks.notes.run_for(5 * kSecond);
    tasks.start(10);
    tasks.serve(1, 9, {{"tasks.cluster-limit", "3"}});
    tasks.serve(2, 9);
    tasks.notes.run_for(5 * kSecond);
    EXPECT_EQ(tasks.jobs.size(), 3u);
    tasks.notes.restart(3);
    tasks.notes.run_for(40 * kSecond);
    EXPECT_EQ(tasks.jobs.size(), 5u);
}

TEST(Tasks, RateCountsTheAttemptsOfAllNodes) {
    Tasks tasks(2);
    tasks.serve(1, 9, {{"tasks.rate", "5"}});
    tasks.serve(2, 9, {{"tasks.rate", "5"}});
    tasks.notes.run_for(5 * kSecond);
    tasks.work = [](const Job &job) { job.attempt == 1 && job.text.size() == 1 ? job.fail() : job.reply("ok"); };
    tasks.start(40);
    for (int second = 1; second <= 9; ++second) {
        tasks.notes.run_for(kSecond);
        EXPECT_NEAR(tasks.jobs.size(), 5 * second, 1);
    }
}

TEST(Tasks, RetryAfterFreesThePlaceAndCostsNoAttempt) {
    Tasks tasks;
    tasks.serve();
    tasks.options.attempts = 1;
    tasks.options.timeout = 5000;
    tasks.work = [](const Job &job) { Ask::fail(job.asker.get(), {}, Code::REFUSAL, "RetryAfter: 2000ms", nullptr); };
    tasks.send("+x");
    tasks.send("+y");
    EXPECT_EQ(tasks.state(5100 * kMillisecond), "!x:TIMEOUT !y:TIMEOUT ");
    EXPECT_EQ(joined(tasks.jobs, "", std::mem_fn(&Job::text)), "xyxyxy");
}

TEST(Tasks, PausedKindBeginsNoneButKeepsItsTimeouts) {
    Tasks tasks;
    tasks.serve(1, 9);
    tasks.send("+runs");
    (void)tasks.notes.store().run_sql("UPDATE task_kinds SET is_paused = 1");
    tasks.send("+waits");
    tasks.options.timeout = 2000;
    tasks.send("+late");
    tasks.jobs.at(0).reply("ok");
    EXPECT_EQ(tasks.state(20 * kSecond), "=runs:ok !late:TIMEOUT ");
    EXPECT_NE(tasks.problems().find("is paused"), std::string::npos) << tasks.problems();
    EXPECT_EQ(tasks.jobs.size(), 1u);
    (void)tasks.notes.store().run_sql("UPDATE task_kinds SET is_paused = 0");
    tasks.notes.run_for(2 * kSecond);
    EXPECT_EQ(tasks.jobs.size(), 2u);
}

// Closes a node in order, and starts the next.
void deploy(Notes &notes, uint8_t node) {
    EXPECT_TRUE(notes.nodes[node]->close(60 * kSecond).ok());
    notes.restart(node);
    notes.run_for(8 * kSecond);
}

TEST(Tasks, NodeThatClosesInAnOutageUsesItsGracePeriodToStoreResults) {
    Tasks tasks;
    tasks.serve();
    tasks.send("+x");
    tasks.notes.store().set_away(true);
    tasks.jobs.at(0).reply("ok");
    tasks.notes.simulation.scheduler.after(20 * kSecond, [&] { tasks.notes.store().set_away(false); });
    deploy(tasks.notes, 1);
    EXPECT_EQ(tasks.state(20 * kSecond), "=x:ok ");
}

TEST(Tasks, StepThatEndsOneReadsItsProgressAlsoAfterAMove) {
    for (const bool cancels : {true, false}) {
        Tasks tasks(3);
        tasks.options.is_stream = true;
        tasks.serve(3, 6);
        tasks.notes.run_for(5 * kSecond);
        for (int key = 0; key < 6; ++key) {
            tasks.send("+x", std::to_string(key));
            EXPECT_EQ(tasks.jobs.at(key).item("a"), Code::OK);
        }
        deploy(tasks.notes, 1);
        deploy(tasks.notes, 2);
        ASSERT_EQ(tasks.jobs.size(), 6u);
        for (int key = 0; key < 6; ++key) {
            Ptr<Future> page;
            tasks.on_step = [&](Turn &turn) {
                page = Tasks::read_progress(turn);
                turn.take(100 * kMillisecond);
            };
            EXPECT_EQ(tasks.jobs[key].item("b"), Code::OK);
            tasks.notes.run_for(cancels ? 50 * kMillisecond : 0);
            cancels ? tasks.send("-x", std::to_string(key)) : tasks.jobs[key].fail(Code::REFUSAL);
            tasks.notes.run_for(300 * kMillisecond);
            ASSERT_TRUE(page && page->wait().ok());
            EXPECT_EQ(Tasks::describe_page(page->reply()->payload()), "1a,2b");
        }
    }
}

TEST(Tasks, RollingRestartBeginsNoneTwice) {
    Tasks tasks(3);
    tasks.notes.more_actors = [&](uint8_t node, System &system) { tasks.serve_on(node, system, {{"tasks", "4"}}); };
    tasks.notes.restart_all();
    tasks.notes.run_for(8 * kSecond);
    tasks.work = [&](const Job &job) { tasks.reply_after(4 * kSecond, job); };
    for (uint8_t node = 1; node <= 3; ++node) {
        for (int i = 0; i < 16; ++i) {
            tasks.send("+" + std::to_string(node), std::to_string(i));
        }
        deploy(tasks.notes, node);
    }
    for (int i = 0; i < 16; ++i) {
        EXPECT_EQ(tasks.state(0, std::to_string(i)), "=1:1 =2:2 =3:3 ");
    }
    EXPECT_EQ(tasks.jobs.size(), 48u);
}

TEST(Tasks, OneThatOutlastsTheGracePeriodMovesAtOnceWithoutAnAttempt) {
    for (const bool is_stream : {false, true}) {
        Tasks tasks(2);
        tasks.options.attempts = 1;
        tasks.options.is_stream = is_stream;
        tasks.serve(2);
        tasks.notes.run_for(5 * kSecond);
        tasks.send("+x");
        tasks.serve(1);
        deploy(tasks.notes, 2);
        EXPECT_EQ(joined(tasks.jobs, " ", [](auto &job) { return std::to_string(job.node * 10 + job.attempt); }),
                  "21 11");
    }
}

}  // namespace
}  // namespace motet::durable_test
