// An operator replaces or erases one key while simulated nodes run.
#include <sstream>

#include "core/durable/discard.h"
#include "core/store/rules.h"
#include "tests/sim/durable_rows.h"
#include "tests/sim/seeds.h"

namespace motet::durable_test {

// The operator's own requests have no faults.
class Operator {
  public:
    explicit Operator(Notes &notes) : notes_(notes) {}

    void put(const std::string &key, const std::string &text) {
        const ByteVector bytes = Note{"", text}.bytes();
        EXPECT_TRUE(
            open()->admin().put({{kPath, key}, "test.DurableNote", {}, {bytes.begin(), bytes.end()}, "{}"}).value());
    }

    void erase(const std::string &key) {
        EXPECT_FALSE(durable::erase_and_tell(open()->admin(), {kPath, key}, {}, now(), 1).value().has_more);
    }

    void finish(const std::string &key, double faults = 0) {
        for (int round = 0; open()->admin().finish_edit({kPath, key}, now()).value() != store::Unfinished::nothing;
             ++round) {
            ASSERT_LT(round, 3000) << "the owner has not noticed the edit";
            notes_.store().set_faults(faults);
            notes_.run_for(20 * kMillisecond);
        }
    }

  private:
    static constexpr const char *kPath = "/user/notes";

    store::Millis now() { return durable::wall_time(notes_.system()); }
    std::unique_ptr<store::Store> open() {
        notes_.store().set_faults(0);
        std::unique_ptr<store::Store> own = store::connect(notes_.simulation.database);
        EXPECT_TRUE(own->open("").ok());
        return own;
    }

    Notes &notes_;
};

static std::string take_for_a_while(Notes &notes, Follow &follow) {
    std::string items;
    for (int i = 0; i < 20; ++i) {
        notes.run_for(100 * kMillisecond);
        items += follow.take();
    }
    return items;
}

class EditsTest : public testing::Test {
  protected:
    static std::optional<Code> run(Turn &turn) {
        if (turn.text == "slow") {
            turn.take(3 * kSecond);
        } else if (turn.text == "fill") {
            for (int i = 0; i < 4000; ++i) {
                append_line(turn, "x");
            }
        } else if (turn.text == "fail") {
            return Code::FAILED;
        } else if (turn.text.starts_with("post ")) {
            turn.post({turn.text.substr(5, 1), turn.text.substr(7)});
        }
        return std::nullopt;
    }

    int64_t count(const std::string &rows) { return notes.store().run_sql("SELECT count(*) FROM " + rows); }

    Notes notes{1,
                1,
                run,
                {{"entities.partitions", "1"}, {"durable.row-lists", "lines"}, {"durable.followed", "lines, state"}}};
    Operator admin{notes};
};

// The edit makes the store refuse a batch that has taken the first call. If the next request fails, the writer builds
// another batch before it has looked up the id of that call.
TEST_F(EditsTest, SecondCallOfAKeyWaitsForTheFirstAfterARefusedBatch) {
    notes.add("edited", "old");
    for (int round = 0; round < 40; ++round) {
        const std::string key = "k" + std::to_string(round);
        (void)(notes.get(key) + notes.get("other"));
        notes.store().set_away(true);
        notes.run_for(2 * kSecond);
        const Ptr<Future> calls[] = {notes.begin_request({key, "1"}, "x").value(),
                                     notes.begin_request({key, "2"}, "y").value(), notes.ask({"other", "."})};
        notes.run_for(kSecond);
        notes.store().set_away(false);
        admin.put("edited", "new");
        notes.store().set_faults(0.4);  // until one request has failed
        for (uint64_t errors = notes.report().errors, turn = 0; turn < 200 && notes.report().errors == errors; ++turn) {
            notes.run_for(10 * kMillisecond);
        }
        notes.store().set_faults(0);
        for (const Ptr<Future> &call : calls) {
            (void)call->wait();
        }
        admin.finish("edited");
        const std::string state = notes.get(key);
        EXPECT_TRUE(state == "12" || state == "21") << state;  // a lost claim makes both callers repeat
    }
}

TEST_F(EditsTest, PutDropsTheOpenStepOfItsKeyAndOfNoOther) {
    notes.add("a", "old");
    Follow state(notes.system(), "a", {"state"});
    const Ptr<Future> own = notes.ask({"a", "slow"}), neighbor = notes.ask({"b", "slow"});
    notes.run_for(100 * kMillisecond);
    EXPECT_EQ(state.take(), "[old] ");
    const Ptr<Future> unstored = notes.ask({"c", "1"});
    admin.put("a", "new");
    admin.finish("a");
    EXPECT_EQ(Notes::reply(own) + Notes::reply(neighbor) + Notes::reply(unstored), "NOT_STOREDslow1");
    EXPECT_EQ(state.take(), "[new] ");
    EXPECT_EQ(notes.add("a", "er"), "newer");
    EXPECT_EQ(notes.report().lost_claims + notes.report().errors, 0u);
}

TEST_F(EditsTest, PostThatRanDuringAPutRunsAgainOnTheNewState) {
    notes.add("a", "old");
    const Ptr<Future> awaited = notes.begin_request({"a", "slow"}, "x").value();
    notes.run_for(100 * kMillisecond);
    EXPECT_EQ(notes.stored({"a", "2"}), Code::OK);
    admin.put("a", "new");
    EXPECT_EQ(Notes::reply(awaited), "Posted");
    notes.run_for(10 * kSecond);
    const std::string state = notes.get("a");
    EXPECT_TRUE(state == "newslow2" || state == "new2slow") << state;
}

TEST_F(EditsTest, LoadFromACopyFromBeforeThePutIsRefused) {
    notes.add("a", "old");
    notes.store().set_lagging(true);
    admin.put("a", "new");
    (void)notes.ask({"b", "1"});
    admin.finish("a");
    const Ptr<Future> next = notes.ask({"a", "er"});
    notes.run_for(2 * kSecond);
    notes.store().set_lagging(false);
    EXPECT_EQ(Notes::reply(next), "newer");
}

TEST_F(EditsTest, ErasureTellsEachSenderAndKeepsTheIds) {
    EXPECT_EQ(notes.request({"a", "1"}, "handled"), "Posted");
    EXPECT_EQ(notes.stored({"a", "fail"}), Code::OK);
    EXPECT_EQ(notes.post({"a", "2"}, "waits").value()->wait().code(), Code::OK);
    notes.add("b", "post a fail");
    const Ptr<Future> awaited = notes.begin_request({"a", "2"}, "waits").value();
    notes.run_for(kSecond);
    admin.erase("a");
    notes.run_for(2 * kSecond);
    EXPECT_TRUE(awaited->done());
    EXPECT_NE(awaited->status().message().find("has erased"), std::string::npos) << awaited->status().message();
    EXPECT_EQ(notes.failures, std::vector<std::string>{"b: notes/a fail"});
    EXPECT_EQ(notes.request({"a", "1"}, "handled") + notes.request({"a", "2"}, "waits"), "FAILEDFAILED");
    EXPECT_EQ(notes.get("a"), "");
    EXPECT_EQ(count("messages") + count("backlogs") + count("edits"), 0);
}

TEST_F(EditsTest, SlowFollowerIsToldThatItsListWasErased) {
    notes.add("a", "fill");
    Follow slow(notes.system(), "a", {"lines"});
    notes.run_for(kSecond);
    admin.erase("a");
    admin.finish("a");
    EXPECT_EQ(count("row_counters"), 0);
    notes.add("a", "fill");
    Follow later(notes.system(), "a", {"lines", 3999});
    const std::string seen = take_for_a_while(notes, slow);
    EXPECT_TRUE(seen.ends_with(" 1000=x NOT_FOUND ")) << std::ranges::count(seen, '=');
    EXPECT_EQ(later.take(), "4000=x ");
}

TEST_F(EditsTest, FollowerThatResumesIsToldThatItsListWasErased) {
    notes.add("a", "fill");
    Follow before(notes.system(), "a", {"lines", -2});
    (void)take_for_a_while(notes, before);
    notes.add("a", "fill");
    Follow resumed(notes.system(), "a", {.what = "lines", .cursor = before.cursor});
    EXPECT_TRUE(take_for_a_while(notes, resumed).starts_with("4001=x 4002=x "));
    admin.erase("a");
    admin.finish("a");
    notes.add("a", "fill");
    notes.add("a", "fill");
    Follow after(notes.system(), "a", {.what = "lines", .cursor = before.cursor});
    EXPECT_EQ(take_for_a_while(notes, after), "NOT_FOUND ");
}

// The last host of the list has never seen the follower, or the erasure.
TEST(Follow, ErasureIsNoticedAfterAllHostsHaveRestarted) {
    const auto fill = [](Turn &turn) -> std::optional<Code> {
        for (int i = 0; turn.text == "fill" && i < 1500; ++i) {
            append_line(turn, "x");
        }
        return std::nullopt;
    };
    Notes notes(
        1, 2, fill,
        {{"durable.row-lists", "lines"}, {"durable.followed", "lines"}, {"entities.open-to-clients", "follow.lines"}});
    notes.start_client(9);
    notes.add("erased", "fill");
    notes.add("kept", "fill");
    Follow erased(notes.client(), "erased", {"lines"}), kept(notes.client(), "kept", {"lines"});
    notes.run_for(5 * kSecond);
    Operator(notes).erase("erased");
    Operator(notes).finish("erased");
    notes.add("erased", "fill");
    for (const uint8_t node : {1, 2}) {
        notes.restart(node);
        notes.run_for(60 * kSecond);
    }
    EXPECT_TRUE(take_for_a_while(notes, erased).ends_with(" 1000=x NOT_FOUND "));
    EXPECT_TRUE(take_for_a_while(notes, kept).ends_with(" 1500=x "));
}

TEST_F(EditsTest, CallThatRanDuringAnErasureIsNotRepeated) {
    notes.add("a", "old");
    const Ptr<Future> awaited = notes.begin_request({"a", "slow"}, "x").value();
    notes.run_for(100 * kMillisecond);
    admin.erase("a");
    EXPECT_EQ(Notes::reply(awaited), "FAILED");
    notes.run_for(10 * kSecond);
    EXPECT_EQ(notes.get("a"), "");
}

TEST_F(EditsTest, NeitherAStartNorAnOutcomeBringsAnErasedKeyBack) {
    bool is_broken = true;
    notes.script = [&](Turn &turn) -> std::optional<Code> {
        if (turn.text == "start" && turn.actor.id.key == "a") {
            turn.append("started ");
        } else if (turn.text == "question") {
            turn.reply("answer");
            return is_broken ? std::optional(Code::FAILED) : std::nullopt;
        }
        return run(turn);
    };
    notes.add("a", "post b question");
    notes.add("a", "post a fail");
    notes.run_for(2 * kSecond);
    admin.erase("a");
    admin.finish("a");
    is_broken = false;
    notes.run_for(20 * kSecond);
    EXPECT_EQ(notes.get("b"), "question");
    EXPECT_EQ(count("states") + count("messages"), 1);
}

TEST_F(EditsTest, HostFinishesAnErasureBeforeTheKeyStartsAgain) {
    notes.add("a", "fill");
    notes.add("a", "fill");
    admin.erase("a");
    EXPECT_GT(count("rows_notes_lines"), 0);
    notes.add("b", "1");
    EXPECT_EQ(notes.add("a", "fill"), "fill");
    admin.finish("a");
    EXPECT_EQ(count("rows_notes_lines"), 4000);
}

// Each state begins with its last put, and has each post at most once. The neighbor has each post exactly once.
TEST(EditsWithFaults, NoStepUndoesAPutAndNoPostCountsTwice) {
    for (const uint64_t seed : sim_seeds(4)) {
        SCOPED_TRACE(seed);
        Notes notes(seed, 2, {}, {{"entities.partitions", "1"}});
        Operator admin(notes);
        notes.add("a", "first ");
        std::vector<Ptr<Future>> posts;
        for (int round = 0; round < 25; ++round) {
            const std::string word = std::to_string(round) + " ", put = "put" + word;
            notes.store().set_faults(0.2);
            (void)notes.begin_request({"a", word}, word, 2);
            (void)notes.ask({"a", "ask" + word});
            posts.push_back(notes.begin_request({"b", word}, word).value());
            notes.run_for(static_cast<Nanos>((seed + static_cast<uint64_t>(round)) % 7) * kMillisecond);
            admin.put("a", put);
            admin.finish("a", 0.2);
            notes.run_for(kSecond);
            std::istringstream state(notes.get("a"));
            const std::vector<std::string> words{std::istream_iterator<std::string>(state), {}};
            EXPECT_EQ(words.at(0) + " ", put);
            EXPECT_EQ(std::set(words.begin(), words.end()).size(), words.size());
        }
        EXPECT_TRUE(std::ranges::all_of(posts, [](auto &each) { return each->wait().ok(); }));
        EXPECT_EQ(std::ranges::count(notes.get("b"), ' '), 25);
    }
}

}  // namespace motet::durable_test
