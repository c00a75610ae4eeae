// Durable actors on simulated nodes, whose store and network fail.
#include <gtest/gtest.h>

#include <algorithm>
#include <msgpack.hpp>
#include <set>

#include "core/features/durable/durable_actor.h"
#include "core/features/durable/durables.h"
#include "core/features/durable/origin.h"
#include "core/features/durable/step_ref.h"
#include "core/features/durable/store/memory_store.h"
#include "core/features/durable/stored_message.h"
#include "core/local/actor/actor_timers.h"
#include "core/local/actor/ask/continuations.h"
#include "core/local/actor/ask/future.h"
#include "core/local/actor/context.h"
#include "core/local/actor/entity_ref.h"
#include "core/local/message/body.h"
#include "core/local/message/decode.h"
#include "core/local/message/post.h"
#include "core/node/modules.h"
#include "tests/sim/seeds.h"
#include "tests/sim/troubled_cluster.h"

namespace motet::durable_test {

using durable::DurableActor;
using durable::StepRef;

TypeId note_type() { return TypeTable::of_process().intern("test.DurableNote").value(); }

// All messages and states of these tests.
struct Note {
    static constexpr std::string_view names[] = {"key", "text"};
    std::string key;
    std::string text;

    ByteVector bytes() const { return encode_body<Note>(key, text); }
    auto fields(auto use) { return use(key, text); }
    static Note read(Bytes bytes) { return decode<Note>(bytes).value(); }
};

struct PostKeys {
    static constexpr std::string_view names[] = {"id", "type", "payload"};
};

// Returns the entity of a note, or the actor at a path if there is one.
Ref receiver_of(System &system, const Note &note, const char *path) {
    return (path ? system.resolve(path) : EntityRef::make(system, "notes", note.key)).value();
}

// What a handler can do.
struct Turn {
    Context &context;
    DurableActor &actor;
    std::string text;  // of its message; "start" for PreStart

    StepRef step() { return StepRef(actor); }
    Ref ref(const char *path) { return context.system().resolve(path).value(); }
    std::string state() {
        const auto state = step().state().value();
        return state ? Note::read(durable::view_of(state->data)).text : "";
    }
    void append(const std::string &more) {
        EXPECT_TRUE(step().save(note_type(), Note{"", state() + more}.bytes()).ok());
    }
    void post(const Note &note) {
        EXPECT_TRUE(step().post(*receiver_of(context.system(), note, nullptr), note_type(), note.bytes(), {}).ok());
    }
    void send(const ActorRef *to, const Note &note) {
        EXPECT_EQ(actor.send(to, Envelope::make(note_type(), note.bytes(), nullptr, {})), Code::OK);
    }
    void reply(const std::string &with) {
        EXPECT_EQ(step().reply(nullptr, note_type(), Note{"", with}.bytes(), {}), Code::OK);
    }
    // Keeps the step open for this time, as a call to a slow service does.
    void take(Nanos time) {
        struct Done final : Continuation {
            Code run(Context &, const Future &) override { return Code::OK; }
        };
        std::unique_ptr<Continuation> done = std::make_unique<Done>();
        const Ptr<Future> call = Future::ask(*ref("/user/silent"), note_type(), {}, time, {}).value();
        EXPECT_EQ(context.self().continuations().add(call, context, done), Code::OK);
    }
    void stop() { context.self().deliver_system(SystemMessage::certain({SystemKind::stop, {}})); }
    void remind(const char *name, const char *schedule) {
        EXPECT_TRUE(step().remind(name, schedule, note_type(), Note{"", name}.bytes()).ok());
    }
};

using Receive = std::function<Code(Context &, const Envelope &)>;

Ptr<Cell> spawn(System &system, const char *name, const Properties &properties, const Receive &receive) {
    struct Actor final : Behavior {
        explicit Actor(Receive with) : handler(std::move(with)) {}
        Code receive(Context &context, const Envelope &envelope) override { return handler(context, envelope); }
        const Receive handler;
    };
    auto props = make_counted<Props>();
    if (receive) {
        props->make_behavior = [receive](Context &) { return std::unique_ptr<Behavior>(new Actor(receive)); };
    }
    for (const auto &[key, value] : properties) {
        EXPECT_TRUE(set_property(*props, key, value).ok()) << key;
    }
    return system.spawn(*system.user_guardian(), Ptr<const Props>(props), name).value();
}

// Adds an actor to the service of the work queues.
void subscribe(Cell &worker) {
    const std::string path = worker.full_path();
    const ByteVector body = encode_value([&](BodyPacker &packer) {
        packer.pack_map(1).pack("subscriber").pack_ext(path.size(), kRefExtension);
        packer.pack_ext_body(path.data(), static_cast<uint32_t>(path.size()));
    });
    (void)worker.system().resolve("/services/workers").value()->tell(types::subscribe, body, nullptr, {});
}

// Entities that append each text to their state, unless `script` has handled it. They reply with the state.
class Notes final : public TroubledCluster {
  public:
    using Script = std::function<std::optional<Code>(Turn &)>;

    Notes(uint64_t seed, uint8_t count, Script its_script = {}, Properties more = {})
        : TroubledCluster(seed, count), script(std::move(its_script)), properties(std::move(more)) {
        properties.insert({{"durable", "on"}, {"entities", "on"}, {"entities.partitions", "5"}});
        start_all();
    }
    ~Notes() override { end_all(); }

    System &system(uint8_t node = 1) { return nodes[node]->system(); }
    store::MemoryDatabase &store() { return *simulation.database; }

    Ptr<Future> ask(const Note &note, const char *path = nullptr, uint8_t node = 1) {
        return Future::ask(*receiver_of(system(node), note, path), note_type(), note.bytes(), kTimeout, {}).value();
    }
    Result<Ptr<Future>> post(const Note &note, const std::string &id, const char *path = nullptr, uint8_t node = 1) {
        const ByteVector body = encode_body<PostKeys>(id, std::string("test.DurableNote"), Bytes(note.bytes()));
        return Future::ask(*receiver_of(system(node), note, path), types::post, body, kTimeout, {});
    }
    Result<Ptr<Future>> begin_request(const Note &note, const std::string &id, uint8_t node = 1,
                                      Nanos timeout = kTimeout, uint64_t client = 0) {
        const ByteVector bytes = note.bytes();
        const ByteVector body = encode_post({"test.DurableNote", bytes, id, true, false, client});
        return Future::ask(*receiver_of(system(node), note, nullptr), types::post, body, timeout, {});
    }
    std::string request(const Note &note, const std::string &id, uint64_t client = 0) {
        return reply(begin_request(note, id, 1, kTimeout, client).value());
    }
    static std::string reply(const Ptr<Future> &future) {
        const Status status = future->wait();
        if (status.ok() && future->reply()->type() == types::posted) {
            return "Posted";
        }
        return status.ok() ? Note::read(future->reply()->payload()).text : code_name(status.code());
    }
    std::string add(const std::string &key, const std::string &text) { return reply(ask({key, text})); }
    std::string get(const std::string &key) { return add(key, ""); }

    Code stored(const Note &note, const char *path = nullptr) { return post(note, "", path).value()->wait().code(); }
    std::vector<store::StoredMessage> rows() {
        const auto own = store::connect(simulation.database);
        (void)own->open("");
        return own->list_messages({.most = INT32_MAX, .most_bytes = INT64_MAX}).value();
    }
    durable::StoreReport report() { return durable::Durables::of(system()).report(); }

    void restart_all(Nanos pause = 0) {
        end_all();
        run_for(pause);
        start_all();
    }

    Code receive(Context &context, const Envelope &envelope) {
        const bool starts = envelope.type() == types::pre_start;
        restarts += envelope.type() == types::post_restart ? 1 : 0;
        if (envelope.type() == types::post_stop && at_stop) {
            Turn last{context, *DurableActor::of(&context.self()), "stop"};
            at_stop(last);
        }
        if (envelope.type() == types::post_failed) {
            const auto field = [&]<class T>(const char *name, T) {
                return decode_field<T>(envelope.payload(), name).value();
            };
            failures.push_back(context.self().name() + ": " + field("receiver", std::string()) + " " +
                               Note::read(field("payload", Bytes())).text + (field("parked", false) ? " parked" : ""));
        }
        if (!starts && envelope.type() != note_type()) {
            return Code::UNHANDLED;
        }
        Turn turn{context, *DurableActor::of(&context.self()), starts ? "start" : Note::read(envelope.payload()).text};
        const std::optional<Code> code = script ? script(turn) : std::nullopt;
        if (!code && !starts && !turn.text.empty()) {
            turn.append(turn.text);
        }
        if (envelope.sender() && envelope.sender() != &context.self() && turn.step().state().ok()) {
            turn.send(envelope.sender(), {"", turn.state()});
        }
        return code.value_or(Code::OK);
    }

    Script script;
    std::function<void(Turn &)> at_stop;
    Properties properties;
    std::function<void(uint8_t, System &)> more_actors;
    int restarts = 0;
    std::vector<std::string> failures;  // of posts, as their senders have got them

  private:
    static constexpr Nanos kTimeout = 60 * kSecond;

    void furnish(uint8_t number, System &system) override {
        spawn(system, "notes", properties, std::bind_front(&Notes::receive, this));
        spawn(system, "silent", {}, [](Context &, const Envelope &) { return Code::OK; });
        if (more_actors) {
            more_actors(number, system);
        }
    }
};

// Returns a script that handles one text.
Notes::Script on(std::string text, std::function<void(Turn &)> handle, Code code = Code::OK) {
    return [=](Turn &turn) { return turn.text == text ? handle(turn), std::optional(code) : std::nullopt; };
}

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
    EXPECT_EQ(Notes::reply(unanswered), "OUTCOME_UNKNOWN");
    EXPECT_EQ(notes.add("a", "4"), "14");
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

// Returns the state of an entity that has stopped and started again while the queries of its node saw older rows.
std::string state_after_a_lag(bool checks_claims) {
    Notes notes(1, 1, {}, {{"entities.passivate-after", "200ms"}});
    notes.store().set_checks_claims(checks_claims);
    EXPECT_EQ(notes.add("a", "1"), "1");
    notes.store().set_lagging(true);
    EXPECT_EQ(notes.add("a", "2"), "12");
    notes.run_for(3 * kSecond);
    const Ptr<Future> write = notes.ask({"a", "3"});
    notes.run_for(5 * kSecond);
    const durable::StoreReport report = durable::Durables::of(notes.system()).report();
    EXPECT_EQ(report.error.find("outdated copy") != std::string::npos, checks_claims);
    EXPECT_EQ(report.lost_claims, 0u);
    notes.store().set_lagging(false);
    return Notes::reply(write);
}

TEST(Durable, OutdatedLoadIsRepeated) { EXPECT_EQ(state_after_a_lag(true), "123"); }

TEST(Durable, OutdatedLoadLosesAStepIfClaimsAreIgnored) { EXPECT_EQ(state_after_a_lag(false), "13"); }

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

TEST(Durable, EntityThatStopsItselfLeavesAsksAndPostsToItsSuccessor) {
    Notes notes(1, 1, [](Turn &turn) { return turn.text == "start" ? void() : turn.stop(), std::nullopt; });
    std::vector<Ptr<Future>> asks;
    std::string all;
    for (char letter = 'a'; letter <= 'z'; ++letter) {
        all += letter;
        asks.push_back(notes.ask({"asked", {letter}}));
        asks.push_back(notes.post({"posted", {letter}}, "").value());
    }
    notes.run_for(5 * kSecond);
    EXPECT_TRUE(std::ranges::all_of(asks, [](const Ptr<Future> &ask) { return ask->done() && ask->status().ok(); }));
    EXPECT_EQ(notes.get("asked") + notes.get("posted"), all + all);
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
    Notes notes(1, 1,
                on(
                    "fail", [](Turn &) {}, Code::FAILED),
                {{"supervision.directive", "stop"}});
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
                steps.emplace_back(turn.actor, turn.actor.last_step());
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

TEST(Durable, PathThatNoNodeHostsIsReportedUntilItMoves) {
    Notes notes(1, 2);
    const auto problem = [&notes] { return durable::Durables::of(notes.system()).report().unhosted; };
    notes.more_actors = [&notes](uint8_t number, System &system) {
        if (number == 2) {
            spawn(system, "old", {{"durable", "on"}}, std::bind_front(&Notes::receive, &notes));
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
    notes.more_actors = [&notes](uint8_t number, System &system) {
        if (number == 2) {
            spawn(system, "new", {{"durable", "on"}}, std::bind_front(&Notes::receive, &notes));
        }
    };
    notes.restart_all();
    notes.run_for(100 * kSecond);
    EXPECT_NE(problem().find("under /user/old, which no node hosts"), std::string::npos) << problem();
    const auto store = store::connect(notes.simulation.database);
    ASSERT_TRUE(store->open("").ok());
    EXPECT_EQ(store->move_path({durable::wall_time(notes.system()), "/user/old", "/user/new"}).value().states, 1);
    notes.run_for(15 * kSecond);
    EXPECT_EQ(problem(), "");
    EXPECT_EQ(Notes::reply(notes.ask({"", "2"}, "/user/new", 2)), "12");
}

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
            turn.remind("1", "at 1000");
            turn.remind("2", "at 2000");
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

TEST(Durable, FailingPostIsParkedAndTheNextGoesOn) {
    std::vector<int> attempts;
    Notes notes(1, 1,
                on(
                    "bad", [&](Turn &turn) { attempts.push_back(turn.step().stored_message().attempt); }, Code::FAILED),
                {{"durable.attempts", "5"}});
    for (const char *text : {"1", "bad", "2"}) {
        EXPECT_TRUE(notes.post({"a", text}, "").value()->wait().ok());
    }
    notes.run_for(kSecond);
    EXPECT_EQ(notes.get("a"), "1");
    notes.run_for(10 * kSecond);
    EXPECT_EQ(notes.get("a"), "12");
    EXPECT_EQ(attempts, (std::vector{1, 2, 3, 4, 5}));
    EXPECT_EQ(notes.system().dead_letters().counts()[Code::UNHANDLED], 1u);
}

TEST(Durable, PostToAnActorThatCannotStartIsParked) {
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
    EXPECT_EQ(notes.system().dead_letters().counts()[Code::UNHANDLED], 1u);
}

TEST(Durable, FailingReminderGoesOnAtItsNextTime) {
    Notes notes(1, 1, on("+", [](Turn &turn) { turn.remind("r", "every 10s"); }), {{"durable.attempts", "2"}});
    (void)notes.add("a", "+");
    notes.script = on(
        "r", [](Turn &) {}, Code::FAILED);
    notes.run_for(15 * kSecond);
    EXPECT_EQ(notes.system().dead_letters().counts()[Code::UNHANDLED], 1u);
    notes.script = nullptr;
    notes.run_for(10 * kSecond);
    EXPECT_EQ(notes.get("a"), "r");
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
TEST(Durable, PostThatEndsItsProcessIsParkedAlone) {
    for (const int attempts : {3, 5}) {
        bool is_dying = false;
        Notes notes(attempts, 1,
                    [&](Turn &turn) {
                        if (turn.text == "fatal" || turn.text == "slow") {
                            EXPECT_TRUE(turn.text == "fatal" || turn.step().stored_message().attempt == 1);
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
        for (int i = 0; i < 6000; ++i) {
            notes.run_for(10 * kMillisecond);
            if (std::exchange(is_dying, false)) {
                ++deaths;
                notes.restart(1);
            }
        }
        EXPECT_EQ(deaths, attempts);
        EXPECT_EQ(notes.get("a") + notes.get("g"), std::string(200, 'x') + "slow");
        EXPECT_EQ(notes.failures, std::vector<std::string>{"sender: notes/a fatal parked"});
        const std::vector<store::StoredMessage> left = notes.rows();
        ASSERT_EQ(left.size(), 1u);
        EXPECT_TRUE(left[0].message.due == store::kParked && left[0].message.attempts == attempts);
    }
}

TEST(Durable, SuspectThatHangsDoesNotHoldUpTheOthers) {
    std::set<std::string> begun;
    Notes notes(1, 1, on("hang", [&](Turn &turn) { begun.insert(turn.actor.id.key), turn.take(3600 * kSecond); }),
                {{"durable.attempts", "3"}});
    EXPECT_TRUE(notes.stored({"a", "hang"}) == Code::OK && notes.stored({"b", "hang"}) == Code::OK);
    for (int crashes = 0; crashes < 4; ++crashes) {
        notes.run_for(crashes < 3 ? 70 * kSecond : 250 * kSecond);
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
    Notes notes(1, 1, on("slow", [](Turn &turn) { turn.take(600 * kSecond); }));
    (void)notes.ask({"a", "slow"});
    for (const char *text : {"1", "2", "3"}) {
        EXPECT_EQ(notes.stored({"a", text}), Code::OK);
    }
    notes.run_for(610 * kSecond);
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
    EXPECT_NE(posts.back()->status().message().find("durable.max-backlog"), std::string::npos);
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

// The workers answer by a rule, which returns how long a job takes; nothing: it fails at once.
class RuledQueue {
  public:
    using Rule = std::function<std::optional<Nanos>(int worker, const std::string &job)>;

    RuledQueue(Rule rule, Properties properties) : rule_(std::move(rule)) {
        properties.insert({"work-queue", "workers"});
        spawn(notes.system(), "jobs", properties, {});
        for (int number = 0; number < 4; ++number) {
            subscribe(*spawn(notes.system(), ("worker" + std::to_string(number)).c_str(), {},
                             std::bind_front(&RuledQueue::work, this, number)));
        }
    }

    void submit(const std::string &job, int count) {
        for (int i = 1; i < count; ++i) {
            (void)notes.post({"", job}, "", "/user/jobs");
        }
        EXPECT_EQ(notes.stored({"", job}, "/user/jobs"), Code::OK);
    }

    std::map<std::string, int> runs, done;
    Notes notes{1, 1};

  private:
    Code work(int worker, Context &, const Envelope &message) {
        if (message.type() != note_type()) {
            return Code::OK;
        }
        const std::string job = Note::read(message.payload()).text;
        const std::optional<Nanos> time = rule_(worker, job);
        ++runs[job];
        if (time) {
            notes.simulation.scheduler.after(*time, [this, job, asker = hold(message.sender())] {
                ++done[job];
                (void)asker->tell(note_type(), Note{}.bytes(), nullptr, {});
            });
        }
        return time ? Code::OK : Code::UNHANDLED;
    }

    const Rule rule_;
};

TEST(WorkQueue, FailingJobsDoNotDelayAGoodOne) {
    RuledQueue queue(
        [](int, const std::string &job) { return job == "bad" ? std::nullopt : std::optional(kMillisecond); },
        {{"durable.attempts", "2"}});
    queue.submit("bad", 1200);
    queue.submit("good", 1);
    queue.notes.run_for(5 * kSecond);
    EXPECT_EQ(queue.done["good"], 1);
    queue.notes.run_for(20 * kSecond);
    EXPECT_EQ(queue.notes.report().parked, 1200);
}

TEST(WorkQueue, BrokenWorkersParkNoGoodJob) {
    for (const int broken : {1, 3}) {
        RuledQueue queue(
            [=](int worker, auto &) { return worker < broken ? std::nullopt : std::optional(30 * kSecond); },
            {{"durable.attempts", "4"}});
        queue.submit("good", 24);
        queue.notes.run_for((24 / (4 - broken) * 30 + 10) * kSecond);
        EXPECT_EQ(queue.done["good"], 24);
        EXPECT_LT(queue.runs["good"], 24 * 4);
    }
}

TEST(WorkQueue, BrokenWorkerParksNoGoodJobBesideBadOnes) {
    RuledQueue queue(
        [](int worker, auto &job) { return worker == 0 || job == "bad" ? std::nullopt : std::optional(30 * kSecond); },
        {{"durable.attempts", "3"}});
    queue.submit("bad", 30);
    queue.submit("good", 15);
    queue.notes.run_for(200 * kSecond);
    EXPECT_EQ(queue.done["good"], 15);
    EXPECT_EQ(queue.notes.report().parked, 30);
}

TEST(WorkQueue, JobsBeginAsSoonAsSlowOnesEnd) {
    RuledQueue queue([](int, auto &) { return std::optional(300 * kMillisecond); },
                     {{"work-queue.jobs-per-worker", "25"}});
    queue.submit("job", 500);
    queue.notes.run_for(1700 * kMillisecond);
    EXPECT_EQ(queue.done["job"], 500);
}

TEST(WorkQueue, FullQueueRefusesJobsUntilSomeAreDone) {
    RuledQueue queue([](int, auto &) { return std::optional(10 * kSecond); }, {{"durable.max-backlog", "2KiB"}});
    queue.submit("job", 8);
    EXPECT_EQ(queue.notes.stored({"", "job"}, "/user/jobs"), Code::QUEUE_FULL);
    queue.notes.run_for(11 * kSecond);
    queue.submit("job", 1);
}

// Senders outside repeat each post until it is confirmed. Its receiver posts its next number to another entity.
// Returns whether each entity has got all numbers once and in order.
bool survives_troubles(uint64_t seed, bool checks_claims) {
    constexpr int kSenders = 8;
    const auto pay = [](Turn &turn) {
        turn.append("x");
        turn.post({"to" + turn.actor.id.key, std::to_string(turn.state().size()) + " "});
    };
    std::vector<Ptr<Future>> open(kSenders);
    std::vector<int> sent(kSenders);
    bool sends = true;
    Notes notes(seed, 3, on("pay", pay), {{"entities.passivate-after", seed % 2 == 0 ? "200ms" : "0s"}});
    notes.store().set_checks_claims(checks_claims);
    notes.store().set_faults(0.1);
    std::function<void()> send = [&] {
        for (size_t i = 0; i < kSenders; ++i) {
            const uint8_t node = notes.any();
            const bool is_confirmed = !open[i] || (open[i]->done() && open[i]->status().ok());
            if (notes.nodes[node]->closed() || (is_confirmed ? !sends : !open[i]->done())) {
                continue;
            }
            const int number = sent[i] + (is_confirmed ? 1 : 0);
            if (auto made = notes.post({std::to_string(i), "pay"}, std::to_string(number), nullptr, node); made.ok()) {
                open[i] = made.value();
                sent[i] = number;
            }
        }
        notes.simulation.scheduler.after(notes.some(kSecond), send);
    };
    send();
    for (int i = 0; i < 6; ++i) {
        notes.trouble();
        notes.store().revoke("/user/notes", i % 5);
    }
    sends = false;
    notes.store().set_faults(0);
    notes.calm_down();
    bool is_right = true;
    for (size_t i = 0; i < kSenders; ++i) {
        std::string expected;
        for (int number = 1; number <= sent[i]; ++number) {
            expected += std::to_string(number) + " ";
        }
        is_right = is_right && sent[i] > 1 && notes.get("to" + std::to_string(i)) == expected;
    }
    return is_right;
}

TEST(Durable, PostsCountOnceAndInOrder) {
    for (const uint64_t seed : sim_seeds()) {
        EXPECT_TRUE(survives_troubles(seed, true)) << "seed " << seed;
    }
}

TEST(Durable, PostsAreDoubledIfClaimsAreIgnored) { EXPECT_FALSE(survives_troubles(1, false)); }

// Appends each text, and replies with the state.
std::optional<Code> append_and_reply(Turn &turn) {
    if (turn.text != "start" && turn.step().stored_message().attempt > 0) {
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
                        attempts.push_back(turn.step().stored_message().attempt);
                        ids.insert(turn.step().message_id());
                        return Code::FAILED;
                    }
                    if (turn.text == "no") {
                        return turn.step().reply(nullptr, types::failure, encode_failure(Code::UNREACHABLE, "no"), {});
                    }
                    if (turn.text == "large") {
                        turn.reply(std::string(2 << 20, 'x'));
                    }
                    return std::nullopt;
                },
                {{"durable.attempts", "6"}});
    EXPECT_EQ(notes.request({"a", "no"}, "1") + notes.request({"a", "no"}, "1"), "UNREACHABLEUNREACHABLE");
    EXPECT_EQ(notes.request({"a", "large"}, "2"), "TOO_LARGE");
    EXPECT_EQ(notes.get("a"), "large");
    const Status late = notes.begin_request({"a", "bad"}, "3", 1, kSecond).value()->wait();
    EXPECT_NE(late.message().find("its handler has failed"), std::string::npos) << late.message();
    EXPECT_EQ(notes.request({"a", "bad"}, "3") + notes.request({"a", "bad"}, "3"), "FAILEDFAILED");
    EXPECT_EQ(attempts, (std::vector{1, 2, 3, 4, 5, 6}));
    EXPECT_EQ(ids.size(), 1u);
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

TEST(PostReplies, DurableSenderGetsRepliesAndFailuresAsPosts) {
    Notes notes(1, 3,
                [](Turn &turn) -> std::optional<Code> {
                    if (turn.text == "+") {
                        for (const Note &note : {Note{"b", "ping"}, {"b", "no"}, {"c", "odd"}, {"a", "bad"}}) {
                            turn.post(note);
                        }
                    } else if (turn.text == "ping" || turn.text == "pong" || turn.text == "odd") {
                        turn.reply(turn.text == "odd" ? "unknown" : "pong");
                    } else if (turn.text == "no") {
                        return turn.step().reply(nullptr, types::failure, encode_failure(Code::INVALID, "no"), {});
                    }
                    return turn.text == "bad"       ? std::optional(Code::FAILED)
                           : turn.text == "unknown" ? std::optional(Code::UNHANDLED)
                                                    : std::nullopt;
                },
                {{"durable.attempts", "3"}});
    (void)notes.add("a", "+");
    notes.run_for(10 * kSecond);
    EXPECT_EQ(notes.get("a") + " " + notes.get("b"), "+pong ping");
    std::ranges::sort(notes.failures);
    EXPECT_EQ(notes.failures, (std::vector<std::string>{"a: notes/a bad parked", "a: notes/b no"}));
    EXPECT_EQ(notes.rows().size(), 1u);
}

TEST(PostReplies, DigestIsTheSameForEachLanguageAndRelease) {
    const auto digest = [](const char *data) { return durable::digest_of({.type = "T", .data = data}); };
    EXPECT_EQ(digest("\x82\xa1x\x01\xa1y\x02"), digest("\x82\xa1y\xcc\x02\xa1x\x01"));
    EXPECT_NE(digest("\x82\xa1x\x01\xa1y\x02"), digest("\x82\xa1x\x02\xa1y\x01"));
    EXPECT_EQ(digest("\x81\xa3x_y\x01"), digest("\x81\xa2XY\x01"));
    EXPECT_EQ(digest("\x81\xa1x\x01"), digest("\x83\xa1x\x01\xa1y\xc0\xa1z\x90"));  // new, optional fields
    EXPECT_EQ(digest("\x92\x01\x02"), digest("\x92\x02\x01"));                      // a set
    EXPECT_NE(digest("\x92\x01\x02"), digest("\x92\x01\x03"));
    EXPECT_NE(digest("\x91\xc0"), digest("\x90"));
    EXPECT_NE(digest("\x81\xa1x\xa1y"), digest("\x81\xa1x\xa1Y"));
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

// Each caller posts one number after the other, and leaves all repetitions to Motet, unless its own node ends. The
// receiver posts to another entity, whose reply it counts. Returns the first broken promise.
std::string check_replies_in_troubles(uint64_t seed) {
    constexpr size_t kCallers = 8;
    const auto script = [](Turn &turn) -> std::optional<Code> {
        if (turn.text == "pay") {
            turn.append("x");
            turn.reply(std::to_string(std::ranges::count(turn.state(), 'x')));
            turn.post({"to" + turn.actor.id.key, "credit"});
        } else if (turn.text == "credit") {
            turn.reply("+");
        }
        return turn.text == "pay" || turn.text == "credit" ? std::optional(Code::OK) : std::nullopt;
    };
    struct Caller {
        Ptr<Future> call;
        Ptr<Node> node;
        int answered = 0;
    };
    std::vector<Caller> callers(kCallers);
    std::string broken;
    bool sends = true;
    Notes notes(seed, 3, script, {{"entities.passivate-after", seed % 2 == 0 ? "200ms" : "0s"}});
    notes.store().set_faults(0.1);
    std::function<void()> send = [&] {
        for (size_t i = 0; i < kCallers; ++i) {
            auto &[call, node, answered] = callers[i];
            if (call && call->done() && call->status().ok()) {
                const std::string reply = Note::read(std::exchange(call, nullptr)->reply()->payload()).text;
                broken += reply == std::to_string(++answered) ? "" : " wrong reply " + reply;
            } else if (call && call->done() && !node->closed() && !node->system().guardians().closing()) {
                broken += " " + call->status().message();
            }
            const uint8_t next = notes.any();
            if ((call ? call->done() || node->closed() : sends) && !notes.nodes[next]->closed()) {
                if (auto made =
                        notes.begin_request({std::to_string(i), "pay"}, std::to_string(answered), next, 3600 * kSecond);
                    made.ok()) {
                    call = made.value();
                    node = notes.nodes[next];
                }
            }
        }
        notes.simulation.scheduler.after(notes.some(kSecond), send);
    };
    send();
    for (int i = 0; i < 6; ++i) {
        notes.trouble();
        notes.store().revoke("/user/notes", i % 5);
    }
    sends = false;
    notes.store().set_faults(0);
    notes.calm_down();
    for (size_t i = 0; i < kCallers; ++i) {
        const std::string state = notes.get(std::to_string(i));
        const int answered = callers[i].answered;
        if (callers[i].call || answered < 2 || std::ranges::count(state, 'x') != answered ||
            std::ranges::count(state, '+') != answered) {
            broken += " " + std::to_string(answered) + " replies for " + state;
        }
    }
    return broken;
}

TEST(Durable, PostsHaveOneReplyThroughCrashes) {
    for (const uint64_t seed : sim_seeds()) {
        EXPECT_EQ(check_replies_in_troubles(seed), "") << "seed " << seed;
    }
}

// Three nodes with a work queue. Its workers keep their jobs until the test finishes them.
class WorkQueueTest : public testing::Test {
  protected:
    WorkQueueTest() {
        notes.more_actors = [](uint8_t, System &system) {
            spawn(system, "jobs", {{"singleton", "on"}, {"work-queue", "workers"}}, {});
        };
        notes.script = [](Turn &turn) -> std::optional<Code> {
            if (!turn.text.starts_with("+")) {
                return std::nullopt;
            }
            return turn.step()
                .post(*turn.ref("/user/jobs"), note_type(), Note{"", turn.text.substr(1)}.bytes(), {})
                .code();
        };
        notes.restart_all();
    }

    void add_worker(uint8_t node) {
        subscribe(*spawn(notes.system(node), "worker", {}, [this, node](Context &, const Envelope &job) {
            if (job.type() == note_type()) {
                EXPECT_TRUE(!jobs.contains(node) || jobs[node].first->call()->status() != Code::OK);
                jobs[node] = {hold(job.sender()), Note::read(job.payload())};
                begun += jobs[node].second.text;
            }
            return Code::OK;
        }));
        notes.run_for(5 * kSecond);
    }

    void finish(uint8_t node) {
        const auto [asker, note] = jobs.at(node);
        jobs.erase(node);
        (void)asker->tell(note_type(), note.bytes(), nullptr, {});
        notes.run_for(100 * kMillisecond);
    }

    void submit(const char *text) { EXPECT_EQ(notes.request({"results", std::string("+") + text}, text), "Posted"); }

    Notes notes{1, 3};
    std::map<uint8_t, std::pair<Ref, Note>> jobs;
    std::string begun;
};

TEST_F(WorkQueueTest, FreeWorkerGetsTheNextJob) {
    for (const char *job : {"a", "b", "b", "c", "d"}) {
        submit(job);
    }
    add_worker(2);
    add_worker(3);
    for (int i = 0; i < 3; ++i) {
        finish(3);
    }
    notes.run_for(600 * kSecond);
    finish(2);
    EXPECT_EQ(begun, "abcd");
    EXPECT_EQ(notes.get("results"), "bcda");
}

TEST_F(WorkQueueTest, JobOutlivesItsWorkerAndItsQueue) {
    submit("a");
    add_worker(2);
    add_worker(3);
    notes.restart(2);
    notes.run_for(60 * kSecond);
    EXPECT_EQ(begun, "aa");
    notes.restart(1);
    notes.run_for(60 * kSecond);
    EXPECT_EQ(begun, "aaa");
    finish(3);
    EXPECT_EQ(notes.get("results"), "a");
}

}  // namespace motet::durable_test
