// Rows, published states, constraints and followers on simulated nodes.
#include <sstream>

#include "core/store/rules.h"
#include "tests/sim/durable_rows.h"
#include "tests/sim/seeds.h"

namespace motet::durable_test {

// A text is a list of commands with ";" between them.
std::optional<Code> run_row_commands(Turn &turn) {
    std::istringstream commands(turn.text == "start" ? "" : turn.text);
    for (std::string line; std::getline(commands, line, ';');) {
        std::string verb, first, second, third;
        std::istringstream(line) >> verb >> first >> second >> third;
        const auto bound = [](const std::string &text) { return text == "-" ? "" : text; };
        const char *const collection = verb.ends_with("-user") ? "users" : "lines";
        const durable::RowsRef rows = rows_of(turn, collection);
        Status status;
        if (verb == "say") {
            append_line(turn, first);
        } else if (verb == "fill") {
            for (int i = 0; i < std::stoi(first); ++i) {
                append_line(turn, "x");
            }
        } else if (verb.starts_with("put")) {
            status = rows.put(first, note_type(), row_payload(second));
        } else if (verb.starts_with("erase")) {
            status = rows.erase(first);
        } else if (verb.starts_with("clear")) {
            status = rows.clear(first.empty() ? INT64_MAX : std::stoi(first));
        } else if (verb.starts_with("get")) {
            reply_with_page(turn, rows.get(first));
        } else if (verb.starts_with("read")) {
            reply_with_page(turn, rows.read(bound(first), bound(second), std::stoi(third)));
        } else if (verb == "save") {
            turn.append(first);
        } else if (verb == "delete") {
            status = turn.step().save(std::nullopt, {});
        } else if (verb == "stop") {
            turn.stop();
        } else if (verb == "refuse") {
            status = Status(Code::REFUSAL);
        }
        if (!status.ok()) {
            return status.code();
        }
    }
    return Code::OK;
}

const Properties kWithRows = {{"durable.row-lists", "lines"},
                              {"durable.row-maps", "users"},
                              {"durable.followed", "lines, state"},
                              {"durable.publish-state", "on"},
                              {"entities.open-to-clients", "follow.lines"}};

class RowsTest : public testing::Test {
  protected:
    std::string run(const std::string &commands, const std::string &key = "a") { return notes.add(key, commands); }
    int64_t count(const std::string &rows) { return notes.store().run_sql("SELECT count(*) FROM " + rows); }

    void make_users_unique() {
        run("");
        notes.store().run_sql("CREATE UNIQUE INDEX one_address ON rows_notes_users (value)");
    }

    std::string later(Follow &follow, Nanos time = 100 * kMillisecond) {
        notes.run_for(time);
        return follow.take();
    }

    Notes notes{1, 1, run_row_commands, kWithRows};
};

TEST_F(RowsTest, ReadSeesStoredRowsAndTheChangesOfItsOwnStep) {
    run("say a; say b; say c; say d");
    EXPECT_EQ(run("say e; erase 4; put 2 B; read - - -3"), "2=B 3=c 5=e");
    EXPECT_EQ(run("erase 2; read 1 - 1"), "3=c");
    EXPECT_EQ(run("clear 3; say f; read - 7 10"), "5=e 6=f");
    EXPECT_EQ(run("put 3 again"), "INVALID");
    EXPECT_EQ(run("put 7 early"), "INVALID");

    run("put-user ada 1; put-user bob 2; put-user cy 3");
    EXPECT_EQ(run("put-user ben 4; read-user ada cy 10"), "ben=4 bob=2");
    EXPECT_EQ(run("get-user bob"), "bob=2");
    EXPECT_EQ(run("get-user bob", "another key"), "");
    EXPECT_EQ(run("clear-user; put-user dan 5; read-user - - 10"), "dan=5");
    EXPECT_EQ(count("rows_notes_users"), 1);
}

TEST_F(RowsTest, ReadsOfABusyKeyShareItsCommits) {
    run("");
    notes.store().set_commit_delay(20 * kMillisecond);
    const uint64_t commits = notes.report().commits;
    std::vector<Ptr<Future>> calls;
    for (int number = 1; number <= 30; ++number) {
        calls.push_back(notes.ask({"a", "say " + std::to_string(number) + "; read - - -2"}));
    }
    EXPECT_EQ(Notes::reply(calls.back()), "29=29 30=30");
    EXPECT_LE(notes.report().commits, commits + 3);
}

TEST_F(RowsTest, RowsThatWereReadNeedNoFurtherRequest) {
    run("say a; say b; say c; put-user ada 1");
    EXPECT_EQ(run("read - - -2") + run("get-user ada") + run("get-user bob"), "2=b 3=cada=1");
    run("say d; put-user ada 2; put-user cy 3");
    notes.store().set_table_fault("rows_notes_lines", std::nullopt, store::MemoryDatabase::TableFault::locks);
    notes.store().set_table_fault("rows_notes_users", std::nullopt, store::MemoryDatabase::TableFault::locks);
    EXPECT_EQ(run("read - - -3"), "2=b 3=c 4=d");
    EXPECT_EQ(run("get-user ada"), "ada=2");
    EXPECT_EQ(run("get-user bob"), "");
    const Ptr<Future> unread = notes.ask({"a", "get-user cy"});
    notes.run_for(kSecond);
    EXPECT_FALSE(unread->done());
}

TEST_F(RowsTest, RowThatWasJustWrittenNeedsOnlyItsCommit) {
    run("say a");
    notes.store().set_slow_answers(200 * kMillisecond);
    const Ptr<Future> call = notes.ask({"a", "put-user dan 4; get-user dan"});
    notes.run_for(390 * kMillisecond);
    ASSERT_TRUE(call->done());
    EXPECT_EQ(Notes::reply(call), "dan=4");
}

TEST_F(RowsTest, LargeRowsThatAStepHasReplacedDoNotCountTowardItsRead) {
    for (const std::string id : {"b", "c", "d", "e", "f"}) {
        run("put-user " + id + ' ' + std::string(6 << 20, '.'));
    }
    run("put-user a 1; put-user g 7");
    const std::string edits = "erase-user b; put-user c 3; erase-user d; erase-user e; erase-user f; ";
    EXPECT_EQ(run("read-user - - 10"), "TOO_LARGE");
    EXPECT_EQ(run(edits + "read-user - - -10"), "a=1 c=3 g=7");
}

TEST_F(RowsTest, RowsInMemoryAreDroppedWithTheState) {
    make_users_unique();
    run("put-user mail taken", "b");
    run("put-user ada 1");
    const store::MemoryDatabase::Snapshot before = notes.store().snapshot();
    const auto users = [&] { return run("read-user - - 10"); };
    EXPECT_EQ(users(), "ada=1");
    EXPECT_EQ(run("put-user ada 2; refuse"), "REFUSAL");
    EXPECT_EQ(users(), "ada=1");
    EXPECT_EQ(run("put-user ada taken"), "REFUSAL");
    EXPECT_EQ(users(), "ada=1");
    run("put-user ada 3");
    ASSERT_TRUE(notes.store().restore(before));
    notes.run_for(3 * kSecond);
    EXPECT_EQ(users(), "ada=1");
    notes.store().revoke("/user/notes", store::partition_of_key("a", 5));
    notes.store().run_sql("DELETE FROM rows_notes_users");  // as another owner could
    notes.run_for(3 * kSecond);
    EXPECT_EQ(users(), "");
}

// Calls follow each other without a pause, so reads meet unconfirmed steps, and commits pass their requests.
TEST(Rows, ReadsAgreeWithAModel) {
    for (const uint64_t seed : sim_seeds(6)) {
        SCOPED_TRACE("seed " + std::to_string(seed));
        Notes notes(seed, 1, run_row_commands, kWithRows);
        Random random(seed);
        notes.store().set_commit_delay(notes.some(20 * kMillisecond));
        notes.store().set_slow_answers(notes.some(5 * kMillisecond));
        const std::string padding(seed % 3 == 0 ? 60'000 : 0, '.');  // so that the rows do not all fit into memory
        std::map<int, std::string> lines, users;
        int last = 100;  // all ids have three digits, which gives texts the order of numbers
        notes.add("a", "fill 100; clear 100");
        std::vector<std::pair<Ptr<Future>, std::string>> reads;
        for (int call = 0; call < 250; ++call) {
            const bool is_map = random.below(2) == 0;
            std::map<int, std::string> &rows = is_map ? users : lines;
            const auto any_id = [&] { return (is_map ? 130 : std::max(last + 1, 130)) - int(random.below(30)); };
            const std::string of = is_map ? "-user " : " ", value = std::to_string(call) + padding;
            std::string commands;
            for (uint64_t changes = random.below(3); changes > 0; --changes) {
                const int id = any_id();
                if (const uint64_t kind = random.below(40); kind == 0) {
                    commands += is_map ? "clear-user;" : "clear " + std::to_string(id - 10) + ";";
                    rows.erase(rows.begin(), is_map ? rows.end() : rows.upper_bound(id - 10));
                } else if (kind < 10) {
                    commands += "erase" + of + std::to_string(id) + ";";
                    rows.erase(id);
                } else if (is_map || rows.contains(id)) {
                    commands += "put" + of + std::to_string(id) + " " + (rows[id] = value) + ";";
                } else {
                    commands += "say " + (rows[++last] = value) + ";";
                }
            }
            const bool is_get = random.below(3) == 0, is_reversed = random.below(2) == 0;
            const int after = is_get || random.below(2) ? any_id() - 1 : 0;
            const int before = is_get ? after + 2 : random.below(2) ? any_id() : 999;
            const size_t limit = 1 + random.below(12);
            std::deque<std::string> page;
            for (auto each = rows.upper_bound(after); each != rows.end() && each->first < before; ++each) {
                page.push_back(std::to_string(each->first) + "=" + each->second);
            }
            while (page.size() > limit) {
                is_reversed ? page.pop_front() : page.pop_back();
            }
            const auto bound = [](int id) { return id % 999 == 0 ? "- " : std::to_string(id) + " "; };
            commands +=
                is_get ? "get" + of + std::to_string(after + 1)
                       : "read" + of + bound(after) + bound(before) + (is_reversed ? "-" : "") + std::to_string(limit);
            reads.emplace_back(notes.ask({"a", commands}), joined(page, " "));
            if (random.below(25) == 0) {
                notes.add("a", "stop");
            }
        }
        for (size_t call = 0; call < reads.size(); ++call) {
            ASSERT_EQ(Notes::reply(reads[call].first), reads[call].second) << "call " << call;
        }
    }
}

TEST_F(RowsTest, NumbersOutliveRefusalsDeletedRowsAndRestarts) {
    run("say a; say b");
    EXPECT_EQ(run("say no; refuse"), "REFUSAL");
    run("erase 2");
    notes.restart_all();
    EXPECT_EQ(run("say c; read - - 10"), "1=a 3=c");
}

TEST_F(RowsTest, DeletionOfManyRowsDelaysOnlyItsOwnReply) {
    for (int i = 0; i < 3; ++i) {
        run("fill 4000; save x; put-user ada 1");
    }
    const Ptr<Future> deletion = notes.begin_request({"a", "delete; put-user bob 2"}, "once").value();
    const Ptr<Future> read = notes.ask({"b", "say b"});
    EXPECT_TRUE(read->wait().ok());
    EXPECT_FALSE(deletion->done());
    EXPECT_TRUE(deletion->wait().ok());
    EXPECT_EQ(count("rows_notes_lines WHERE key = 'a'") + count("rows_notes WHERE key = 'a'"), 0);
    EXPECT_EQ(run("read-user - - 10"), "bob=2");
}

TEST_F(RowsTest, NextHostFinishesAClearBeforeTheEntityStarts) {
    std::string users;
    for (int i = 0; i < 7000; ++i) {
        users += "put-user u" + std::to_string(i) + " x;";
    }
    run(users);
    (void)notes.ask({"a", "clear-user; put-user u6999 spared"});
    while (count("rows_notes_users") == 7000) {
        notes.run_for(kMillisecond / 4);
    }
    notes.restart(1);
    EXPECT_GT(count("rows_notes_users"), 1);
    EXPECT_EQ(run("read-user - - 10"), "u6999=spared");
}

TEST_F(RowsTest, CallerGetsNoReplyBeforeTheRowsHaveGoneIfTheClaimIsLost) {
    for (int i = 0; i < 3; ++i) {
        run("fill 4000");
    }
    const Ptr<Future> deletion = notes.ask({"a", "delete"});
    while (count("rows_notes_lines") == 12000) {
        notes.run_for(kMillisecond / 4);
    }
    notes.store().revoke("/user/notes", store::partition_of_key("a", 5));
    EXPECT_EQ(Notes::reply(deletion), "OUTCOME_UNKNOWN");
    EXPECT_GT(count("rows_notes_lines"), 0);
    EXPECT_EQ(run("delete"), "");
    EXPECT_EQ(count("rows_notes_lines"), 0);
}

TEST_F(RowsTest, StepThatViolatesAnIndexFailsAloneWithThoseThatBuildOnIt) {
    make_users_unique();
    run("put-user mail taken", "first");
    std::vector<Ptr<Future>> others;
    for (int i = 0; i < 20; ++i) {
        run("", std::to_string(i));
    }
    const Ptr<Future> before = notes.ask({"a", "save 1"});
    const Ptr<Future> guilty = notes.ask({"a", "save 2; put-user mail taken"});
    const Ptr<Future> mended = notes.ask({"a", "save 3; put-user mail free"});
    for (int i = 0; i < 20; ++i) {
        others.push_back(notes.ask({std::to_string(i), "put-user mail m" + std::to_string(i)}));
    }
    EXPECT_EQ(Notes::reply(before), "1");
    EXPECT_EQ(Notes::reply(guilty), "REFUSAL");
    EXPECT_TRUE(guilty->status().message().starts_with("ConstraintViolation: ")) << guilty->status().message();
    EXPECT_EQ(Notes::reply(mended), "NOT_STORED");
    EXPECT_TRUE(std::ranges::all_of(others, [](auto &each) { return each->wait().ok(); }));
    EXPECT_EQ(run("save 4"), "14");
    EXPECT_EQ(notes.report().errors + notes.report().lost_claims, 0u);
}

TEST_F(RowsTest, AnotherClassWaitsForFewCommitsBesideManyViolations) {
    constexpr Nanos kCommit = 10 * kMillisecond;
    spawn(notes.system(), "plain", {{"durable", "on"}, {"durable.row-lists", "lines"}},
          std::bind_front(&Notes::receive, &notes));
    make_users_unique();
    run("put-user mail taken", "first");
    notes.store().set_commit_delay(kCommit);
    std::vector<Ptr<Future>> calls;
    for (int i = 0; i < 500; ++i) {
        calls.push_back(notes.ask({std::to_string(i), "put-user mail " + (i % 50 ? "taken" : std::to_string(i))}));
    }
    int beside = 0;
    for (; !calls.back()->done(); ++beside) {
        const Ptr<Future> other = notes.ask({"", "say x"}, "/user/plain");
        notes.run_for(7 * kCommit / 2);  // the rest of a commit, a trial, and its own
        ASSERT_TRUE(other->done() && other->status().ok()) << beside;
    }
    EXPECT_GT(beside, 10);
    for (size_t i = 0; i < calls.size(); ++i) {
        EXPECT_EQ(Notes::reply(calls[i]), i % 50 ? "REFUSAL" : "");
    }
}

TEST_F(RowsTest, ValueOfAClearedRowIsFreeAtOnce) {
    run("");
    notes.store().run_sql("CREATE UNIQUE INDEX one_line ON rows_notes_lines (value) WHERE value <> '\"x\"'");
    for (const char *step : {"fill 4000", "fill 4000", "fill 4000", "say last"}) {
        run(step);
    }
    EXPECT_EQ(run("clear; say last; save ok"), "ok");
    EXPECT_EQ(count("rows_notes_lines"), 1);
}

TEST_F(RowsTest, ViolationIsTheOutcomeOfItsPostAndLaterPostsRunAgain) {
    make_users_unique();
    run("put-user mail taken", "first");
    EXPECT_EQ(notes.request({"a", "save 0; put-user mail taken"}, "x"), "REFUSAL");
    EXPECT_EQ(notes.request({"a", "save 0; put-user mail taken"}, "x"), "REFUSAL");

    (void)notes.ask({"a", "save 0; put-user mail taken"});
    EXPECT_EQ(notes.request({"a", "save 1"}, "y"), "Posted");
    (void)notes.post({"a", "save 0; put-user mail taken"}, "");
    (void)notes.post({"a", "save 2"}, "");
    EXPECT_EQ(notes.stored({"a", "save 3"}), Code::OK);
    notes.run_for(kSecond);
    EXPECT_EQ(run(""), "123");
    ASSERT_EQ(notes.rows().size(), 1U);  // the post whose sender has not waited for its outcome
    EXPECT_EQ(count("messages WHERE due = " + std::to_string(store::kParked)), 1);
}

// A comparison with NULL is never true, so this trigger would let a step pass that first sets the value to NULL.
TEST_F(RowsTest, TriggerThatForbidsAChangeRefusesItsStep) {
    run("put-user ada 1");
    notes.store().run_sql("CREATE TRIGGER final BEFORE UPDATE ON rows_notes_users WHEN old.value <> new.value "
                          "BEGIN SELECT RAISE(ABORT, 'it is final'); END");
    EXPECT_EQ(run("put-user ada 2; save ok"), "REFUSAL");
}

TEST_F(RowsTest, DroppedTableFailsOnlyTheStepsThatUseIt) {
    run("");
    notes.store().run_sql("DROP TABLE rows_notes_users");
    EXPECT_EQ(run("put-user ada 1"), "FAILED");
    EXPECT_EQ(run("get-user ada"), "FAILED");
    EXPECT_EQ(run("say a; save ok"), "ok");
}

// The steps of other classes wait behind each of these requests.
TEST_F(RowsTest, TableThatIsRefusedIsCheckedOnceForAllPartitions) {
    run("");
    notes.store().run_sql("CREATE TABLE rows_bad_lines (x int)");
    spawn(notes.system(), "bad",
          {{"entities", "on"}, {"entities.partitions", "256"}, {"durable", "on"}, {"durable.row-lists", "lines"}},
          std::bind_front(&Notes::receive, &notes));
    notes.run_for(2 * kSecond);
    const int64_t before = notes.store().requests();
    notes.run_for(5 * kSecond);
    EXPECT_LT(notes.store().requests() - before, 256);
    notes.store().run_sql("DROP TABLE rows_bad_lines");
    const Ref entity = EntityRef::make(notes.system(), "bad", "a").value();
    const ByteVector note = Note{"a", "save ok"}.bytes();
    EXPECT_EQ(Notes::reply(Future::ask(*entity, note_type(), note, 5 * kSecond, {}).value()), "ok");
}

TEST_F(RowsTest, TableOfStatesCatchesUpWithHostsThatDidNotPublish) {
    run("save old");
    run("save old", "gone");
    notes.run_for(kSecond);
    notes.properties.erase("durable.publish-state");
    notes.restart_all();
    run("save er");
    run("delete", "gone");
    for (int i = 0; i < 1200; ++i) {
        (void)notes.ask({std::to_string(i), "save new"});
    }
    notes.run_for(kSecond);
    notes.store().run_sql("INSERT INTO rows_notes (key, value) VALUES ('ghost', '{}')");

    int starts = 0;
    notes.script = [&](Turn &) { return ++starts, Code::OK; };
    notes.properties["durable.publish-state"] = "on";
    notes.restart_all();
    notes.run_for(10 * kSecond);
    EXPECT_EQ(count("rows_notes"), 1201);
    EXPECT_EQ(count("rows_notes WHERE value->>'$.text' = 'older'"), 1);
    EXPECT_EQ(starts, 0);
}

TEST_F(RowsTest, FollowerGetsCommittedRowsFromItsNumberOn) {
    run("say a; say b; say c; erase 2");
    Follow all(notes.system(), "a", {"lines"}), rest(notes.system(), "a", {"Lines", 1});
    Follow last(notes.system(), "a", {"lines", -1});
    EXPECT_EQ(later(all), "1=a 3=c ");
    run("say no; refuse");
    run("say d");
    EXPECT_EQ(later(all), "4=d ");
    EXPECT_EQ(rest.take(), "3=c 4=d ");
    EXPECT_EQ(last.take(), "3=c 4=d ");

    notes.run_for(100 * kSecond);
    run("say e");
    EXPECT_EQ(later(all), "5=e ");
}

TEST_F(RowsTest, FollowerGetsNoRowOfAStepThatViolatesAnIndex) {
    make_users_unique();
    run("put-user mail taken", "first");
    run("say a");
    Follow follow(notes.system(), "a", {"lines"});
    EXPECT_EQ(later(follow), "1=a ");
    EXPECT_EQ(run("say no; put-user mail taken"), "REFUSAL");
    run("say b");
    EXPECT_EQ(later(follow), "2=b ");
}

TEST_F(RowsTest, FollowerIsToldOfAGap) {
    run("say a; say b; say c; clear 2");
    Follow behind(notes.system(), "a", {"lines", 1}), ahead(notes.system(), "a", {"lines", 4});
    Follow all(notes.system(), "a", {"lines"}), closed(notes.system(), "a", {"users"});
    EXPECT_EQ(later(behind), "NOT_FOUND ");
    EXPECT_EQ(ahead.take() + all.take() + closed.take(), "NOT_FOUND 3=c UNTRUSTED ");
    run("delete");
    run("say d");
    EXPECT_EQ(later(all), "4=d ");
}

TEST_F(RowsTest, FollowerThatIsUpToDateGetsARowThatIsDeletedAtOnce) {
    run("say a");
    Follow live(notes.system(), "a", {"lines"});
    EXPECT_EQ(later(live), "1=a ");
    (void)notes.ask({"a", "say bye"});
    (void)notes.ask({"a", "delete"});
    EXPECT_EQ(later(live), "2=bye ");
    Follow late(notes.system(), "a", {"lines", 1});
    EXPECT_EQ(later(late), "NOT_FOUND ");
}

TEST_F(RowsTest, FollowerOfTheStateGetsEachChangeOnceAndStartsNoEntity) {
    int starts = 0;
    notes.script = [&](Turn &turn) { return starts += turn.text == "start", run_row_commands(turn); };
    Follow state(notes.system(), "a", {"state"});
    EXPECT_EQ(later(state, 30 * kSecond), "[] ");
    EXPECT_EQ(starts, 0);
    run("save x; stop");
    EXPECT_EQ(later(state), "[x] ");
    notes.store().revoke("/user/notes", store::partition_of_key("a", 5));
    EXPECT_EQ(later(state, 30 * kSecond), "");
    EXPECT_EQ(starts, 1);
    run("delete");
    EXPECT_EQ(later(state), "[] ");
}

TEST_F(RowsTest, SlowFollowerMissesNothingAndDelaysNoOther) {
    Follow slow(notes.system(), "a", {"lines"});
    run("fill 9000");
    Follow quick(notes.system(), "a", {"lines", 9000});
    run("say end");
    EXPECT_EQ(later(quick), "9001=end ");
    std::string all;
    for (int i = 0; i < 20; ++i) {
        all += later(slow);
    }
    EXPECT_EQ(std::ranges::count(all, '='), 9001);
    EXPECT_TRUE(all.ends_with(" 9000=x 9001=end "));
}

TEST_F(RowsTest, FollowersOfANodeShareTheirAsksAndLeaveOneByOne) {
    constexpr int kCrowd = 300;
    const durable::FollowerCounts &counts = durable::Durables::of(notes.system()).queue().followers();
    std::deque<Follow> crowd;
    for (int i = 0; i < kCrowd; ++i) {
        crowd.emplace_back(notes.system(), "a", FollowFields{"lines"});
    }
    notes.run_for(4 * kSecond);
    EXPECT_EQ(counts.total(), kCrowd);
    const auto asks = [&] { return notes.system().asks().all().size(); };
    EXPECT_LE(asks(), kCrowd + 2u);  // the streams, and an ask for each 256
    crowd.pop_front();
    run("say x");
    notes.run_for(4 * kSecond);
    EXPECT_TRUE(std::ranges::all_of(crowd, [](Follow &each) { return each.take() == "1=x "; }));
    EXPECT_EQ(counts.total(), kCrowd - 1);
    crowd.clear();
    notes.run_for(kMillisecond);
    EXPECT_EQ(asks(), 0u);
}

TEST_F(RowsTest, FollowersAreCountedWhileTheirListIsBusyAndUntilTheyLeave) {
    const durable::FollowerCounts &counts = durable::Durables::of(notes.system()).queue().followers();
    Follow other(notes.system(), "b", {"lines"});
    {
        Follow first(notes.system(), "a", {"lines"}), second(notes.system(), "a", {"lines"});
        Follow state(notes.system(), "a", {"state"});
        notes.run_for(3 * kSecond);
        for (int i = 0; i < 30; ++i) {
            run("say x");
            EXPECT_EQ(counts.of({"/user/notes", "a"}), 3);
            (void)(later(first) + second.take());
        }
        EXPECT_EQ(counts.total(), 4);
    }
    notes.run_for(25 * kSecond);
    EXPECT_EQ(counts.of({"/user/notes", "a"}), 0);
    notes.store().revoke("/user/notes", store::partition_of_key("b", 5));
    notes.run_for(30 * kSecond);
    EXPECT_EQ(counts.total(), 1);
}

TEST(Follow, ClientFollowsWhatIsOpenAndHoldsUpNoClose) {
    Notes notes(1, 2, run_row_commands, kWithRows);
    notes.start_client(9);
    Follow lines(notes.client(), "a", {"lines"}), state(notes.client(), "a", {"state"});
    Follow on_first(notes.system(1), "a", {"lines"}), on_second(notes.system(2), "a", {"lines"});
    notes.add("a", "say a");
    notes.run_for(70 * kSecond);
    EXPECT_EQ(lines.take() + state.take(), "1=a UNTRUSTED ");
    for (const uint8_t node : {1, 2}) {
        const Nanos begin = notes.simulation.scheduler.now().mono;
        EXPECT_TRUE(notes.nodes[node]->close(120 * kSecond).ok());
        EXPECT_LT(notes.simulation.scheduler.now().mono - begin, 5 * kSecond);
        notes.restart(node);
        notes.run_for(20 * kSecond);
    }
    notes.add("a", "say b");
    notes.run_for(2 * kSecond);
    EXPECT_EQ(lines.take(), "2=b ");
}

// ---- Tables that hold up or fail steps

using TableFault = store::MemoryDatabase::TableFault;

class SetAsideTest : public RowsTest {
  protected:
    void break_lines(const std::optional<std::string> &key, TableFault fault) {
        notes.store().set_table_fault("rows_notes_lines", key, fault);
    }

    // Asks the keys from 0 on, all within one batch.
    std::vector<Ptr<Future>> ask_many(int count, const std::string &commands) {
        std::vector<Ptr<Future>> calls;
        for (int key = 0; key < count; ++key) {
            run("", std::to_string(key));
        }
        for (int key = 0; key < count; ++key) {
            calls.push_back(notes.ask({std::to_string(key), commands}));
        }
        return calls;
    }

    // Lets another key write to the same table, until a call has ended.
    void talk_until(const std::function<bool()> &has_ended) {
        for (int i = 0; i < 1000 && !has_ended(); ++i) {
            EXPECT_EQ(run("say more", "other"), "");
            notes.run_for(100 * kMillisecond);
        }
    }

    std::string problems() {
        std::vector<Problem> all;
        notes.report().add_problems(notes.system().clock().mono(), all);
        return joined(all, "\n", std::mem_fn(&Problem::text));
    }
};

TEST_F(SetAsideTest, LockedRowStopsOnlyItsKeyForAsLongAsItTakes) {
    break_lines("7", TableFault::locks);
    const std::vector<Ptr<Future>> calls = ask_many(40, "say a");
    const Ptr<Future> later = notes.ask({"7", "say b"}), last = notes.ask({"7", "read - - 10"});
    notes.run_for(40 * kSecond);
    EXPECT_EQ(std::ranges::count_if(calls, [](const auto &call) { return call->done() && call->status().ok(); }), 39);
    EXPECT_EQ(
        problems(),
        "notes/7 has waited for the table rows_notes_lines for 39 s: rows_notes_lines: another session holds a lock");
    break_lines("7", TableFault::none);
    EXPECT_EQ(Notes::reply(last), "1=a 2=b");
    EXPECT_TRUE(calls[7]->wait().ok() && later->wait().ok());
    EXPECT_EQ(problems(), "");
    EXPECT_EQ(notes.restarts, 0);
}

TEST_F(SetAsideTest, StepIsBlamedOnlyIfItsTableTakesOthers) {
    for (const TableFault fault : {TableFault::fails, TableFault::hangs}) {
        break_lines("3", fault);
        const std::vector<Ptr<Future>> calls = ask_many(8, "say a");
        const Ptr<Future> later = notes.ask({"3", "save x"});
        talk_until([&] { return calls[3]->done(); });
        EXPECT_EQ(Notes::reply(calls[3]), "FAILED");
        EXPECT_EQ(Notes::reply(later), "NOT_STORED");
        EXPECT_EQ(std::ranges::count_if(calls, [](const auto &call) { return call->wait().ok(); }), 7);
        EXPECT_EQ(notes.add("3", "say alone"), "NOT_STORED");
        EXPECT_EQ(run("read - - 10", "3"), "");
    }
}

TEST_F(SetAsideTest, ManyStepsThatHangDoNotStallTheOtherKeysOfTheirTable) {
    for (int key = 0; key < 200; ++key) {
        break_lines(std::to_string(key), key % 20 == 0 ? TableFault::none : TableFault::hangs);
    }
    const std::vector<Ptr<Future>> calls = ask_many(200, "say a");
    notes.run_for(5 * kSecond);
    for (int second = 0; second < 40; ++second) {
        const Ptr<Future> healthy = notes.ask({"other", "say b"});
        notes.run_for(kSecond);
        ASSERT_TRUE(healthy->done() && healthy->status().ok()) << second;
    }
    EXPECT_EQ(count("rows_notes_lines"), 40 + 10);  // with the healthy steps among those that hang
}

TEST(SetAside, CloseBesideALockedRowDoesNotStallTheOtherKeysOfItsPartition) {
    for (const uint8_t leaver : {1, 2}) {
        Notes notes(1, 2, run_row_commands, kWithRows);
        const auto staying = static_cast<uint8_t>(3 - leaver);
        std::string neighbor = "b";
        while (store::partition_of_key(neighbor, 5) != store::partition_of_key("a", 5)) {
            neighbor += "b";
        }
        notes.add("a", "say first");
        notes.run_for(20 * kSecond);
        notes.store().set_table_fault("rows_notes_lines", "a", TableFault::locks);
        EXPECT_EQ(notes.stored({"a", "say posted"}), Code::OK);
        notes.run_for(kSecond);
        ASSERT_TRUE(notes.nodes[leaver]->begin_shut_down(ShutdownReason::actor_system_terminate, {}, -1).ok());
        for (int turn = 0; turn < 25; ++turn) {
            const Ptr<Future> healthy = notes.ask({neighbor, "say b"}, nullptr, staying);
            notes.run_for(2 * kSecond);
            ASSERT_TRUE(healthy->done() && healthy->status().ok()) << turn;
        }
        EXPECT_EQ(notes.rows().at(0).message.attempts, 0);
        notes.store().set_table_fault("rows_notes_lines", "a", TableFault::none);
        notes.run_for(5 * kSecond);
        EXPECT_EQ(Notes::reply(notes.ask({"a", "read - - 10"}, nullptr, staying)), "1=first 2=posted");
    }
}

TEST_F(SetAsideTest, TableThatIsDownStopsNoOtherAndBlamesNoStep) {
    for (const TableFault fault : {TableFault::locks, TableFault::fails, TableFault::hangs}) {
        const uint64_t errors = notes.report().errors;
        break_lines(std::nullopt, fault);
        const std::vector<Ptr<Future>> calls = ask_many(30, "say a");
        for (int i = 0; i < 20; ++i) {
            EXPECT_EQ(run("put-user ada 1", "other"), "");
            notes.run_for(kSecond);
        }
        EXPECT_TRUE(std::ranges::none_of(calls, [](const auto &call) { return call->done(); }));
        EXPECT_NE(problems().find("and 29 more keys have waited for the table rows_notes_lines"), std::string::npos);
        EXPECT_LE(notes.report().errors, errors + 1);  // a trigger that hangs holds up one commit
        break_lines(std::nullopt, TableFault::none);
        EXPECT_TRUE(std::ranges::all_of(calls, [](const auto &call) { return call->wait().ok(); }));
    }
    EXPECT_EQ(count("rows_notes_lines"), 90);
}

TEST_F(SetAsideTest, PostThatIsGivenBackUsesNoAttemptAndItsIdStaysUnused) {
    run("");
    break_lines(std::nullopt, TableFault::fails);
    EXPECT_EQ(notes.request({"b", "say once"}, "id"), "NOT_STORED");
    EXPECT_EQ(notes.stored({"a", "say posted"}), Code::OK);
    notes.run_for(300 * kSecond);
    EXPECT_EQ(notes.rows().at(0).message.attempts, 0);
    break_lines(std::nullopt, TableFault::none);
    notes.run_for(5 * kSecond);
    EXPECT_EQ(run("read - - 10"), "1=posted");
    EXPECT_EQ(notes.request({"b", "say once"}, "id"), "Posted");
}

TEST_F(SetAsideTest, OutageBlamesNoStep) {
    run("say first");
    break_lines("a", TableFault::fails);
    const Ptr<Future> waiting = notes.ask({"a", "say second"});
    notes.run_for(kSecond);
    notes.store().set_away(true);
    const Ptr<Future> other = notes.ask({"b", "say other"});
    notes.run_for(45 * kSecond);
    break_lines("a", TableFault::none);
    notes.store().set_away(false);
    EXPECT_TRUE(waiting->wait().ok() && other->wait().ok());
    EXPECT_EQ(notes.report().lost_claims, 0u);
}

TEST_F(SetAsideTest, StepsThatWaitLeaveRoomForOtherClasses) {
    Properties plain = kWithRows;
    plain.erase("entities.open-to-clients");
    plain.insert({"durable", "on"});
    spawn(notes.system(), "plain", plain, std::bind_front(&Notes::receive, &notes));
    break_lines(std::nullopt, TableFault::locks);
    const std::vector<Ptr<Future>> calls = ask_many(90, "say " + std::string(300'000, 'x'));
    notes.run_for(kSecond);
    EXPECT_GE(notes.report().unconfirmed_bytes, durable::WriterQueue::kMaxUnconfirmed);
    const Ptr<Future> same_class = notes.ask({"0", "save x"});
    EXPECT_EQ(Notes::reply(notes.ask({"", "save x"}, "/user/plain")), "x");
    break_lines(std::nullopt, TableFault::none);
    EXPECT_EQ(Notes::reply(same_class), "x");
}

// ---- Commits that pass a load or a read

TEST_F(RowsTest, LoadFromBeforeALostClaimIsDropped) {
    run("save 1");
    run("stop");
    const int32_t partition = store::partition_of_key("a", 5);
    notes.run_for(kSecond);
    notes.store().set_slow_answers(10 * kSecond);
    const Ptr<Future> early = notes.ask({"a", ""});
    notes.run_for(kSecond);
    notes.store().set_slow_answers(20 * kSecond);
    notes.store().revoke("/user/notes", partition);
    notes.store().run_sql("DELETE FROM states");  // as another owner could
    EXPECT_EQ(Notes::reply(early), "");
}

TEST_F(RowsTest, FollowerLosesNothingToCommitsThatPassItsReads) {
    run("say a; save 1");
    notes.store().set_slow_answers(kSecond);
    Follow lines(notes.system(), "a", {"lines"}), state(notes.system(), "a", {"state"});
    notes.run_for(kSecond / 2);
    run("say b; save 2");
    EXPECT_EQ(later(lines, 5 * kSecond), "1=a 2=b ");
    run("say c");
    EXPECT_EQ(later(lines), "3=c ");
    EXPECT_EQ(state.take(), "[12] ");
    Follow late(notes.system(), "a", {"state"});
    EXPECT_EQ(later(late, 5 * kSecond), "[12] ");
}

TEST_F(RowsTest, FollowerOfABusyListGetsItsLastRows) {
    run("say a; say b; say c");
    notes.store().set_slow_answers(kSecond);
    Follow follow(notes.system(), "a", {.what = "lines", .after = -3});
    std::string seen;
    for (int i = 0; i < 8 && seen.empty(); ++i) {
        run("say x; put 1 a");  // which keeps the rows out of the memory
        seen = later(follow, kSecond / 2);
    }
    EXPECT_NE(seen, "");
}

// Tables lock, fail and hang beside all other faults, and some steps violate an index. The test of the whole system
// has no faults of single tables.
TEST(SetAside, StoresEachStepAtMostOnceAndInOrder) {
    for (const uint64_t seed : sim_seeds(2)) {
        SCOPED_TRACE("seed " + std::to_string(seed));
        Notes notes(seed, 2, run_row_commands, kWithRows);
        Random random(seed);
        const char *const tables[] = {"rows_notes_lines", "rows_notes_users", "rows_notes"};
        std::vector<Ptr<Future>> requests;
        notes.add("first", "put-user mail taken");
        notes.store().run_sql("CREATE UNIQUE INDEX one_address ON rows_notes_users (value)");
        notes.store().set_faults(0.05);
        for (int round = 0; round < 12; ++round) {
            const char *table = tables[random.below(3)];
            const auto key = random.below(2) ? std::optional(std::to_string(random.below(4))) : std::nullopt;
            notes.store().set_table_fault(table, key, static_cast<TableFault>(1 + random.below(3)));
            for (int i = 0; i < 16; ++i) {
                const std::string id = std::to_string(requests.size());
                const std::string user = i % 3 ? "" : "; put-user a " + (i == 9 ? "taken" : id);
                const Note note{std::to_string(i % 4), "say " + id + "; save " + id + "," + user};
                requests.push_back(i < 8 ? notes.ask(note, nullptr, notes.any())
                                         : notes.begin_request(note, id, notes.any()).value());
                notes.run_for(notes.some(2 * kMillisecond));
            }
            round % 4 == 3 ? notes.trouble() : notes.run_for(notes.some(6 * kSecond));
            notes.store().set_table_fault(table, key, TableFault::none);
        }
        notes.store().set_faults(0);
        notes.calm_down();
        notes.run_for(70 * kSecond);
        for (size_t key = 0; key < 4; ++key) {
            const std::string state = "," + notes.add(std::to_string(key), "");
            std::istringstream rows(notes.add(std::to_string(key), "read - - 1000"));
            std::string from_rows = ",";
            for (std::string row; rows >> row;) {
                from_rows += row.substr(row.find('=') + 1) + ",";
            }
            EXPECT_EQ(from_rows, state);
            for (size_t id = key; id < requests.size(); id += 4) {
                const std::string own = "," + std::to_string(id) + ",";
                const Code code = requests[id]->done() ? requests[id]->status().code() : Code::TIMEOUT;
                EXPECT_EQ(state.find(own), state.rfind(own)) << id;
                EXPECT_TRUE(code != Code::OK || state.find(own) != state.npos) << id;
                const bool is_refused = code == Code::NOT_STORED || code == Code::FAILED || id % 16 == 9;
                EXPECT_TRUE(!is_refused || state.find(own) == state.npos) << id;
            }
        }
    }
}

}  // namespace motet::durable_test
