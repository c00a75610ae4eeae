// The steps and states of durable actors, on simulated nodes whose store and network fail.
#include <algorithm>
#include <set>

#include "core/base/text.h"
#include "core/local/actor/actor_timers.h"
#include "tests/sim/durable_notes.h"

namespace motet::durable_test {

TEST(Durable, RepliesWaitForTheStore) {
    Notes notes(1, 1);
    EXPECT_EQ(notes.add("a", "1"), "1");
    notes.store().set_away(true);
    EXPECT_EQ(notes.get("a"), "1");
    const Ptr<Future> write = notes.ask({"a", "2"});
    const Ptr<Future> read = notes.ask({"a", ""});
    notes.run_for(20 * kSecond);
    EXPECT_FALSE(write->done() || read->done());
    notes.store().set_away(false);
    EXPECT_EQ(Notes::reply(read), "12");
    notes.restart_all();
    EXPECT_EQ(notes.get("a"), "12");
}

TEST(Durable, ActorPausesWhileTheStoreIsAway) {
    int handled = 0;
    Notes notes(1, 1, on("x", [&](Turn &turn) { ++handled, turn.append("x"); }));
    EXPECT_EQ(notes.get("a"), "");
    notes.store().set_away(true);
    for (int i = 0; i < 500; ++i) {
        (void)notes.ask({"a", "x"});
    }
    notes.run_for(5 * kSecond);
    EXPECT_EQ(handled, 64);
    notes.store().set_away(false);
    EXPECT_EQ(notes.get("a").size(), 500u);
}

// The actor has not loaded its state, so it takes no message. Its move must not depend on one.
// The outage ends shortly before the method has had its ten minutes.
TEST(Durable, MethodThatWaitsForAFutureHasItsWholeTimeAfterAnOutage) {
    Notes notes(1, 1, on("slow", [](Turn &turn) { turn.take(700 * kSecond); }));
    (void)notes.get("a");
    notes.store().set_away(true);
    (void)notes.ask({"a", "1"});
    const auto ask = [&, note = Note{"a", "slow"}] {
        return Future::ask(*receiver_of(notes.system(), note, nullptr), note_type(), note.bytes(), 3600 * kSecond, {})
            .value();
    };
    const Ptr<Future> slow = ask();
    notes.run_for(580 * kSecond);
    notes.store().set_away(false);
    EXPECT_EQ(Notes::reply(slow), "1");
    EXPECT_EQ(Notes::reply(ask()), "FAILED");
}

TEST(Durable, SingletonMovesWhileTheStoreIsAway) {
    Notes notes(1, 3);
    notes.store().set_away(true);
    for (uint8_t node = 1; node <= 3; ++node) {
        spawn(notes.system(node), "one", {{"singleton", "on"}, {"durable", "on"}},
              std::bind_front(&Notes::receive, &notes));
    }
    notes.run_for(5 * kSecond);
    const Ptr<Future> early = notes.ask({"", "a"}, "/user/one", 3);
    notes.run_for(kSecond);
    ASSERT_TRUE(notes.nodes[1]->begin_shut_down(ShutdownReason::actor_system_terminate, "", 60 * kSecond).ok());
    notes.run_for(2 * kSecond);
    notes.store().set_away(false);
    notes.run_for(5 * kSecond);
    EXPECT_TRUE(notes.nodes[1]->closed());
    EXPECT_EQ(Notes::reply(early), "a");
}

TEST(Durable, LostAnswersAreSettledWithoutARestart) {
    Notes notes(1, 1);
    EXPECT_EQ(notes.get("a"), "");
    notes.store().set_faults(0.3);
    for (size_t i = 1; i <= 300; ++i) {
        ASSERT_EQ(notes.add("a", "x").size(), i);
    }
    EXPECT_EQ(notes.restarts, 0);
    EXPECT_GT(durable::Durables::of(notes.system()).report().errors, 30u);
}

TEST(Durable, FailedStepHasNoEffect) {
    const auto all = [](Turn &turn) {
        turn.append("lost");
        turn.post({"b", "lost"});
        turn.send(turn.ref("notes/b").get(), {"b", "lost"});
        turn.remind("lost", "after 1s");
    };
    for (const char *directive : {"restart", "resume"}) {
        Notes notes(1, 1, on("fail", all, Code::FAILED), {{"supervision.directive", directive}});
        const Ptr<Future> asks[] = {notes.ask({"a", "1"}), notes.ask({"a", "fail"}), notes.ask({"a", "2"})};
        EXPECT_EQ(Notes::reply(asks[1]), "FAILED");
        EXPECT_TRUE(asks[0]->done());
        notes.run_for(5 * kSecond);
        EXPECT_EQ(notes.get("a") + notes.get("b"), "12");
    }
}

TEST(Durable, AskWaitsOnlyForEarlierSteps) {
    int asked = 0;
    Notes notes(1, 1, on("ask", [](Turn &turn) {
                    turn.append("x");
                    (void)Future::ask(*turn.actor.ask_target(*turn.ref("/user/other")), note_type(), {}, 60 * kSecond,
                                      {});
                }));
    spawn(notes.system(), "other", {}, [&](Context &, const Envelope &message) {
        asked += message.type() == note_type() ? 1 : 0;
        return Code::OK;
    });
    EXPECT_EQ(notes.get("a"), "");
    notes.store().set_away(true);
    (void)notes.ask({"a", "ask"});
    (void)notes.ask({"a", "ask"});
    notes.run_for(kSecond);
    EXPECT_EQ(asked, 1);
    notes.store().set_away(false);
    notes.run_for(5 * kSecond);
    EXPECT_EQ(asked, 2);
}

TEST(Durable, LostClaimReportsWhatIsKnown) {
    Notes notes(1, 1, {}, {{"entities.partitions", "1"}});
    EXPECT_EQ(notes.add("a", "1"), "1");
    notes.store().revoke("/user/notes", 0);
    EXPECT_EQ(notes.add("a", "2"), "NOT_STORED");
    EXPECT_EQ(notes.get("a"), "1");
    notes.store().set_away(true);
    const Ptr<Future> unanswered = notes.ask({"a", "3"});
    notes.run_for(kSecond);
    notes.store().revoke("/user/notes", 0);
    notes.store().set_away(false);
    EXPECT_EQ(Notes::reply(unanswered), "NOT_STORED");
    const auto backup = notes.store().snapshot();
    EXPECT_EQ(notes.add("a", "4"), "14");
    notes.store().set_away(true);
    const Ptr<Future> in_doubt = notes.ask({"a", "5"});
    notes.run_for(kSecond);
    notes.store().restore(backup);
    notes.store().set_away(false);
    EXPECT_EQ(Notes::reply(in_doubt), "OUTCOME_UNKNOWN");
}

TEST(Durable, RestoredStoreIsLoadedAgain) {
    Notes notes(1, 1);
    EXPECT_EQ(notes.add("a", "1"), "1");
    const auto backup = notes.store().snapshot();
    EXPECT_EQ(notes.add("a", "2"), "12");
    notes.store().restore(backup);
    notes.run_for(2 * kSecond);
    EXPECT_EQ(notes.get("a"), "1");
}

// The entity stops and starts again while the queries of its node see older rows.
TEST(Durable, OutdatedLoadIsRepeated) {
    Notes notes(1, 1, {}, {{"entities.passivate-after", "200ms"}});
    EXPECT_EQ(notes.add("a", "1"), "1");
    notes.store().set_lagging(true);
    EXPECT_EQ(notes.add("a", "2"), "12");
    notes.run_for(3 * kSecond);
    const Ptr<Future> write = notes.ask({"a", "3"});
    bool is_reported = false;  // from each answer until the next load leaves
    for (int i = 0; i < 500; ++i) {
        notes.run_for(10 * kMillisecond);
        is_reported = is_reported || notes.report().error.find("outdated copy") != std::string::npos;
    }
    EXPECT_TRUE(is_reported);
    EXPECT_EQ(notes.report().lost_claims, 0u);
    notes.store().set_lagging(false);
    EXPECT_EQ(Notes::reply(write), "123");
}

TEST(Durable, LoadsShrinkAfterATimeoutAndPassAStateThatIsTooLarge) {
    Notes notes(1, 1, {}, {{"entities.partitions", "1"}});
    const std::string text(5000, 'x');
    (void)notes.add("huge", text + text + text);
    for (int key = 0; key < 20; ++key) {
        (void)notes.add(std::to_string(key), text);
    }
    notes.store().set_largest_load(12'000);
    notes.restart_all();
    const Ptr<Future> huge = notes.ask({"huge", ""});
    std::vector<Ptr<Future>> others;
    for (int key = 0; key < 20; ++key) {
        others.push_back(notes.ask({std::to_string(key), ""}));
    }
    for (const Ptr<Future> &other : others) {
        EXPECT_TRUE(Notes::reply(other) == text);
    }
    notes.run_for(5 * kSecond);
    EXPECT_TRUE(notes.post({"0", "posted"}, "").value()->wait().ok());
    notes.run_for(5 * kSecond);
    EXPECT_TRUE(notes.get("0") == text + "posted");
    EXPECT_FALSE(huge->done());
    notes.store().set_largest_load(INT64_MAX);
    EXPECT_EQ(Notes::reply(huge).size(), 3 * text.size());
}

TEST(Durable, SecondPlainActorEndsTheFirst) {
    Notes notes(1, 2);
    const Receive receive = std::bind_front(&Notes::receive, &notes);
    const Ptr<Cell> first = spawn(notes.system(1), "plain", {{"durable", "on"}}, receive);
    EXPECT_EQ(Notes::reply(notes.ask({"", "1"}, "/user/plain", 1)), "1");
    spawn(notes.system(2), "plain", {{"durable", "on"}}, receive);
    notes.run_for(5 * kSecond);
    EXPECT_TRUE(first->stopped());
    EXPECT_EQ(Notes::reply(notes.ask({"", "2"}, "/user/plain", 2)), "12");
}

// Node 2 is a cluster of its own, with the same store.
TEST(Durable, SecondClusterIsRefusedUntilTheFirstHasEnded) {
    Notes notes(1, 1);
    EXPECT_EQ(notes.add("a", "1"), "1");
    Config config;
    ASSERT_TRUE(config.set("system.name", "Sim").ok() && config.set("log.level", "off").ok());
    const Ptr<Node> second = notes.nodes[2] = notes.simulation.start(2, config).value();
    ASSERT_TRUE(second->cluster()->join(second->system().address()).ok());
    spawn(second->system(), "notes", notes.properties, std::bind_front(&Notes::receive, &notes));
    notes.run_for(10 * kSecond);
    EXPECT_NE(second->health().ready().message().find("another cluster runs /user/notes"), std::string::npos);
    notes.store().set_away(true);  // for longer than a heartbeat lasts
    notes.run_for(15 * kSecond);
    notes.store().set_away(false);
    const Ptr<Future> refused = notes.ask({"a", "3"}, nullptr, 2);
    notes.run_for(10 * kSecond);
    EXPECT_FALSE(refused->done());
    EXPECT_EQ(notes.add("a", "2"), "12");
    EXPECT_EQ(durable::Durables::of(notes.system()).report().lost_claims, 0u);
    notes.simulation.crash(1);
    EXPECT_EQ(Notes::reply(refused), "123");
    notes.run_for(2 * kSecond);
    EXPECT_TRUE(second->health().ready().ok()) << second->health().ready().message();
    notes.simulation.crash(2);
}

// Node 1 keeps claims from the cluster of its store when it becomes a seed node. Its heartbeats always last longer than
// those of the rival, so the store names node 1 first.
TEST(Durable, RivalIsNotHiddenByAMemberWithClaimsOfItsFormerCluster) {
    Notes notes(1, 0);
    const auto start = [&notes](uint8_t number, const std::string &seeds) {
        Config config;
        ASSERT_TRUE(config.set("system.name", "Sim").ok() && config.set("log.level", "off").ok() &&
                    config.set("cluster.seed-nodes", seeds).ok());
        notes.nodes[number] = notes.simulation.start(number, config).value();
        spawn(notes.system(number), "notes", notes.properties, std::bind_front(&Notes::receive, &notes));
    };
    start(1, "");
    EXPECT_EQ(notes.add("a", "1"), "1");
    const auto rival = store::connect(notes.simulation.database);
    const std::vector<store::Claim> claims = {{"/user/notes", 0, 5, 1, "rival", 2}};
    const auto keep_alive = [&](Nanos time) {
        for (; time > 0; time -= 100 * kMillisecond) {
            EXPECT_TRUE(rival->queries().heartbeat({"rival", durable::wall_time(notes.system()), 10'500}).ok());
            notes.run_for(100 * kMillisecond);
        }
    };
    ASSERT_TRUE(rival->open("").ok() && rival->commits().claim(claims, 0).ok());
    keep_alive(kSecond);
    start(2, notes.system().address().text());
    keep_alive(15 * kSecond);
    EXPECT_EQ(rival->commits().check(claims, 0).value().claims.at(0).node, "rival");
    notes.run_for(20 * kSecond);
    EXPECT_NE(rival->commits().check(claims, 0).value().claims.at(0).node, "rival");
    EXPECT_EQ(notes.add("a", "2"), "12");
    notes.simulation.crash(1);
    notes.simulation.crash(2);
}

TEST(Durable, SeedNodeThatRefusesItsFirstPeerReturnsToTheClusterOfItsStore) {
    Notes notes(1, 0);
    const auto start = [&notes](uint8_t number, const std::map<std::string, std::string> &settings) {
        Config config;
        ASSERT_TRUE(config.set("system.name", "Sim").ok() && config.set("log.level", "off").ok());
        for (const auto &[name, value] : settings) {
            ASSERT_TRUE(config.set(name, value).ok());
        }
        notes.nodes[number] = notes.simulation.start(number, config).value();
        spawn(notes.system(number), "notes", notes.properties, std::bind_front(&Notes::receive, &notes));
    };
    start(1, {});
    EXPECT_EQ(notes.add("a", "1"), "1");
    start(2, {{"cluster.seed-nodes", notes.system().address().text()}, {"cluster.compatibility.value.x", "1"}});
    notes.run_for(5 * kSecond);
    notes.simulation.crash(2);
    start(3, {});
    notes.run_for(5 * kSecond);
    EXPECT_EQ(Notes::reply(notes.ask({"a", "2"}, nullptr, 3)), "12");
    EXPECT_EQ(notes.add("a", "3"), "123");
}

TEST(Durable, CloseStoresTheWaitingMessages) {
    Notes notes(1, 1);
    const Receive receive = std::bind_front(&Notes::receive, &notes);
    notes.more_actors = [&](uint8_t, System &system) { spawn(system, "plain", {{"durable", "on"}}, receive); };
    notes.restart_all();
    notes.store().set_away(true);
    for (int i = 0; i < 300; ++i) {
        (void)notes.system().resolve("/user/plain").value()->tell(note_type(), Note{"", "x"}.bytes(), nullptr, {});
    }
    notes.simulation.scheduler.after(2 * kSecond, [&] { notes.store().set_away(false); });
    EXPECT_TRUE(notes.nodes[1]->close(60 * kSecond).ok());
    notes.restart_all();
    EXPECT_EQ(Notes::reply(notes.ask({"", ""}, "/user/plain")).size(), 300u);
}

TEST(Durable, EntityThatStopsItselfLeavesAsksPostsAndKeyedCallsToItsSuccessor) {
    Notes notes(1, 1, [](Turn &turn) { return turn.text == "start" ? void() : turn.stop(), std::nullopt; });
    std::vector<Ptr<Future>> asks;
    std::string all;
    for (char letter = 'a'; letter <= 'z'; ++letter) {
        all += letter;
        asks.push_back(notes.ask({"asked", {letter}}));
        asks.push_back(notes.post({"posted", {letter}}, "").value());
        asks.push_back(notes.begin_request({"called", {letter}}, {letter}).value());
    }
    notes.run_for(5 * kSecond);
    EXPECT_TRUE(std::ranges::all_of(asks, [](const Ptr<Future> &ask) { return ask->done() && ask->status().ok(); }));
    EXPECT_EQ(notes.get("asked") + notes.get("posted") + notes.get("called"), all + all + all);
}

TEST(Durable, SuccessorsThatStopAtOnceAreLimited) {
    int starts = 0;
    int stops = 5;
    Notes notes(1, 1, on("start", [&](Turn &turn) { ++starts <= stops ? turn.stop() : void(); }));
    EXPECT_EQ(notes.add("a", "1"), "1");
    stops = INT32_MAX;
    starts = 0;
    EXPECT_EQ(notes.add("b", "1"), "STOPPED");
    notes.run_for(10 * kSecond);
    EXPECT_EQ(starts, 10);
    stops = 0;
    EXPECT_EQ(notes.add("b", "2"), "2");
}

TEST(Durable, LastStepSavesAndPostsBeforeAPassivationAMoveAndAClose) {
    Notes notes(1, 2, {}, {{"entities.passivate-after", "20s"}});
    notes.at_stop = [](Turn &turn) {
        if (turn.actor.id.key != "log") {
            turn.append(".");
            turn.post({"log", "."});
        }
    };
    const auto add_to_all = [&](const char *text, const char *expected) {
        for (const char *key : {"a", "b", "c", "d", "e", "f"}) {
            EXPECT_EQ(notes.add(key, text), expected) << key;
        }
    };
    add_to_all("1", "1");
    notes.run_for(50 * kSecond);
    add_to_all("2", "1.2");
    for (const uint8_t node : {uint8_t{2}, uint8_t{1}}) {
        EXPECT_TRUE(notes.nodes[node]->close(60 * kSecond).ok());
    }
    notes.at_stop = nullptr;
    notes.restart_all();
    notes.run_for(20 * kSecond);
    size_t last_steps = 0;
    for (const char *key : {"a", "b", "c", "d", "e", "f"}) {
        const std::string state = notes.get(key);
        EXPECT_TRUE(state.starts_with("1.2.")) << state;  // a post can start an entity once more
        last_steps += state.size() - 2;
    }
    EXPECT_EQ(notes.get("log").size(), last_steps);
}

TEST(Durable, FailedInstanceHasNoLastStep) {
    Notes notes(1, 1, on("fail", [](Turn &) {}, Code::FAILED), {{"supervision.directive", "stop"}});
    Code saved = Code::OK;
    notes.at_stop = [&](Turn &turn) { saved = turn.step().save(note_type(), Note{"", "half"}.bytes()).code(); };
    const Ptr<Future> asks[] = {notes.ask({"a", "1"}), notes.ask({"a", "fail"}), notes.ask({"a", "2"})};
    EXPECT_EQ(Notes::reply(asks[2]), "12");
    EXPECT_EQ(saved, Code::INVALID_STATE);
    notes.at_stop = nullptr;
}

TEST(Durable, DeletionEndsOnlyTheEarlierReminders) {
    Notes notes(1, 1, [](Turn &turn) {
        if (turn.text == "begin") {
            turn.remind("delete", "every 1s");
            turn.remind("old", "after 5s");
            turn.remind("new", "after 5s");
        } else if (turn.text == "delete") {
            turn.remind("new", "after 2s");
            EXPECT_TRUE(turn.step().save(std::nullopt, {}).ok());
            turn.remind("new", "after 3s");
            return std::optional(Code::OK);
        }
        return std::optional<Code>();
    });
    EXPECT_EQ(notes.add("a", "begin"), "begin");
    notes.run_for(20 * kSecond);
    EXPECT_EQ(notes.get("a"), "new");
    EXPECT_TRUE(notes.rows().empty());
}

TEST(Durable, TimersAndRemindersLeaveAnEntityIdle) {
    std::set<std::string> stopped;
    const auto begin = [](Turn &turn) {
        const std::string &key = turn.actor.id.key;
        if (turn.text == "begin" && key == "reminder") {
            turn.remind("tick", "every 1s");
        } else if (turn.text == "begin") {
            const TimerPlan plan{.delay = kSecond, .interval = kSecond};
            EXPECT_TRUE(turn.context.self().timers().start(1, plan, note_type(), Note{key, "tick"}.bytes(), {}).ok());
        } else if (turn.text == "tick" && key == "post") {
            turn.post({key, ""});
        } else if (turn.text == "tick") {
            turn.take(900 * kMillisecond);
        }
        return std::optional(Code::OK);
    };
    Notes notes(1, 1, begin, {{"entities.passivate-after", "5s"}});
    notes.at_stop = [&](Turn &turn) { stopped.insert(turn.actor.id.key); };
    for (const char *key : {"timer", "reminder", "post"}) {
        (void)notes.add(key, "begin");
    }
    notes.run_for(20 * kSecond);
    EXPECT_EQ(stopped, (std::set<std::string>{"reminder", "timer"}));
    notes.at_stop = nullptr;
}

TEST(Durable, CloseNamesUnconfirmedSteps) {
    Notes notes(1, 1);
    EXPECT_EQ(notes.get("a"), "");
    notes.store().set_away(true);
    const Ptr<Future> write = notes.ask({"a", "1"});
    EXPECT_EQ(notes.nodes[1]->close(5 * kSecond).code(), Code::OUTCOME_UNKNOWN);
    EXPECT_TRUE(write->done() && !write->status().ok());
}

TEST(Durable, LostLateReplyIsNotSafeToRepeat) {
    Notes notes(1, 1);
    Ref first;
    spawn(notes.system(), "plain", {{"durable", "on"}}, [&](Context &context, const Envelope &message) {
        if (message.type() == note_type()) {
            Turn turn{context, *DurableActor::of(&context.self()), ""};
            turn.append("x");
            if (const Ref earlier = std::exchange(first, hold(message.sender()))) {
                turn.send(earlier.get(), {});
            }
        }
        return Code::OK;
    });
    const Ptr<Future> stored = notes.ask({}, "/user/plain");
    notes.run_for(kSecond / 10);
    notes.store().revoke("/user/plain", 0);
    EXPECT_EQ(Notes::reply(notes.ask({}, "/user/plain")), "NOT_STORED");
    EXPECT_EQ(Notes::reply(stored), "OUTCOME_UNKNOWN");
}

TEST(Durable, LateMessageOfALostStepIsRefusedAfterTheRestart) {
    Notes notes(1, 1);
    std::vector<StepRef> steps;
    const Ptr<Cell> plain =
        spawn(notes.system(), "plain", {{"durable", "on"}}, [&](Context &context, const Envelope &message) {
            if (message.type() == note_type()) {
                Turn turn{context, *DurableActor::of(&context.self()), ""};
                turn.append("x");
                turn.send(message.sender(), {});
                steps.emplace_back(turn.actor, turn.actor.open_step().last_step());
            }
            return Code::OK;
        });
    EXPECT_EQ(Notes::reply(notes.ask({}, "/user/plain")), "");
    notes.store().revoke("/user/plain", 0);
    EXPECT_EQ(Notes::reply(notes.ask({}, "/user/plain")), "NOT_STORED");
    EXPECT_EQ(Notes::reply(notes.ask({}, "/user/plain")), "");
    std::vector<Code> codes;
    for (const StepRef &step : steps) {
        codes.push_back(step.publish(Envelope::make(note_type(), Note{}.bytes(), nullptr, {})));
    }
    EXPECT_EQ(codes, std::vector({Code::OK, Code::NOT_STORED, Code::OK}));
}

TEST(Durable, NewerStateIsNeverOverwritten) {
    Notes notes(1, 1, {}, {{"durable.version", "2"}});
    EXPECT_EQ(notes.add("a", "1"), "1");
    notes.properties["durable.version"] = "1";
    notes.script = [](Turn &turn) {
        return turn.text == "start" ? Code::OK : turn.step().save(note_type(), {}).code();
    };
    notes.restart_all();
    EXPECT_EQ(notes.add("a", "2"), "TYPE_MISMATCH");
    notes.properties["durable.version"] = "2";
    notes.script = nullptr;
    notes.restart_all();
    EXPECT_EQ(notes.get("a"), "1");
}

// In the middle of the update, a node that had the new program starts with the old one again.
TEST(Durable, RollingUpdateThatRaisesTheVersionFailsNoAsk) {
    Notes notes(
        1, 4, [](Turn &turn) { return turn.step().state().ok() ? std::nullopt : std::optional(Code::TYPE_MISMATCH); });
    std::string expected;
    for (const auto &[node, version] : {std::pair(2, "1"), {3, "1"}, {2, "0"}, {4, "1"}, {2, "1"}}) {
        notes.properties["durable.version"] = version;
        notes.restart(static_cast<uint8_t>(node));
        notes.run_for(40 * kSecond);
        expected += "x";
        for (int key = 0; key < 20; ++key) {
            ASSERT_EQ(notes.add(std::to_string(key), "x"), expected);
        }
    }
}

TEST(Durable, PathThatNoNodeHostsIsReportedUntilItHasAHostAgain) {
    Notes notes(1, 2);
    const auto problem = [&notes] { return joined(notes.report().findings, "; ", std::mem_fn(&Problem::text)); };
    std::string name = "old";
    notes.more_actors = [&](uint8_t number, System &system) {
        if (number == 2) {
            spawn(system, name.c_str(), {{"durable", "on"}}, std::bind_front(&Notes::receive, &notes));
        }
    };
    notes.restart(2);
    EXPECT_EQ(Notes::reply(notes.ask({"", "1"}, "/user/old", 2)), "1");
    notes.restart_all(3600 * kSecond);
    notes.simulation.crash(2);
    notes.run_for(20 * kSecond);
    notes.restart(2);
    for (int second = 0; second < 100; ++second, notes.run_for(kSecond)) {
        ASSERT_EQ(problem(), "") << second;
    }
    name = "new";
    notes.restart_all();
    notes.run_for(100 * kSecond);
    EXPECT_NE(problem().find("under /user/old, which no node hosts"), std::string::npos) << problem();
    name = "old";
    notes.restart(2);
    notes.run_for(15 * kSecond);
    EXPECT_EQ(problem(), "");
    EXPECT_EQ(Notes::reply(notes.ask({"", "2"}, "/user/old", 2)), "12");
}

}  // namespace motet::durable_test
