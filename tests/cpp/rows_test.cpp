// The rows of an entity, and the streams that follow it.
#include "support.h"

#include <motet/testkit.hpp>

#include <cstdlib>
#include <filesystem>
#include <functional>

namespace rows_test {

using motet::Context;

MOTET_REFUSAL(Muted);

struct Line {
    std::string saidBy;
    std::optional<motet::Ref> link = {};
    MOTET_FIELDS(saidBy, link)
};

// Each test decides what run() does.
struct Chat;
using Script = std::function<motet::Coroutine<std::string>(Chat &, Context &)>;
Script script;

struct Chat : motet::Entity {
    std::string topic = "none";
    motet::RowList<Line> lines;
    motet::RowMap<int> member_ages;
    MOTET_FIELDS(topic)
    MOTET_ROWS(lines, member_ages)

    std::int64_t say(const std::string &author) { return lines.append({author}); }
    void rename(const std::string &to) { topic = to; }
    motet::Coroutine<std::string> run() { return script(*this, context()); }

    MOTET_METHODS(Chat, "chats", (say, author), (rename, to), (run))
};

std::string text_of(const motet::Row<Line> &row) { return std::to_string(row.id) + row.value.saidBy; }
std::string text_of(const motet::Row<int, std::string> &row) { return row.id + std::to_string(row.value); }

template <class Row> std::string text_of(const std::vector<Row> &rows) {
    std::string text;
    for (const Row &row : rows) {
        text += text_of(row) + " ";
    }
    return text;
}

motet::Coroutine<std::string> read_all(Chat &chat, Context &) {
    const std::string lines = text_of(co_await chat.lines.range());
    co_return lines + text_of(co_await chat.member_ages.range());
}

class CppRows : public testing::Test {
  protected:
    CppRows() { host(); }

    static motet::Config config(const std::string &file = "test.db") {
        return motet::Config::with_messages<>().set("cluster.url", "sqlite:" + file).set("log.level", "off");
    }

    void host() {
        system.reset();
        system.reset(new motet::System(kit.start(config())));
        system->host<Chat>({.entities = {.passivate_after = 1min}, .store = {.followed = {"lines", "state"}}});
        lobby = system->entity<Chat>("lobby");
    }

    std::int64_t say(const char *author) { return lobby.call<&Chat::say>(author).ask(patience).get(); }
    std::int64_t stored_keys() { return std::ssize(system->stored_keys("chats", {}, patience).get().keys); }

    std::string run(Script body) {
        script = std::move(body);
        return lobby.call<&Chat::run>().ask(patience).get();
    }

    void change(const std::function<void(Chat &, Context &)> &body) {
        run([&](Chat &chat, Context &context) -> motet::Coroutine<std::string> {
            body(chat, context);
            co_return "";
        });
    }

    motet::TestKit kit;
    std::unique_ptr<motet::System> system;
    motet::RefTo<Chat> lobby;
};

TEST_F(CppRows, ReadsSeeTheirOwnStepAndRowsOutliveTheObject) {
    EXPECT_EQ(say("a"), 1);
    EXPECT_EQ(stored_keys(), 1);
    say("b");
    say("c");
    const std::string all = run([](Chat &chat, Context &context) -> motet::Coroutine<std::string> {
        EXPECT_EQ(chat.lines.append({"d"}), 4);
        chat.lines.append({"e"});
        chat.lines.trim(1);
        chat.lines.put(3, {"C"});
        chat.lines.erase(5);
        EXPECT_EQ(chat.lines.last_number(), 5);
        for (const char *name : {"cy", "bob", "ada"}) {
            chat.member_ages.put(name, 30);
        }
        chat.member_ages.erase("cy");

        std::string found = text_of(co_await chat.lines.range({.after = 2, .limit = 1}));
        found += text_of(co_await chat.lines.range({.before = 3}));
        found += text_of(co_await chat.lines.last(2));
        found += text_of(co_await chat.member_ages.last(5, "bob"));
        EXPECT_EQ(found, "3C 2b 3C 4d ada30 ");
        const std::optional<int> bob = co_await chat.member_ages.get("bob"), cy = co_await chat.member_ages.get("cy");
        EXPECT_TRUE(bob == 30 && !cy);
        co_return co_await read_all(chat, context);
    });
    EXPECT_EQ(all, "2b 3C 4d ada30 bob30 ");
    kit.advance(3min);
    EXPECT_EQ(run(read_all), all);
    kit.crash(1);
    host();
    EXPECT_EQ(run(read_all), all);
    EXPECT_EQ(say("f"), 6);
}

TEST_F(CppRows, ReadThatWaitsForTheStoreLeavesOtherActorsRunning) {
    say("a");
    kit.store_away(true);
    script = read_all;
    auto read = lobby.call<&Chat::run>().ask(patience);
    system->spawn(motet::actor([](Context &, const Ping &ping) { return ping; })).ask<Ping>(Ping{}).get();
    EXPECT_FALSE(read.ready());
    kit.store_away(false);
    EXPECT_EQ(read.get(), "1a ");
}

TEST_F(CppRows, RefusalLeavesNeitherRowsNorAState) {
    const auto refuse = [](Chat &chat, Context &) {
        chat.lines.append({"a"});
        chat.member_ages.put("ada", 30);
        throw Muted();
    };
    EXPECT_THROW(change(refuse), Muted);
    EXPECT_EQ(run(read_all), "");
    EXPECT_EQ(stored_keys(), 0);
    EXPECT_EQ(say("b"), 1);
}

TEST_F(CppRows, InvalidChangeDropsItsStepEvenIfItIsCaught) {
    const auto try_in_vain = [&](const std::function<void(Chat &)> &mistake, const char *reason) {
        const auto body = [&](Chat &chat, Context &) {
            chat.lines.append({"a"});
            EXPECT_PRED2(contains, error_of([&] { mistake(chat); }), reason);
        };
        EXPECT_PRED2(contains, error_of([&] { change(body); }), reason);
    };
    try_in_vain([](Chat &chat) { chat.member_ages.put("", 1); }, "empty");
    try_in_vain([](Chat &chat) { chat.member_ages.erase({"a\0b", 3}); }, "NUL");
    try_in_vain([](Chat &chat) { chat.lines.append({"b", motet::Ref()}); }, "link");
    change([](Chat &chat, Context &) { EXPECT_PRED2(contains, error_of([&] { return chat.lines.last(-1); }), "-1"); });
    EXPECT_EQ(run(read_all), "");
    EXPECT_PRED2(contains, error_of([] { Chat().lines.clear(); }), "only in the methods");
}

TEST_F(CppRows, RowsGoWithTheirEntityOrWhenTheyAreCleared) {
    say("a");
    change([](Chat &chat, Context &) {
        chat.lines.clear();
        chat.member_ages.put("ada", 30);
    });
    EXPECT_EQ(run(read_all), "ada30 ");
    change([](Chat &chat, Context &context) {
        chat.lines.append({"b"});
        context.delete_state();
    });
    EXPECT_EQ(run(read_all), "");
    EXPECT_EQ(stored_keys(), 0);
}

TEST_F(CppRows, ClassWithRowsDeclaresThemAndMustBeDurable) {
    EXPECT_PRED2(contains, system->schemas(), "chats.memberages.row");
    EXPECT_PRED2(contains, error_of([&] { return system->spawn(motet::actor<Chat>()); }), "durable");
    const motet::System other = kit.start(quiet(), 2);
    EXPECT_PRED2(contains, error_of([&] { return other.host<Chat>({.durable = false}); }), "durable");
    lobby = system->spawn(motet::durable(motet::actor<Chat>()), "hall");
    say("a");
    EXPECT_EQ(run(read_all), "1a ");
}

TEST_F(CppRows, FollowerContinuesAfterACrashOfTheHost) {
    say("a");
    say("b");
    const motet::System caller = kit.start(config(), 2);
    auto lines = motet::follow<&Chat::lines>(caller.entity<Chat>("lobby"), 1);
    const motet::FollowedRow<Line> second = lines.next().get().value();
    EXPECT_EQ(text_of({second.id, second.value}), "2b");
    kit.crash(1);
    host();
    say("c");
    const motet::FollowedRow<Line> third = lines.next().get().value();
    EXPECT_EQ(text_of({third.id, third.value}), "3c");
    EXPECT_EQ(motet::follow<&Chat::lines>(caller.entity<Chat>("lobby"), second.cursor).next().get()->id, 3);
    EXPECT_PRED2(contains, error_of([&] { motet::follow<Line>(lobby, "lines", 9).next().get(); }), "NOT_FOUND");
    EXPECT_PRED2(contains, error_of([&] { motet::follow<int>(lobby, "member_ages").next().get(); }), "UNTRUSTED");
}

TEST_F(CppRows, FollowerOfTheStateBeginsWithTheDefaults) {
    auto states = motet::follow_state<Chat>(lobby);
    EXPECT_EQ(states.next().get().value().topic, "none");
    lobby.call<&Chat::rename>("lunch").ask(patience).get();
    EXPECT_EQ(states.next().get().value().topic, "lunch");
}

struct Renamed {
    std::optional<std::string> author;
    MOTET_FIELDS(author)
};

struct Topic {
    std::optional<std::string> topic;
    MOTET_FIELDS(topic)
};

TEST_F(CppRows, FollowerDoesNotMisreadARenamedField) {
    EXPECT_EQ(motet::follow_state<Text>(lobby).next().get().value().text, "");
    say("ada");
    lobby.call<&Chat::rename>("lunch").ask(patience).get();
    EXPECT_EQ(motet::follow_state<Topic>(lobby).next().get().value().topic, "lunch");
    EXPECT_THROW((void)motet::follow<Renamed>(lobby, "lines").next().get(), motet::Error);
    EXPECT_THROW((void)motet::follow_state<Renamed>(lobby).next().get(), motet::Error);
}

struct Room : motet::Entity {
    std::string topic;
    MOTET_FIELDS(topic)
    MOTET_INDEXES("topic", "unique lower(topic)")

    void rename(const std::string &to) { topic = to; }
    MOTET_METHODS(Room, "indexed-rooms", (rename, to))
};

TEST_F(CppRows, DeclaredIndexRefusesADuplicate) {
    system->host<Room>();
    system->entity<Room>("a").call<&Room::rename>("Lunch").ask(patience).get();
    EXPECT_THROW(system->entity<Room>("b").call<&Room::rename>("lunch").ask(patience).get(),
                 motet::ConstraintViolation);
}

TEST_F(CppRows, SqlSeesARowAfterTheReplyAndAnIndexRefusesAStep) {
    std::string folder = testing::TempDir() + "motet-XXXXXX";
    ASSERT_NE(mkdtemp(folder.data()), nullptr);
    {
        const motet::System real(config(folder + "/motet.db"));
        real.host<Chat>();
        real.entity<Chat>("a").call<&Chat::say>("ada").ask(patience).get();
        // In another process, because two copies of SQLite in one process do not see each other's locks.
        const std::string query = "cd " + folder + R"sh( && /usr/bin/python3 -c "if True:
            import sqlite3
            sql, author = sqlite3.connect('motet.db', 60).execute, 'json_extract(value, \'$.said_by\')'
            assert sql(f'SELECT key, id, {author} FROM rows_chats_lines').fetchall() == [('a', 1, 'ada')]
            sql(f'CREATE UNIQUE INDEX authors ON rows_chats_lines ({author})')")sh";
        EXPECT_EQ(std::system(query.c_str()), 0);
        EXPECT_THROW(real.entity<Chat>("b").call<&Chat::say>("ada").ask(patience).get(), motet::ConstraintViolation);
    }
    std::filesystem::remove_all(folder);
}

}  // namespace rows_test
