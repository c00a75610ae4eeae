// Later releases are played by made-up migrations after the real format.
#include "core/store/migrations.h"

#include <thread>

#include "core/store/members.h"
#include "core/store/postgres/postgres_connection.h"
#include "core/store/postgres/postgres_members.h"
#include "core/store/postgres/postgres_store.h"
#include "core/store/sqlite/sqlite_file.h"
#include "core/store/sqlite/sqlite_members.h"
#include "core/store/sqlite/sqlite_store.h"
#include "tests/unit/store/fixture.h"

namespace motet::store {

class StoreMigrations : public StoreFixture, public testing::WithParamInterface<const char *> {
  protected:
    void SetUp() override {
        create(GetParam());
        start();
        commit({.saves = {save("a", "1")}});
    }

    void migrate_members_instead() {
        later = is_postgres ? postgres_member_formats() : sqlite_member_formats();
        path += "-members";
    }

    void add_columns(std::initializer_list<const char *> tables) {
        for (const char *table : tables) {
            later.migrations.push_back({"ALTER TABLE " + schema + table + " ADD COLUMN extra int DEFAULT 7"});
        }
    }

    // Like a node, it tries again after a lock timeout, which a slow machine can cause.
    Status start_later_release(Opener opener = Opener::node, int attempts = 100) const {
        if (is_postgres) {
            PostgresConnection connection(url, 300 * kSecond);
            must(connection.open());
            Status status = migrate(connection, later, opener);
            return attempts > 1 && fails(status, "lock timeout") ? start_later_release(opener, attempts - 1)
                                                                 : std::move(status);
        }
        SqliteFile database(path, 300 * kSecond);
        database.open(false);
        return migrate(database, later, opener);
    }

    // Returns a migration whose code appends to each state what it has read from the column `extra`.
    static Migration append_extra(Code result = Code::OK) {
        const auto end = [result] { return result == Code::OK ? Status() : Status(result, "unreadable value"); };
        return {.on_sqlite =
                    [end](SqliteFile &database) {
                        const std::string extra = std::to_string(database.number("SELECT extra FROM states"));
                        database.run("UPDATE states SET data = CAST(data || ? AS BLOB)", extra);
                        return end();
                    },
                .on_postgres =
                    [end](PostgresConnection &connection) {
                        const int64_t extra =
                            must(connection.one("SELECT extra FROM motet.states", {},
                                                [](const PgRow &row) { return row.number("extra"); }));
                        must(connection.run_script("UPDATE motet.states SET data = data || '" + std::to_string(extra) +
                                                   "'"));
                        return end();
                    }};
    }

    int32_t version_of_state() { return must(store->queries().load({{}, {{kPath, "a"}}})).at(0)->version; }

    std::unique_ptr<MemberTable> member() {
        return must(make_member_table(url, "shop", 300 * kSecond, std::string(64, 'k')));
    }

    static TableRound join(uint64_t uid) {
        TableRound round;
        round.kind = TableRound::Kind::join;
        round.uid = uid;
        return round;
    }

    const bool is_postgres = GetParam() == std::string("Postgres");
    const std::string schema = is_postgres ? "motet." : "";
    const Migration raise_version{"UPDATE " + schema + "states SET version = version + 1"};
    Formats later = is_postgres ? postgres_store_formats() : sqlite_store_formats();
    std::string path = file;
};

INSTANTIATE_TEST_SUITE_P(, StoreMigrations, testing::Values("Sqlite", "Postgres"),
                         [](const auto &kind) { return std::string(kind.param); });

TEST_P(StoreMigrations, RunningNodeWritesEachTableAfterItGotAColumn) {
    commit({.posts = {post("a", "2", "first")}});
    const Message first = due().at(0);
    add_columns({"store", "states", "messages", "receipts", "backlogs", "nodes", "commits", "claims"});
    must(start_later_release());

    commit({.saves = {save("b", "3")},
            .attempts = {failure(first, "failed", Attempt::Then::waits)},
            .backlogs = {{{kPath, "c"}, 0, kAtClaim}},
            .reminders = {reminder("later", 5000, "4")},
            .receipts = {{{kPath, "a"}, "answered", 1000, 0, 0, "Reply"}},
            .posts = {post("b", "5", "second")}});
    EXPECT_EQ(load("a") + load("b"), "13");
    EXPECT_EQ(due().size(), 2u);
    must(store->queries().heartbeat({"another node", 0, 1000}));

    reopen();  // a rollback
    start();
    EXPECT_EQ(load("a") + load("b"), "13");
    EXPECT_EQ(must(store->admin().list_messages({.path = kPath})).size(), 3u);
}

TEST_P(StoreMigrations, ConcurrentStartsApplyEachMigrationOnce) {
    later.migrations.push_back(raise_version);
    add_columns({"states"});
    std::thread nodes[6];
    for (std::thread &node : nodes) {
        node = std::thread([this] { EXPECT_NO_THROW(must(start_later_release())); });
    }
    for (std::thread &node : nodes) {
        commit({.posts = {post("a", "x")}});
        node.join();
    }
    EXPECT_EQ(version_of_state(), 4);
    EXPECT_EQ(data_of(due()), "xxxxxx");
}

TEST_P(StoreMigrations, FailedMigrationUndoesThoseBeforeIt) {
    later.migrations.push_back(raise_version);
    add_columns({"states", "missing"});
    EXPECT_TRUE(fails(start_later_release(), "cannot migrate the store from format"));
    EXPECT_EQ(version_of_state(), 3);
    later.migrations.pop_back();
    must(start_later_release());
    EXPECT_EQ(version_of_state(), 4);
}

TEST_P(StoreMigrations, CodeRunsOnceBetweenTheStatementsOfSkippedReleases) {
    add_columns({"states"});
    later.migrations.push_back(append_extra());
    later.migrations.push_back({"ALTER TABLE " + schema + "states DROP COLUMN extra"});
    std::thread nodes[3];
    for (std::thread &node : nodes) {
        node = std::thread([this] { EXPECT_NO_THROW(must(start_later_release())); });
    }
    for (std::thread &node : nodes) {
        node.join();
    }
    EXPECT_EQ(load("a"), "17");
}

TEST_P(StoreMigrations, FailedCodeUndoesAllMigrations) {
    add_columns({"states"});
    later.migrations.push_back(append_extra(Code::MALFORMED));
    EXPECT_TRUE(fails(start_later_release(), "unreadable value"));
    EXPECT_EQ(load("a"), "1");
    later.migrations.back() = append_extra();
    must(start_later_release());
    EXPECT_EQ(load("a"), "17");
}

TEST_P(StoreMigrations, SkippedReleaseWaitsOnlyWhileOlderNodesRun) {
    later.migrations.push_back(raise_version);
    later.migrations.push_back({raise_version.sql, later.latest()});
    const Millis now = SystemClock().now().wall / kMillisecond;
    must(store->queries().heartbeat({"old node", now, 3'600'000}));
    EXPECT_TRUE(fails(start_later_release(), "nodes of an older release use it"));
    EXPECT_EQ(version_of_state(), 3);

    if (is_postgres) {
        psql("UPDATE motet.nodes SET expires = expires - interval '2 h'");
    } else {
        must(store->queries().heartbeat({"old node", now - 7'200'000, 3'600'000}));
    }
    must(start_later_release());
    EXPECT_EQ(version_of_state(), 5);
    EXPECT_EQ(another()->open("shop").status().code(), Code::INCOMPATIBLE);
}

TEST_P(StoreMigrations, ReleaseIsLockedOutOnlyByTheOneAfterTheNext) {
    later.migrations.push_back(raise_version);
    must(start_later_release());
    reopen();
    later.migrations.push_back({"DROP TABLE " + schema + "nodes", later.latest()});
    add_columns({"states"});
    must(start_later_release());
    EXPECT_FALSE(store->queries().heartbeat({"node", 0, 1000}).ok());
    EXPECT_TRUE(fails(store->open("shop"), "the store has format " + std::to_string(later.latest()) + " from Motet "));
    EXPECT_FALSE(store->commits().commit({claims}).ok());
    EXPECT_TRUE(fails(another()->open(""), "use that release or a later one"));
}

TEST_P(StoreMigrations, StoreBeforeTheFirstFormatIsRefused) {
    later.first = later.for_visitors = later.latest() + 1;
    for (const Opener opener : {Opener::node, Opener::visitor}) {
        EXPECT_TRUE(fails(start_later_release(opener), "use the version that has created it"));
    }
}

TEST_P(StoreMigrations, VisitorMigratesNothing) {
    later.migrations.push_back(raise_version);
    must(start_later_release(Opener::visitor));
    later.for_visitors = later.latest();
    EXPECT_TRUE(fails(start_later_release(Opener::visitor), "upgrade a member first"));
    EXPECT_EQ(version_of_state(), 3);
}

TEST_P(StoreMigrations, MembersUseTheTableOfTheNextReleaseButNotOfALaterOne) {
    migrate_members_instead();
    const auto running = member();
    must(running->run(join(1)));
    add_columns({"clusters", "members", "clients"});
    must(start_later_release());
    must(member()->run(join(2)));
    must(member()->read_keys({3, "a client"}));
    EXPECT_EQ(must(running->run(join(1))).rows.size(), 2u);
    EXPECT_EQ(must(running->read_keys({1, ""})).size(), 3u);

    later.migrations.push_back({"DROP TABLE " + schema + "clients", later.latest()});
    must(start_later_release());
    EXPECT_TRUE(fails(member()->run(join(4)), "the table of members has format " + std::to_string(later.latest())));
}

class ServerMigrations : public StoreMigrations {
  protected:
    // Plays a release with another body of one function.
    void set_routines(int64_t revision, const std::string &mark) {
        later.revision = kRoutinesRevision + revision;
        later.routines = original +
                         "-- It's a patch; of one function.\nCREATE FUNCTION motet.mark() RETURNS text RETURN '" +
                         mark + ";';";
    }

    const std::string original = later.routines;
};
INSTANTIATE_TEST_SUITE_P(Postgres, ServerMigrations, testing::Values("Postgres"));

TEST_P(ServerMigrations, PatchReplacesEachRoutineBesideARunningNode) {
    must(member()->read_keys({}));
    const std::string routines = "SELECT count(*), md5(string_agg(pg_get_functiondef(oid) || concat(proacl), '' ORDER "
                                 "BY oid)) FROM pg_proc WHERE pronamespace = 'motet'::regnamespace";
    const std::string before = psql(routines);
    psql("DO $$ DECLARE one regprocedure; BEGIN FOR one IN SELECT oid FROM pg_proc WHERE pronamespace = "
         "'motet'::regnamespace LOOP EXECUTE format('ALTER ROUTINE %s SET work_mem = 777', one); END LOOP; END $$");
    ++later.revision;
    must(start_later_release(Opener::visitor));
    EXPECT_NE(psql(routines), before);

    must(start_later_release());
    migrate_members_instead();
    ++later.revision;
    must(start_later_release());
    EXPECT_EQ(psql(routines), before);
    EXPECT_EQ(psql("SELECT max(format) FROM motet.store_formats"), std::to_string(postgres_store_formats().latest()));
    commit({.saves = {save("a", "2")}});
    reopen();
}

TEST_P(ServerMigrations, RoutinesFollowTheLatestFormatAndThenTheHighestRevision) {
    const auto mark_after_start = [this](int64_t revision, const std::string &mark) {
        set_routines(revision, mark);
        must(start_later_release());
        PostgresConnection connection(url, 300 * kSecond);
        must(connection.open());
        must(connection.run_script(postgres_upgrade(later)));  // as `motet migrate --print` has it
        return psql("SELECT motet.mark()");
    };
    EXPECT_EQ(mark_after_start(2, "second"), "second;");
    EXPECT_EQ(mark_after_start(1, "first"), "second;");
    add_columns({"states"});
    EXPECT_EQ(mark_after_start(1, "next format"), "next format;");
    later.migrations.push_back(append_extra());
    EXPECT_EQ(mark_after_start(1, "with code"), "with code;");
    later.migrations.resize(later.migrations.size() - 2);
    EXPECT_EQ(mark_after_start(3, "old format"), "with code;");
}

TEST_P(ServerMigrations, ScriptRefusesCodeUnlessItCreatesTheTables) {
    add_columns({"states"});
    later.migrations.push_back(append_extra());
    PostgresConnection connection(url, 300 * kSecond);
    must(connection.open());
    EXPECT_TRUE(fails(connection.run_script(postgres_upgrade(later)), "without --print"));

    migrate_members_instead();
    later.migrations.push_back(append_extra(Code::MALFORMED));
    psql(postgres_creation("members", later.routines, later) + "COMMIT;" + postgres_upgrade(later));
    EXPECT_EQ(psql("SELECT max(format) FROM motet.member_formats"), std::to_string(later.latest()));
}

TEST_P(ServerMigrations, MigrationBehindADumpGivesWayToRunningNodes) {
    PostgresConnection dump(url, 300 * kSecond);
    must(dump.open());
    must(dump.run_script("BEGIN; LOCK motet.states IN ACCESS SHARE MODE"));
    add_columns({"states"});
    EXPECT_TRUE(fails(start_later_release(Opener::node, 1), "lock timeout"));
    commit({.saves = {save("a", "2")}});
    dump.close();
    must(start_later_release());
    EXPECT_EQ(psql("SELECT extra FROM motet.states"), "7");
}

}  // namespace motet::store
