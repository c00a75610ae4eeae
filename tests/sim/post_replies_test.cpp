// Posts that wait for a reply, on simulated nodes whose store and network fail.
#include <algorithm>
#include <set>

#include "core/durable/discard.h"
#include "core/durable/step/origin.h"
#include "tests/sim/durable_notes.h"

namespace motet::durable_test {

// Appends each text, and replies with the state.
std::optional<Code> append_and_reply(Turn &turn) {
    if (turn.text != "start" && turn.step().attempt() > 0) {
        turn.append(turn.text);
        turn.reply(turn.state());
        return Code::OK;
    }
    return std::nullopt;
}

TEST(PostReplies, RepetitionGetsTheSameReplyUntilItsIdExpires) {
    Notes notes(1, 1, append_and_reply, {{"durable.remember-ids", "1h"}});
    EXPECT_EQ(notes.request({"a", "1"}, "first"), "1");
    const uint64_t commits = notes.report().commits;
    EXPECT_EQ(notes.request({"a", "2"}, "x"), "12");
    notes.run_for(kSecond);
    EXPECT_EQ(notes.report().commits, commits + 1);
    EXPECT_TRUE(notes.post({"a", "3"}, "y").value()->wait().ok());
    EXPECT_EQ(notes.request({"a", "4"}, "z"), "1234");
    notes.restart_all();
    EXPECT_EQ(notes.request({"a", "2"}, "x") + notes.request({"a", "3"}, "y"), "12123");
    EXPECT_EQ(notes.request({"a", "9"}, "x"), "ALREADY_EXISTS");
    EXPECT_EQ(Notes::reply(notes.post({"a", "9"}, "x").value()), "ALREADY_EXISTS");
    EXPECT_EQ(notes.request({"a", "9"}, ""), "INVALID");
    EXPECT_EQ(notes.request({"b", "9"}, "x"), "9");
    notes.restart_all(3601 * kSecond);
    EXPECT_EQ(notes.request({"a", "5"}, "x"), "12345");
}

TEST(PostReplies, RepetitionsDuringTheHandlerWaitForItsReply) {
    int runs = 0;
    Notes notes(1, 2, on("slow", [&](Turn &turn) { ++runs, turn.reply("done"), turn.take(20 * kSecond); }));
    for (const char *key : {"a", "b", "c", "d"}) {
        (void)notes.get(key);
        const Ptr<Future> first = notes.begin_request({key, "slow"}, "x").value();
        EXPECT_EQ(Notes::reply(notes.begin_request({key, "slow"}, "x", 2, kSecond).value()), "TIMEOUT");
        const Ptr<Future> second = notes.begin_request({key, "slow"}, "x", 2).value();
        EXPECT_EQ(notes.request({key, "other"}, "x"), "ALREADY_EXISTS");
        EXPECT_EQ(Notes::reply(first) + Notes::reply(second), "donedone");
    }
    EXPECT_EQ(runs, 4);
}

// In the second round, the host needs several pages to learn the ids of the first.
TEST(PostReplies, CallsOfABusyKeyRunInTheirOrderWithoutRows) {
    Notes notes(1, 1, append_and_reply);
    for (const int first : {0, 2000}) {
        std::string expected = notes.get("a");
        notes.run_for(3 * kSecond);
        std::deque<std::pair<Ptr<Future>, std::string>> calls;
        for (int number = first; number < std::max(1300, first + 100); ++number) {
            const Note note{"a", std::string(1, static_cast<char>('a' + number % 26))};
            expected += note.text;
            for (int times = number % 7 == 0 ? 2 : 1; times > 0; --times) {
                calls.emplace_back(notes.begin_request(note, std::to_string(number)).value(), expected);
            }
            for (; calls.size() > 20; calls.pop_front()) {
                ASSERT_EQ(Notes::reply(calls.front().first), calls.front().second);
            }
        }
        EXPECT_EQ(Notes::reply(calls.back().first), expected);
        EXPECT_EQ(notes.store().run_sql("SELECT last_message FROM store"), 0);
        notes.restart_all();
    }
}

TEST(PostReplies, KeyWithManyIdsLearnsThemAfterARestartAndRepeatsNoCall) {
    int runs = 0;
    Notes notes(1, 1, on("run", [&](Turn &turn) { turn.reply(std::to_string(++runs)); }));
    std::vector<Ptr<Future>> calls;
    for (int number = 1; number <= 5000; ++number) {
        calls.push_back(notes.begin_request({"a", "run"}, std::to_string(number)).value());
    }
    ASSERT_EQ(Notes::reply(calls.back()), "5000");
    const auto requests_of_call = [&](const std::string &id) {
        const int64_t before = notes.store().requests();
        const std::string next = std::to_string(runs + 1);
        EXPECT_EQ(notes.request({"a", "run"}, id), next);
        return notes.store().requests() - before;
    };
    const auto restart = [&] {
        notes.restart_all();
        (void)notes.get("other");
        notes.run_for(2500 * kMillisecond);
    };
    restart();
    EXPECT_EQ(notes.request({"a", "run"}, "999"), "999");  // which is the last of all in the store
    restart();
    EXPECT_EQ(requests_of_call("new"), 2);
    for (int number = 2; number < 10; ++number) {
        const int old = 611 * number % 5000;
        EXPECT_EQ(notes.request({"a", "run"}, std::to_string(old)), std::to_string(old));
    }
    EXPECT_EQ(requests_of_call("tenth"), 1);
    for (int number = 1; number <= 5000; number += 7) {
        ASSERT_EQ(notes.request({"a", "run"}, std::to_string(number)), std::to_string(number));
    }
    EXPECT_EQ(runs, 5002);
}

TEST(PostReplies, BusyKeyStillGetsItsRemindersAndPlainAsks) {
    Notes notes(1, 1, on("set", [](Turn &turn) { turn.remind("!", "after 2s"); }));
    notes.add("a", "set");
    std::deque<Ptr<Future>> calls;
    Ptr<Future> plain;
    for (int number = 0; number < 60; ++number, notes.run_for(0)) {
        for (const char *id : {"x", "y"}) {
            calls.push_back(notes.begin_request({"a", "slow"}, id + std::to_string(number)).value());
        }
        notes.script = on("slow", [](Turn &turn) { turn.take(50 * kMillisecond); });
        plain = number == 50 ? notes.ask({"a", ""}) : plain;
        for (; calls.size() > 4; calls.pop_front()) {
            EXPECT_TRUE(calls.front()->wait().ok());
        }
    }
    ASSERT_TRUE(plain->done());
    EXPECT_EQ(Notes::reply(plain), "!");
}

TEST(PostReplies, FirstCallOfAKeyWithRowsTakesALoadAndACommit) {
    Notes notes(1, 1, append_and_reply, {{"durable.row-lists", "lines"}});
    notes.run_for(10 * kSecond);
    int64_t least = INT64_MAX;  // others can come in between
    for (const char *key : {"a", "b", "c"}) {
        const int64_t before = notes.store().requests();
        EXPECT_EQ(notes.request({key, "1"}, "x"), "1");
        least = std::min(least, notes.store().requests() - before);
    }
    EXPECT_EQ(least, 2);
}

TEST(PostReplies, CallsThatWaitForOneIdAreLimited) {
    Notes notes(1, 1, on("slow", [&](Turn &turn) { turn.reply("done"), turn.take(2 * kSecond); }));
    (void)notes.get("a");
    std::vector<Ptr<Future>> calls;
    for (int call = 0; call < 257; ++call) {
        calls.push_back(notes.begin_request({"a", "slow"}, "x").value());
    }
    EXPECT_EQ(Notes::reply(calls[255]) + " " + Notes::reply(calls[256]), "done QUEUE_FULL");
}

TEST(PostReplies, OutdatedCopyOfTheStoreRunsNoHandlerAgain) {
    Notes notes(1, 1, append_and_reply);
    EXPECT_EQ(notes.request({"a", "1"}, "x"), "1");
    notes.store().set_lagging(true);
    EXPECT_EQ(notes.request({"a", "2"}, "y"), "12");
    const Ptr<Future> again = notes.begin_request({"a", "2"}, "y").value();
    notes.run_for(5 * kSecond);
    notes.store().set_lagging(false);
    EXPECT_EQ(Notes::reply(again), "12");
}

TEST(PostReplies, ClientGetsOnlyItsOwnReplies) {
    Notes notes(1, 1, append_and_reply);
    EXPECT_EQ(notes.request({"a", "1"}, "x", 7), "1");
    EXPECT_EQ(notes.request({"a", "2"}, "y"), "12");
    EXPECT_EQ(notes.request({"a", "1"}, "x", 9), "UNTRUSTED");
    EXPECT_EQ(notes.request({"a", "2"}, "y", 7), "UNTRUSTED");
    EXPECT_EQ(notes.request({"a", "1"}, "x", 7) + notes.request({"a", "1"}, "x"), "11");
}

TEST(PostReplies, FailuresAreOutcomesToo) {
    std::vector<int> attempts;
    std::set<std::string> ids;
    Notes notes(1, 1,
                [&](Turn &turn) -> std::optional<Code> {
                    if (turn.text == "bad") {
                        attempts.push_back(turn.step().attempt());
                        ids.insert(turn.step().message_id());
                        return Code::FAILED;
                    }
                    if (turn.text == "no") {
                        return turn.step().reply(nullptr, types::failure, encode_failure(Code::UNREACHABLE, "no"), {});
                    }
                    if (turn.text == "large") {
                        (void)turn.step().reply(nullptr, note_type(), Note{"", std::string(2 << 20, 'x')}.bytes(), {});
                    }
                    return std::nullopt;
                },
                {{"durable.attempts", "6"}});
    EXPECT_EQ(notes.request({"a", "no"}, "1") + notes.request({"a", "no"}, "1"), "UNREACHABLEUNREACHABLE");
    EXPECT_EQ(notes.request({"a", "large"}, "2"), "FAILED");
    EXPECT_TRUE(notes.post({"a", "large"}, "2").value()->wait().ok());
    EXPECT_EQ(notes.request({"a", "large"}, "2"), "TOO_LARGE");
    EXPECT_EQ(notes.get("a"), "large");
    EXPECT_TRUE(notes.post({"a", "bad"}, "3").value()->wait().ok());
    const Status late = notes.begin_request({"a", "bad"}, "3", 1, kSecond).value()->wait();
    EXPECT_NE(late.message().find("its method has failed"), std::string::npos) << late.message();
    EXPECT_EQ(notes.request({"a", "bad"}, "3") + notes.request({"a", "bad"}, "3"), "FAILEDFAILED");
    EXPECT_EQ(attempts, (std::vector{1, 2, 3, 4, 5, 6}));
    EXPECT_EQ(ids.size(), 1u);
}

// "no" and "bug" change the state and post before they end. "NO" refuses with a reply. "slow" keeps the key busy, so
// that the next post gets a row.
Notes::Script refuse_or_fail(int &runs) {
    return [&runs](Turn &turn) -> std::optional<Code> {
        if (turn.text == "slow") {
            return turn.take(kSecond / 2), Code::OK;
        }
        if (turn.text != "no" && turn.text != "NO" && turn.text != "bug") {
            return append_and_reply(turn);
        }
        ++runs;
        turn.append("!"), turn.post({"other", "!"}), turn.remind("!", "after 1s");
        if (turn.text == "NO") {
            return turn.step().reply(turn.context.envelope()->sender(), types::failure,
                                     encode_failure(Code::REFUSAL, "No: never"), {});
        }
        turn.context.self().state().cold().explanation = "No: never";
        return turn.text == "no" ? Code::REFUSAL : Code::FAILED;
    };
}

TEST(Refusals, UndoTheStepAndNeitherRestartNorRepeat) {
    for (const char *text : {"no", "NO"}) {
        int runs = 0;
        Notes notes(1, 2, refuse_or_fail(runs));
        EXPECT_EQ(notes.add("a", "1"), "1");
        const Status asked = notes.ask({"a", text})->wait();
        EXPECT_EQ(code_name(asked.code()) + (" " + asked.message()), "REFUSAL No: never");
        EXPECT_EQ(notes.request({"a", text}, "x") + notes.request({"a", text}, "x"), "REFUSALREFUSAL");
        EXPECT_EQ(notes.stored({"a", text}), Code::OK);
        notes.run_for(5 * kSecond);
        EXPECT_EQ(notes.get("a") + notes.get("other"), "1");
        EXPECT_EQ(std::tuple(runs, notes.restarts, notes.rows().size()), std::tuple(3, 0, 1u));
        EXPECT_EQ(notes.rows()[0].message.due, store::kParked) << "no one has learned of the last refusal";
    }
}

TEST(Refusals, WaitForTheStepsThatTheyCanReveal) {
    int runs = 0;
    Notes notes(1, 1, refuse_or_fail(runs));
    (void)notes.get("a");
    notes.store().set_away(true);
    const Ptr<Future> saved = notes.ask({"a", "1"}), refused = notes.ask({"a", "no"});
    notes.run_for(kSecond);
    EXPECT_EQ(std::tuple(runs, refused->done()), std::tuple(1, false));
    notes.store().set_away(false);
    EXPECT_EQ(Notes::reply(refused), "REFUSAL");
}

TEST(Refusals, DoNotEndARepeatingReminder) {
    int runs = 0;
    Notes notes(1, 1, [&, rest = refuse_or_fail(runs)](Turn &turn) {
        return turn.text == "set" ? turn.remind("no", "every 10s"), std::optional(Code::OK) : rest(turn);
    });
    (void)notes.add("a", "set");
    notes.run_for(35 * kSecond);
    EXPECT_EQ(std::tuple(runs, notes.rows().size()), std::tuple(3, 1u));
}

TEST(PostReplies, BugFailsTheCallAtOnceAndLeavesItsIdUnused) {
    for (const bool has_row : {false, true}) {
        int runs = 0;
        Notes notes(1, 2, refuse_or_fail(runs));
        (void)notes.get("a");
        const Ptr<Future> before = has_row ? notes.begin_request({"a", "slow"}, "s").value() : nullptr;
        const Ptr<Future> bug = notes.begin_request({"a", "bug"}, "x").value();
        const Ptr<Future> next = notes.begin_request({"a", "1"}, "y").value();
        notes.run_for(kSecond);
        ASSERT_TRUE(bug->done() && next->done());
        EXPECT_EQ(Notes::reply(bug) + Notes::reply(next), "FAILED1");
        notes.restart_all(60 * kSecond);
        EXPECT_EQ(notes.request({"a", "2"}, "x") + notes.get("other"), "12");
        EXPECT_EQ(std::tuple(runs, notes.rows().size()), std::tuple(1, 0u));
    }
}

TEST(PostReplies, KeyIsRememberedWhileItsPostIsStoredOrParkedAndFromItsEnd) {
    for (const bool is_discarded : {false, true}) {
        bool is_broken = true;
        Notes notes(1, 1,
                    [&](Turn &turn) { return turn.text == "p" && is_broken ? Code::FAILED : append_and_reply(turn); },
                    {{"durable.remember-ids", "10s"}, {"durable.attempts", "9"}});
        const auto database = store::connect(notes.simulation.database);
        ASSERT_TRUE(database->open("").ok());
        for (int repetitions = 0; repetitions < 4; ++repetitions, notes.run_for(15 * kSecond)) {
            EXPECT_EQ(Notes::reply(notes.post({"a", "p"}, "x").value()), "Posted");
        }
        ASSERT_EQ(notes.rows().size(), 1u);
        EXPECT_EQ(notes.rows()[0].message.due, store::kParked);
        is_broken = false;
        const store::Millis now = durable::wall_time(notes.system());
        EXPECT_EQ(
            (is_discarded ? durable::discard_and_tell(database->admin(), {}, now, 1) : database->admin().retry({}))
                .value(),
            1);
        notes.run_for(5 * kSecond);
        EXPECT_EQ(notes.request({"a", "p"}, "x"), is_discarded ? "FAILED" : "p");
        notes.run_for(10 * kSecond);
        EXPECT_EQ(notes.request({"a", "p"}, "x"), is_discarded ? "p" : "pp");
    }
}

TEST(Refusals, ParkAPostThatNoOneWaitsForAndAnswerItsRepetitions) {
    int runs = 0;
    Notes notes(1, 1, refuse_or_fail(runs));
    EXPECT_EQ(Notes::reply(notes.post({"a", "no"}, "x").value()), "Posted");
    const Status fetched = notes.begin_request({"a", "no"}, "x").value()->wait();
    EXPECT_EQ(code_name(fetched.code()) + (" " + fetched.message()),
              "FAILED the post is parked until `motet state retry`: No: never");
    EXPECT_EQ(std::tuple(runs, notes.rows().at(0).message.due), std::tuple(1, store::kParked));
}

TEST(PostReplies, PostIsNotConfirmedWhileTheCallWithItsIdCanStillBeWithdrawn) {
    int runs = 0;
    Notes notes(1, 1, refuse_or_fail(runs));
    (void)notes.get("a");
    (void)notes.begin_request({"a", "slow"}, "s");
    const Ptr<Future> call = notes.begin_request({"a", "bug"}, "x").value();
    notes.run_for(kSecond / 4);
    EXPECT_EQ(Notes::reply(notes.post({"a", "bug"}, "x").value()), "FAILED");
    EXPECT_EQ(Notes::reply(call), "FAILED");
}

// The handler fails just before its caller repeats the call, and succeeds at its second run. So a repetition that runs
// after the caller has got the failure would count. That of a client can wait in a member, and reach the next host.
TEST(PostReplies, CallThatHasFailedDoesNotRunThroughItsOwnRepetition) {
    for (uint64_t seed = 1; seed <= 40; ++seed) {
        std::set<std::string> failed;
        const auto fail_once = [&](Turn &turn) -> std::optional<Code> {
            if (turn.text == "slow") {
                return turn.take(4800 * kMillisecond + static_cast<Nanos>(seed % 20) * 20 * kMillisecond), Code::OK;
            }
            return turn.text == "x" && failed.insert(turn.actor.id.key).second ? std::optional(Code::FAILED)
                                                                               : std::nullopt;
        };
        Notes notes(seed, 3, fail_once, {{"entities.open-to-clients", "test.DurableNote"}});
        notes.start_client(9);
        std::map<std::string, Ptr<Future>> calls;
        for (char key = 'a'; key <= 'p'; ++key) {
            (void)notes.get(calls.emplace(std::string(1, key), nullptr).first->first);
        }
        for (auto &[key, call] : calls) {
            const Note note{key, "x"};
            const ByteVector bytes = note.bytes();
            (void)notes.ask({key, "slow"});
            notes.run_for(kMillisecond);
            call = Future::ask(*receiver_of(seed % 3 == 0 ? notes.system(3) : notes.client(), note, nullptr),
                               types::post, encode_post({"test.DurableNote", bytes, "x", true}), 120 * kSecond, {})
                       .value();
        }
        notes.run_for(4600 * kMillisecond + notes.some(400 * kMillisecond));
        for (const uint32_t from : {1, 2, 3}) {
            notes.simulation.network.delay(from, 9, 500 * kMillisecond);
            notes.simulation.network.delay(9, from, notes.some(500 * kMillisecond));
        }
        notes.simulation.network.delay(3, 2, notes.some(500 * kMillisecond));
        if (seed % 4 != 0) {
            (void)notes.nodes[2]->close(30 * kSecond);
        }
        notes.run_for(60 * kSecond);
        for (const auto &[key, call] : calls) {
            const std::string outcome = Notes::reply(call) + " " + notes.get(key);
            EXPECT_TRUE(outcome == "FAILED " || outcome == "Posted x") << outcome << ", seed " << seed;
        }
    }
}

// A copy can wait in a proxy during a move, and reach the next host when its caller has been told of a failure.
TEST(PostReplies, CopyOfACallThatHasEndedDoesNotRun) {
    Notes notes(1, 1);
    const Ref ended = notes.system().resolve(notes.system().address().text() + "/temp/$a#17").value();
    for (const int64_t repetition : {0, 1}) {
        const Note note{"a", "x"};
        const ByteVector bytes = note.bytes();
        const ByteVector body = encode_post({"test.DurableNote", bytes, "id", true, repetition, 0});
        (void)EntityRef::make(notes.system(), "notes", "a").value()->tell(types::post, body, ended.get(), {});
    }
    notes.run_for(5 * kSecond);
    EXPECT_EQ(notes.get("a"), "");
}

// "call TEXT" posts that text to "b". The sender appends the outcomes to its state.
Notes::Script call_with_callbacks(int &runs) {
    return [rest = refuse_or_fail(runs)](Turn &turn) -> std::optional<Code> {
        if (turn.text.starts_with("call ")) {
            const Note call{"b", turn.text.substr(5)};
            const ByteVector done = Note{"", "done"}.bytes(), failed = Note{"", "failed"}.bytes();
            return turn.step()
                .post(*receiver_of(turn.context.system(), call, nullptr), note_type(), call.bytes(), {},
                      StepRef::Callbacks{{note_type(), done}, {note_type(), failed}})
                .code();
        }
        if (turn.text == "done" || turn.text == "failed") {
            const Bytes data = turn.outcome();
            turn.append(turn.text + " " +
                        (turn.text == "done" ? Note::read(data).text : decode_failure(data).message()) + ";");
            return Code::OK;
        }
        return rest(turn);
    };
}

TEST(Callbacks, ExactlyOneArrivesAndAFailedCallNeverRuns) {
    int runs = 0;
    Notes notes(1, 2, call_with_callbacks(runs), {{"durable.attempts", "2"}});
    for (const char *call : {"call 1", "call no", "call bug"}) {
        (void)notes.add("a", call);
    }
    notes.run_for(10 * kSecond);
    const std::string outcomes = "done 1;failed No: never;failed No: never;";
    EXPECT_EQ(std::tuple(notes.get("a"), runs, notes.rows().size()), std::tuple(outcomes, 3, 0u));
}

// The refused outcome stands for a refund, which would otherwise be lost.
TEST(Callbacks, OutcomeThatIsRefusedIsParkedAndHoldsUpNothing) {
    int runs = 0;
    bool refuses = true;
    Notes notes(1, 2, [&, rest = call_with_callbacks(runs)](Turn &turn) {
        return turn.text == "failed" && refuses ? std::optional(Code::REFUSAL) : rest(turn);
    });
    (void)notes.add("a", "call no");
    (void)notes.add("a", "call 1");
    notes.run_for(5 * kSecond);
    EXPECT_EQ(notes.get("a"), "done 1;");
    refuses = false;
    const auto database = store::connect(notes.simulation.database);
    ASSERT_TRUE(database->open("").ok());
    EXPECT_EQ(database->admin().retry({.only_parked = true}).value(), 1);
    notes.run_for(5 * kSecond);
    EXPECT_EQ(notes.get("a"), "done 1;failed No: never;");
}

TEST(Callbacks, DiscardTellsEachSenderThatStillWaits) {
    int runs = 0;
    Notes notes(1, 2, [rest = call_with_callbacks(runs)](Turn &turn) {
        return turn.text == "post" ? turn.post({"b", "1"}), std::optional(Code::OK) : rest(turn);
    });
    const auto database = store::connect(notes.simulation.database);
    ASSERT_TRUE(database->open("").ok());
    (void)notes.add("a", "call bug");
    (void)notes.add("a", "post");
    notes.run_for(kSecond);
    EXPECT_EQ(Notes::reply(notes.post({"b", "bug"}, "x").value()), "Posted");
    const Ptr<Future> waiting = notes.begin_request({"b", "bug"}, "x").value();
    notes.run_for(kSecond);
    EXPECT_EQ(durable::discard_and_tell(database->admin(), {.path = "/user/notes", .key = "b"},
                                        durable::wall_time(notes.system()), 1)
                  .value(),
              3);
    notes.run_for(20 * kSecond);
    EXPECT_EQ(notes.get("a") + notes.get("b"), "failed an operator has discarded the post;");
    EXPECT_EQ(notes.failures, std::vector<std::string>{"a: notes/b 1"});
    EXPECT_EQ(std::tuple(Notes::reply(waiting), notes.rows().size()), std::tuple("FAILED", 0u));
}

TEST(PostReplies, CallerSeesOnlyAPauseWhenTheHostCrashes) {
    std::map<std::string, std::set<std::string>> ids;
    Notes notes(1, 3, on("slow", [&](Turn &turn) {
                    ids[turn.actor.id.key].insert(turn.step().message_id());
                    turn.append("x"), turn.reply(turn.state()), turn.take(2 * kSecond);
                }));
    std::vector<Ptr<Future>> calls;
    for (int key = 0; key < 20; ++key) {
        (void)notes.get(std::to_string(key));
        calls.push_back(notes.begin_request({std::to_string(key), "slow"}, "x", 1, 120 * kSecond).value());
    }
    notes.run_for(kSecond);
    notes.simulation.crash(3);
    notes.run_for(3 * kSecond);
    EXPECT_FALSE(std::ranges::all_of(calls, &Future::done, [](auto &call) { return call.get(); }));
    for (size_t key = 0; key < calls.size(); ++key) {
        EXPECT_EQ(Notes::reply(calls[key]), "x");
        EXPECT_EQ(ids[std::to_string(key)].size(), 1u);
    }
}

// The store fails often between the commit of a post and its read. A reminder and a new host come between them too.
TEST(Durable, AskSeesTheConfirmedPost) {
    Notes notes(1, 1, [](Turn &turn) -> std::optional<Code> {
        if (turn.text == "x") {
            turn.remind("r", "after 1ms");
        }
        return turn.text == "r" ? turn.take(20 * kMillisecond), std::optional(Code::OK) : std::nullopt;
    });
    (void)notes.get("a");
    notes.store().set_faults(0.3);
    for (size_t count = 1; count <= 100; ++count) {
        notes.run_for(notes.some(30 * kMillisecond));
        ASSERT_EQ(notes.stored({"a", "x"}), Code::OK);
        ASSERT_EQ(notes.get("a").size(), count);
    }
    notes.store().set_faults(0);
    notes.script = on("slow", [](Turn &turn) { turn.take(600 * kSecond); });
    (void)notes.ask({"b", "slow"});
    notes.run_for(kSecond);
    EXPECT_EQ(notes.stored({"b", "x"}), Code::OK);
    notes.restart(1);
    EXPECT_EQ(notes.get("b"), "x");
}

}  // namespace motet::durable_test
