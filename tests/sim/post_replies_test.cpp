// Posts that wait for a reply, on simulated nodes whose store and network fail.
#include <algorithm>
#include <set>

#include "core/entity/step/origin.h"
#include "tests/sim/durable_notes.h"
#include "tests/sim/seeds.h"

namespace motet::durable_test {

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

TEST(PostReplies, DigestFitsWhetherOrNotTheHostHasDeclaredTheType) {
    const contract::Schema set = std::move(contract::Schema::parse(R"({"name": "T", "type": {"set": "int"}})").value());
    const auto digest = [](const char *data, const contract::Schema *reader) {
        return durable::digest_of({.type = "T", .data = data}, reader);
    };
    EXPECT_TRUE(durable::is_same_digest(digest("\x92\x01\x02", &set), digest("\x92\x01\xcc\x02", nullptr)));
    EXPECT_TRUE(durable::is_same_digest(digest("\x92\x01\x02", &set), digest("\x92\x02\x01", &set)));
    EXPECT_FALSE(durable::is_same_digest(digest("\x92\x01\x02", &set), digest("\x92\x01\x03", &set)));
    EXPECT_FALSE(durable::is_same_digest(digest("\x92\x01\x02", nullptr), digest("\x92\x02\x01", nullptr)));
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

}  // namespace motet::durable_test
