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

TEST_F(RowsTest, ReadWaitsForEarlierSteps) {
    (void)notes.ask({"a", "say a"});
    (void)notes.ask({"a", "say b"});
    EXPECT_EQ(run("read - - 10"), "1=a 2=b");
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

// Each request appends its own number twice, and every fifth one violates an index.
TEST(Follow, SeesEachCommittedRowOnceThroughCrashesAndFaultsOfTheStore) {
    for (const uint64_t seed : sim_seeds(2)) {
        SCOPED_TRACE("seed " + std::to_string(seed));
        Notes notes(seed, 3, run_row_commands, kWithRows);
        notes.add("first", "put-user mail taken");
        notes.store().run_sql("CREATE UNIQUE INDEX one_address ON rows_notes_users (value)");
        notes.start_client(9);
        Follow follows[] = {{notes.client(), "0", {"lines"}}, {notes.client(), "1", {"lines"}}};
        std::string seen[2];
        std::vector<Ptr<Future>> requests;
        notes.run_for(5 * kSecond);
        notes.store().set_faults(0.05);
        for (int round = 0; round < 8; ++round) {
            for (int i = 0; i < 10; ++i) {
                const std::string id = std::to_string(requests.size());
                const std::string text =
                    "say " + id + "; save .; say " + id + (i % 5 == 2 ? "; put-user mail taken" : "");
                requests.push_back(notes.begin_request({std::to_string(i % 2), text}, id, notes.any()).value());
                notes.run_for(notes.some(3 * kMillisecond));
            }
            notes.trouble();
            seen[round % 2] += follows[round % 2].take();
        }
        notes.store().set_faults(0);
        notes.calm_down();
        for (size_t key = 0; key < 2; ++key) {
            for (int i = 0; i < 20; ++i) {
                notes.run_for(2 * kSecond);
                seen[key] += follows[key].take();
            }
            const std::string stored = notes.add(std::to_string(key), "read - - 1000") + " ";
            EXPECT_EQ(seen[key], stored);
            EXPECT_EQ(std::ranges::count(stored, '='), 2 * std::ssize(notes.add(std::to_string(key), "")));
            for (size_t id = key; id < requests.size(); id += 2) {
                const std::string row = "=" + std::to_string(id) + " ";
                size_t times = 0;
                for (size_t at = stored.find(row); at != stored.npos; at = stored.find(row, at + 1)) {
                    ++times;
                }
                const bool is_confirmed = requests[id]->done() && requests[id]->status().ok();
                EXPECT_TRUE(id % 5 == 2 ? times == 0 && !is_confirmed : times == 2 || (times == 0 && !is_confirmed))
                    << id;
            }
        }
    }
}

}  // namespace motet::durable_test
