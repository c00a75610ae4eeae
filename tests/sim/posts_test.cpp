// Posts and reminders, on simulated nodes whose store and network fail.
#include <algorithm>
#include <set>

#include "tests/sim/durable_notes.h"
#include "tests/sim/seeds.h"

namespace motet::durable_test {

TEST(Durable, MissedRemindersComeOnce) {
    Notes notes(1, 1, [](Turn &turn) {
        if (turn.text == "start") {  // this must not postpone it
            turn.remind("r", "every 100s");
        } else if (turn.text == "+") {
            turn.remind("o", "after 200s");
        }
        return std::nullopt;
    });
    EXPECT_EQ(notes.add("a", "+"), "+");
    notes.restart_all(7 * 24 * 3600 * kSecond);
    EXPECT_EQ(notes.get("a"), "+ro");
    notes.run_for(200 * kSecond);
    EXPECT_EQ(notes.get("a"), "+rorr");
}

TEST(Durable, CanceledReminderDoesNotComeThoughDue) {
    Notes notes(1, 1, [](Turn &turn) {
        if (turn.text == "+") {
            turn.remind("1", "at 1s");
            turn.remind("2", "at 2s");
        } else if (turn.text == "1") {
            EXPECT_TRUE(turn.step().cancel_reminder("2").ok());
        }
        return std::nullopt;
    });
    EXPECT_EQ(notes.add("a", "+"), "+");
    notes.run_for(5 * kSecond);
    EXPECT_EQ(notes.get("a"), "+1");
}

TEST(Durable, RememberedEntitiesStartWithAnotherCount) {
    const size_t remembered = 400 * sim_seeds().size();
    std::multiset<std::string> started;
    Notes notes(1, 2, [&](Turn &turn) {
        if (turn.text == "+") {
            turn.remind("again", "start");
        } else if (turn.text == "again") {
            started.insert(turn.actor.id.key + turn.state());
        }
        return std::nullopt;
    });
    std::multiset<std::string> all;
    for (size_t i = 0; i < remembered; ++i) {
        (void)notes.ask({std::to_string(i), "+"});
        all.insert(std::to_string(i) + "+");
    }
    notes.run_for(5 * kSecond);
    EXPECT_TRUE(started.empty());
    notes.properties["entities.partitions"] = "8";
    notes.restart_all();
    EXPECT_TRUE(std::ranges::includes(started, all));
}

int64_t count_parked(Notes &notes) {
    return std::ranges::count(notes.rows(), store::kParked, [](auto &row) { return row.message.due; });
}

TEST(Durable, FailingPostIsParkedAndTheNextGoesOn) {
    std::vector<int> attempts;
    Notes notes(1, 1,
                on(
                    "bad", [&](Turn &turn) { attempts.push_back(turn.step().attempt()); }, Code::FAILED),
                {{"durable.attempts", "5"}});
    for (const char *text : {"1", "bad", "2"}) {
        EXPECT_TRUE(notes.post({"a", text}, "").value()->wait().ok());
    }
    notes.run_for(kSecond);
    EXPECT_EQ(notes.get("a"), "1");
    notes.run_for(10 * kSecond);
    EXPECT_EQ(notes.get("a"), "12");
    EXPECT_EQ(attempts, (std::vector{1, 2, 3, 4, 5}));
    EXPECT_EQ(count_parked(notes), 1);
}

TEST(Durable, PostToAnActorThatCannotStartIsGivenUp) {
    int starts = 0;
    const auto script = [&](Turn &turn) -> std::optional<Code> {
        if (turn.text == "+") {
            turn.post({"broken", "x"});
        }
        return turn.actor.id.key == "broken" ? ++starts, Code::FAILED : Code::OK;
    };
    Notes notes(1, 1, script, {{"durable.attempts", "3"}});
    (void)notes.add("a", "+");
    notes.run_for(20 * kSecond);
    EXPECT_EQ(starts, 3);
    EXPECT_EQ(notes.failures, std::vector<std::string>{"a: notes/broken x"});
}

TEST(Durable, FailingReminderGoesOnAtItsNextTime) {
    Notes notes(1, 1, on("+", [](Turn &turn) { turn.remind("r", "every 10s"); }), {{"durable.attempts", "2"}});
    (void)notes.add("a", "+");
    notes.script = on("r", [](Turn &) {}, Code::FAILED);
    notes.run_for(15 * kSecond);
    EXPECT_EQ(count_parked(notes), 1);
    notes.script = nullptr;
    notes.run_for(10 * kSecond);
    EXPECT_EQ(notes.get("a"), "r");
    EXPECT_EQ(count_parked(notes), 1);
}

TEST(Durable, RepeatedAttemptsDoNotShiftAnInterval) {
    Notes notes(1, 1, on("+", [](Turn &turn) { turn.remind("r", "every 100s"); }));
    (void)notes.add("a", "+");
    notes.script = on("r", [](Turn &) {}, Code::FAILED);
    notes.run_for(120 * kSecond);
    notes.script = nullptr;
    notes.run_for(78 * kSecond);
    EXPECT_EQ(notes.get("a"), "r");
    notes.run_for(4 * kSecond);
    EXPECT_EQ(notes.get("a"), "rr");
}

TEST(Durable, FailingReminderHoldsUpNoPostOrKeyedCall) {
    Notes notes(1, 1, on("+", [](Turn &turn) { turn.remind("r", "after 1s"); }));
    (void)notes.add("a", "+");
    notes.script = on("r", [](Turn &) {}, Code::FAILED);
    notes.run_for(30 * kSecond);
    EXPECT_EQ(notes.request({"a", "k"}, "id"), "Posted");
    notes.script = nullptr;
    notes.run_for(60 * kSecond);
    EXPECT_EQ(notes.get("a"), "kr");
}

// The key is slow in the second round, so that its posts pass through its own backlog on the way to their line.
TEST(Durable, FailingPostHoldsUpOnlyTheLaterPostsOfItsSender) {
    for (const Nanos busy : {Nanos{0}, 5 * kSecond}) {
        bool is_broken = true;
        std::string expected;
        Notes notes(1, 2, [&](Turn &turn) -> std::optional<Code> {
            for (int i = 0; turn.text == "many" && i < 1000; ++i) {
                turn.post({"a", i == 0 ? "bad" : std::to_string(i % 10)});
                expected += i == 0 ? "bad" : std::to_string(i % 10);
            }
            turn.text == "one" ? turn.post({"a", "p"}) : turn.text == "slow" ? turn.take(busy + 1) : void();
            return turn.text == "bad" && is_broken ? std::optional(Code::FAILED) : std::nullopt;
        });
        EXPECT_EQ(notes.stored({"a", "slow"}), Code::OK);
        (void)notes.add("x", "many");
        (void)notes.add("y", "one");
        notes.run_for(busy + 2 * kSecond);
        EXPECT_EQ(notes.stored({"a", "o"}), Code::OK);
        EXPECT_EQ(notes.request({"a", "k"}, "id"), "Posted");
        EXPECT_EQ(notes.get("a"), "slowpok");
        notes.restart_all(30 * kSecond);
        is_broken = false;
        notes.run_for(70 * kSecond);
        EXPECT_EQ(notes.get("a"), "slowpok" + expected);
    }
}

TEST(Durable, FullLineRefusesOnlyFurtherPostsFromOutside) {
    Notes notes(1, 1, on("bad", [](Turn &) {}, Code::FAILED), {{"durable.max-backlog", "4KiB"}});
    int stored = 0;
    for (; stored < 100 && notes.stored({"a", "bad"}) == Code::OK; ++stored) {
        notes.run_for(100 * kMillisecond);
    }
    EXPECT_NEAR(stored, 16, 2);
    notes.restart_all();
    EXPECT_EQ(notes.request({"a", "k"}, "id"), "Posted");
    EXPECT_EQ(notes.get("a"), "k");
}

TEST(Durable, MethodThatHangsIsCanceledAndCostsAnAttempt) {
    std::vector<int> attempts;
    Notes notes(
        1, 1,
        on("hang",
           [&](Turn &turn) { attempts.push_back(turn.step().attempt()), turn.append("!"), turn.take(9000 * kSecond); }),
        {{"durable.attempts", "2"}});
    EXPECT_TRUE(notes.stored({"a", "hang"}) == Code::OK && notes.stored({"a", "x"}) == Code::OK);
    const Ptr<Future> asked = Future::ask(*receiver_of(notes.system(), {"b", ""}, nullptr), note_type(),
                                          Note{"b", "hang"}.bytes(), 9000 * kSecond, {})
                                  .value();
    notes.run_for(590 * kSecond);
    EXPECT_FALSE(asked->done());
    notes.run_for(620 * kSecond);
    EXPECT_EQ(notes.get("a") + notes.get("b"), "x");
    EXPECT_EQ(attempts.size(), 3u);
    EXPECT_EQ(attempts.back(), 2);
    EXPECT_NE(notes.rows().at(0).message.error.find("within 600 s"), std::string::npos);
    EXPECT_EQ(asked->status().code(), Code::FAILED);
    EXPECT_NE(asked->status().message().find("within 600 s"), std::string::npos) << asked->status().message();
}

TEST(Durable, TimeOfAMethodBeginsAgainIfItsKeyWaitsForTheStore) {
    Notes notes(1, 1, on("hang", [](Turn &turn) { turn.take(9000 * kSecond); }));
    (void)notes.get("a");
    const Ptr<Future> asked = Future::ask(*receiver_of(notes.system(), {"a", ""}, nullptr), note_type(),
                                          Note{"a", "hang"}.bytes(), 9000 * kSecond, {})
                                  .value();
    notes.run_for(598 * kSecond);
    notes.store().set_away(true);
    (void)notes.post({"a", "x"}, "");
    notes.run_for(3 * kSecond);
    notes.store().set_away(false);
    notes.run_for(590 * kSecond);
    EXPECT_FALSE(asked->done());
    notes.run_for(20 * kSecond);
    EXPECT_NE(asked->status().message().find("within 600 s"), std::string::npos) << asked->status().message();
}

TEST(Durable, PostWakesItsNodeAtOnce) {
    Notes notes(1, 3, on("next", [](Turn &turn) {
                    const int number = std::stoi(turn.actor.id.key);
                    turn.post({std::to_string(number + 1), number < 29 ? "next" : "end"});
                }));
    (void)notes.add("0", "next");
    notes.run_for(2 * kSecond);
    EXPECT_EQ(notes.get("30"), "end");
}

TEST(Durable, DamagedPostsAndWakesDoNoHarm) {
    Notes notes(1, 1);
    spawn(notes.system(), "plain", {{"durable", "on"}}, [](Context &, const Envelope &) { return Code::OK; });
    const auto damaged = [&](ByteVector bytes) {
        bytes[notes.random.below(bytes.size())] = static_cast<uint8_t>(notes.random.next());
        bytes.resize(notes.random.below(4) == 0 ? notes.random.below(bytes.size()) : bytes.size());
        return bytes;
    };
    const ByteVector post = encode_body<PostKeys>("id", "test.DurableNote", Bytes(Note{"a", "x"}.bytes()));
    const ByteVector wake = encode_value([&](BodyPacker &packer) {
        pack_value(packer.pack_map(2).pack("path").pack("/user/notes").pack("partitions"), Bytes(post));
    });
    std::set<Code> outcomes;
    for (int i = 0; i < 2000; ++i) {
        (void)notes.system().resolve("/system/store").value()->tell(types::durable_wake, damaged(wake), nullptr, {});
        const Ref plain = notes.system().resolve("/user/plain").value();
        outcomes.insert(Future::ask(*plain, types::post, damaged(post), kSecond, {}).value()->wait().code());
    }
    EXPECT_EQ(outcomes, (std::set{Code::OK, Code::INVALID, Code::MALFORMED, Code::ALREADY_EXISTS}));
    const ByteVector pill = encode_body<PostKeys>("", "motet.PoisonPill", Bytes(Note{"a", ""}.bytes()));
    const Ref entities = notes.system().resolve("notes/a").value();
    EXPECT_EQ(Future::ask(*entities, types::post, pill, kSecond, {}).value()->wait().code(), Code::INVALID);
    EXPECT_EQ(notes.add("a", "1"), "1");
}

TEST(Durable, MessagesAfterARestoreGetNewIds) {
    std::set<std::string> ids;
    Notes notes(1, 1, on("id", [&](Turn &turn) { ids.insert(turn.step().message_id()); }));
    EXPECT_EQ(notes.get("a"), "");
    const auto backup = notes.store().snapshot();
    for (int restores = 0; restores < 3; ++restores) {
        EXPECT_EQ(notes.stored({"a", "id"}), Code::OK);
        notes.run_for(kSecond);
        notes.store().restore(backup);
        notes.run_for(2 * kSecond);
    }
    EXPECT_EQ(ids.size(), 3u);
}

// The handler of "fatal" ends its process. Those of the other keys are under way each time.
TEST(Durable, PostThatEndsItsProcessIsGivenUpAloneAtItsTwentiethCrash) {
    for (const int attempts : {1, 50}) {
        bool is_dying = false;
        Notes notes(attempts, 1,
                    [&](Turn &turn) {
                        if (turn.text == "fatal" || turn.text == "slow") {
                            EXPECT_EQ(turn.step().attempt(), 1);
                            is_dying = is_dying || turn.text == "fatal";
                            turn.take(2 * kSecond);
                        } else if (turn.text == "+") {
                            for (const char *key : {"b", "c", "d", "e", "f", "g"}) {
                                turn.post({key, "slow"});
                            }
                            for (int i = 0; i < 201; ++i) {
                                turn.post({"a", i == 100 ? "fatal" : "x"});
                            }
                        }
                        return std::nullopt;
                    },
                    {{"durable.attempts", std::to_string(attempts)}});
        (void)notes.ask({"sender", "+"});
        int deaths = 0;
        for (int i = 0; i < 42'000; ++i) {
            notes.run_for(100 * kMillisecond);
            if (std::exchange(is_dying, false)) {
                EXPECT_LE(++deaths, i < 600 ? 3 : i < 6000 ? 6 : 20);
                notes.restart(1);
            }
        }
        EXPECT_EQ(deaths, 20);
        EXPECT_EQ(notes.get("a") + notes.get("g"), std::string(200, 'x') + "slow");
        EXPECT_EQ(notes.failures, std::vector<std::string>{"sender: notes/a fatal"});
        EXPECT_TRUE(notes.rows().empty());
    }
}

TEST(Durable, SuspectThatHangsDoesNotHoldUpTheOthers) {
    std::set<std::string> begun;
    Notes notes(1, 1, on("hang", [&](Turn &turn) { begun.insert(turn.actor.id.key), turn.take(3600 * kSecond); }),
                {{"durable.attempts", "3"}});
    EXPECT_TRUE(notes.stored({"a", "hang"}) == Code::OK && notes.stored({"b", "hang"}) == Code::OK);
    for (int crashes = 0; crashes < 4; ++crashes) {
        notes.run_for(crashes < 3 ? 25 * kSecond : 70 * kSecond);
        EXPECT_EQ(std::exchange(begun, {}).size(), 2u);
        notes.restart(1);
    }
    for (const store::StoredMessage &row : notes.rows()) {
        EXPECT_EQ(row.message.attempts, 0);
    }
}

TEST(Durable, LostClaimsCountAgainstNoMessage) {
    int begun = 0;
    Notes notes(1, 1, on("slow", [&](Turn &turn) { ++begun, turn.take(20 * kSecond); }),
                {{"entities.partitions", "1"}, {"durable.attempts", "3"}});
    EXPECT_EQ(notes.stored({"a", "slow"}), Code::OK);
    for (int losses = 1; losses <= 5; ++losses) {
        notes.run_for(3 * kSecond);
        EXPECT_EQ(begun, losses);
        notes.store().revoke("/user/notes", 0);
        for (int i = 0; i < 30 && begun == losses; ++i) {
            notes.run_for(kSecond);
        }
    }
    EXPECT_EQ(notes.rows().at(0).message.attempts, 0);
}

TEST(Durable, PostIsConfirmedWhileItsReceiverIsBusy) {
    Notes notes(1, 1, on("slow", [](Turn &turn) { turn.take(500 * kSecond); }));
    (void)notes.ask({"a", "slow"});
    for (const char *text : {"1", "2", "3"}) {
        EXPECT_EQ(notes.stored({"a", text}), Code::OK);
    }
    notes.run_for(510 * kSecond);
    EXPECT_EQ(notes.get("a"), "123");
}

TEST(Durable, PostsOutliveALostClaimAndAClose) {
    Notes notes(1, 1, {}, {{"entities.partitions", "1"}});
    EXPECT_EQ(notes.get("a"), "");
    notes.store().revoke("/user/notes", 0);
    const Ptr<Future> first = notes.post({"a", "1"}, "").value();
    EXPECT_TRUE(notes.stored({"a", "2"}) == Code::OK && first->wait().ok());
    notes.store().set_away(true);
    const Ptr<Future> last = notes.post({"a", "3"}, "").value();
    notes.simulation.scheduler.after(2 * kSecond, [&] { notes.store().set_away(false); });
    EXPECT_TRUE(notes.nodes[1]->close(60 * kSecond).ok());
    EXPECT_TRUE(last->done() && last->status().ok());
    notes.restart_all();
    EXPECT_EQ(notes.get("a"), "123");
}

TEST(Durable, BacklogOfOneKeyIsSetAsideAndKeepsItsOrder) {
    std::string expected;
    const auto script = [&](Turn &turn) {
        for (int i = 0; turn.text == "+" && i < 3000; ++i) {
            turn.post({"a", i == 0 ? "slow" : std::to_string(i % 10)});
            expected += i == 0 ? "slow" : std::to_string(i % 10);
        }
        if (turn.text == "slow") {
            turn.take(60 * kSecond);
        }
        return std::nullopt;
    };
    Notes notes(1, 1, script, {{"entities.partitions", "1"}});
    EXPECT_EQ(notes.add("sender", "+"), "+");
    EXPECT_EQ(notes.stored({"b", "x"}), Code::OK);
    notes.run_for(20 * kSecond);
    EXPECT_EQ(notes.get("b"), "x");
    EXPECT_EQ(std::ranges::count_if(notes.rows(), [](const auto &row) { return row.row.backlog != 0; }), 3000);
    const durable::StoreReport::Waiting waiting = notes.report().waiting;
    EXPECT_TRUE(waiting.count == 3000 && waiting.age >= 10 * kSecond && waiting.oldest.key == "a");
    EXPECT_EQ(waiting.problems.size(), 1u);
    notes.run_for(50 * kSecond);
    EXPECT_EQ(notes.get("a"), expected);
    EXPECT_TRUE(notes.report().waiting.count == 0 && notes.report().waiting.problems.empty());
}

TEST(Durable, FullBacklogRefusesOnlyItsOwnPosts) {
    Notes notes(1, 1, on("slow", [](Turn &turn) { turn.take(60 * kSecond); }),
                {{"entities.partitions", "1"}, {"durable.max-backlog", "27KiB"}});  // about 100 posts
    std::vector<Ptr<Future>> posts;
    for (int i = 0; i < 1000; ++i) {
        posts.push_back(notes.post({"a", i == 0 ? "slow" : "x"}, std::to_string(i)).value());
    }
    const auto stored = std::ranges::count_if(posts, [](const auto &post) { return post->wait().ok(); });
    EXPECT_TRUE(stored >= 100 && stored <= 150) << stored;
    EXPECT_EQ(posts.back()->status().code(), Code::QUEUE_FULL);
    EXPECT_NE(posts.back()->status().message().find("max_backlog"), std::string::npos);
    EXPECT_TRUE(notes.post({"a", "x"}, "7").value()->wait().ok());
    EXPECT_EQ(notes.stored({"b", "x"}), Code::OK);
    notes.run_for(70 * kSecond);
    EXPECT_EQ(notes.stored({"a", "x"}), Code::OK);
}

// More keys than a read can name, and more bytes than a path may read ahead.
TEST(Durable, SlowKeysDoNotDelayAnotherKey) {
    const std::string large(100'000, 'x');
    const auto script = [&](Turn &turn) -> std::optional<Code> {
        for (int i = 0; turn.text == "many" && i < 2500; ++i) {
            turn.post({std::to_string(i), "slow"});
        }
        for (int i = 0; turn.text == "large" && i < 10; ++i) {
            turn.post({turn.actor.id.key, large});
        }
        if (turn.text == "slow" || turn.text == large) {
            turn.take(600 * kSecond);
        }
        return turn.text == "x" ? std::nullopt : std::optional(Code::OK);
    };
    Notes notes(1, 1, script, {{"entities.partitions", "1"}});
    for (int i = 0; i < 41; ++i) {
        (void)notes.add("sender" + std::to_string(i), i == 0 ? "many" : "large");
    }
    EXPECT_EQ(notes.stored({"other", "x"}), Code::OK);
    notes.run_for(2 * kSecond);
    EXPECT_EQ(notes.get("other"), "x");
}

TEST(Durable, SlowKeysWithLargePostsDoNotDelayASmallOne) {
    int begun = 0;
    Notes notes(1, 1, [&](Turn &turn) -> std::optional<Code> {
        return turn.text.size() > 100 ? ++begun, turn.take(30 * kSecond), std::optional(Code::OK) : std::nullopt;
    });
    for (int i = 0; i < 20; ++i) {
        EXPECT_EQ(notes.stored({std::to_string(i), std::string(15'000'000, 'x')}), Code::OK);
    }
    EXPECT_EQ(notes.stored({"other", "x"}), Code::OK);
    notes.run_for(2 * kSecond);
    EXPECT_EQ(notes.get("other"), "x");
    EXPECT_LT(begun, 20);
    notes.run_for(32 * kSecond);
    EXPECT_EQ(begun, 20);
}

TEST(Durable, BacklogOfAnActorThatHasEndedIsReported) {
    for (const char *singleton : {"off", "on"}) {
        Notes notes(1, 1, on("slow", [](Turn &turn) { turn.take(600 * kSecond); }));
        const Ptr<Cell> one = spawn(notes.system(), "one", {{"singleton", singleton}, {"durable", "on"}},
                                    std::bind_front(&Notes::receive, &notes));
        EXPECT_EQ(notes.stored({"", "slow"}, "/user/one"), Code::OK);
        one->deliver_system(SystemMessage::certain({SystemKind::stop, {}}));
        notes.run_for(20 * kSecond);
        EXPECT_EQ(notes.report().waiting.problems.size(), 1u) << singleton;
    }
}

}  // namespace motet::durable_test
