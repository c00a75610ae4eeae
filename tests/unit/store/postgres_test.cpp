#include <libpq-fe.h>
#include <unistd.h>

#include <future>

#include "core/base/text.h"
#include "core/store/postgres/postgres_connection.h"
#include "core/store/postgres/sql.h"
#include "tests/soon.h"
#include "tests/unit/store/fixture.h"

namespace motet::store {

class PostgresFaults : public StoreFixture {
  protected:
    using Session = std::unique_ptr<PGconn, decltype(&PQfinish)>;

    void SetUp() override { create("Postgres"); }

    static void server(const std::string &action) {
        const int control = std::stoi(postgres_variable("POSTGRES_CONTROL"));
        char done;
        ASSERT_TRUE(dprintf(control, "%s\n", action.c_str()) > 0 && ::read(control, &done, 1) == 1);
    }

    Session session(const char *sql) {
        Session opened(PQconnectdb(url.c_str()), PQfinish);
        PQclear(PQexec(opened.get(), sql));
        EXPECT_STREQ(PQerrorMessage(opened.get()), "");
        return opened;
    }

    static bool soon_waiting(int sessions, const std::string &event) {
        const std::string sql =
            "SELECT count(*) FROM pg_stat_activity WHERE '" + event + "' IN (wait_event, wait_event_type)";
        return soon([&] { return psql(sql) == std::to_string(sessions); });
    }

    // Runs a request on another connection. It repeats it after a lock timeout, which a slow machine can cause.
    template <typename Request> auto in_background(Request request) {
        return std::async(std::launch::async, [request, other = another()] {
            for (;;) {
                must(other->open("shop"));
                if (auto result = request(*other); !fails(result, "lock timeout")) {
                    return result;
                }
            }
        });
    }

    // Handles some posts, with the reads that let the floors follow.
    void raise_floors() {
        for (int round = 0; round < 3; ++round) {
            commit({.posts = {post("z", "passing")}});
            commit({.handled = {row_of(due().back())}});
            due();
        }
    }

    // Defaults of the server that a store must not depend on.
    void use_unsafe_defaults() {
        url += "?options=-cdefault_transaction_isolation%3Dserializable%20-csynchronous_commit%3Doff%20-cclient_min_"
               "messages%3Derror";
        store = another();
    }
};

TEST_F(PostgresFaults, NodesCreateOneSchemaAtOnce) {
    use_unsafe_defaults();
    std::vector<std::future<std::string>> nodes;
    Session blocker = session("BEGIN; CREATE SCHEMA motet");
    while (nodes.size() < 4) {
        nodes.push_back(std::async(std::launch::async, [&] { return must(another()->open("shop")); }));
    }
    EXPECT_TRUE(soon_waiting(4, "Lock"));
    blocker.reset();
    for (auto &node : nodes) {
        const std::string id = node.get();
        EXPECT_EQ(id, psql("SELECT id FROM motet.store"));
    }
}

TEST_F(PostgresFaults, UserNeedsOnlyItsPasswordAndSchema) {
    psql("DROP USER IF EXISTS shop; CREATE USER shop PASSWORD 'right'");
    url += "?user=shop&password=secret";
    const auto wrong = another()->open("shop");
    EXPECT_TRUE(fails(wrong, "password authentication failed"));
    EXPECT_FALSE(fails(wrong, "secret"));
    url += "&password=right";
    EXPECT_TRUE(fails(another()->open("shop"), "permission denied"));
    psql("CREATE SCHEMA motet AUTHORIZATION shop");
    EXPECT_TRUE(fails(another()->open("shop"), "must run CREATE SCHEMA motet_private AUTHORIZATION shop"));
    psql("CREATE SCHEMA motet_private AUTHORIZATION shop");
    reopen();
    start();
    commit({.saves = {save("a", "1")}, .posts = {post("a", "1", "once")}});

    // A dump of only the schema motet lacks the other one. An administrator is the first to open its copy.
    psql("DROP SCHEMA motet_private CASCADE");
    must(must(make_store(postgres_variable("POSTGRES_STORE_URL"), 300 * kSecond))->open(""));
    commit({.saves = {save("a", "2")}});
}

TEST_F(PostgresFaults, StoreBeginsAgainAfterOnlyTheSchemaMotetWasDropped) {
    start();
    psql("SET client_min_messages = error; DROP SCHEMA motet CASCADE");
    reopen();
    start();
    commit({.saves = {save("a", "1")}});
}

TEST_F(PostgresFaults, TriesEachHostAndNamesItsFault) {
    url.insert(url.find('@') + 1, "127.0.0.1:1,");
    reopen();
    url += "?options=-cdefault_transaction_read_only%3Don";
    const auto refused = another()->open("shop");
    EXPECT_TRUE(fails(refused, "host 1: connection to server at \"127.0.0.1\", port 1 failed"));
    EXPECT_TRUE(fails(refused, "host 2: the server does not accept writes"));
}

// A pooler can keep a connection while its server becomes a standby.
TEST_F(PostgresFaults, QueriesFailWhenTheServerStopsAcceptingWrites) {
    start();
    psql("ALTER SYSTEM SET default_transaction_read_only = on; SELECT pg_reload_conf()");
    EXPECT_TRUE(soon([&] { return bool(fails(store->queries().load({}), "does not accept writes")); }));
    psql("ALTER SYSTEM RESET default_transaction_read_only");
    server("restart");
}

TEST_F(PostgresFaults, RefusesANewerFormat) {
    start();
    psql("INSERT INTO motet.store_formats VALUES (99, 99, '9.9')");
    EXPECT_TRUE(fails(store->open("shop"), "has format 99"));
}

TEST_F(PostgresFaults, DroppedSchemaWaitsForItsBackup) {
    start();
    commit({.saves = {save("a", "1")}, .posts = {post("a", "2")}});
    shell("pg_dump --schema=motet --format=custom --file=" + file + " $POSTGRES_URL");
    psql("DROP SCHEMA motet CASCADE");
    EXPECT_TRUE(fails(store->commits().commit({claims}), "does not exist"));
    EXPECT_TRUE(fails(store->open("shop"), "erased"));
    shell("pg_restore --single-transaction --dbname=$POSTGRES_URL " + file);
    must(store->open("shop"));
    commit({.posts = {post("a", "3")}});
    EXPECT_EQ(load("a") + data_of(due()), "123");
}

TEST_F(PostgresFaults, CommitsOutliveTheServer) {
    use_unsafe_defaults();
    start();
    for (const char *end : {"stop", "kill"}) {
        commit({.saves = {save("a", end)}});
        server(end);
        EXPECT_FALSE(store->commits().commit({claims}).ok());
        EXPECT_TRUE(fails(store->open("shop"), "Connection refused"));
        server("start");
        must(store->open("shop"));
        EXPECT_EQ(load("a"), end);
    }
}

TEST_F(PostgresFaults, PausedServerCausesTimeouts) {
    start();
    std::unique_ptr<Store> impatient;
    Nanos timeout = 100 * kMillisecond;
    ASSERT_TRUE(soon([&] { return (impatient = must(make_store(url, timeout *= 2)))->open("shop").ok(); }));
    server("pause");
    EXPECT_TRUE(fails(impatient->commits().commit({.claims = claims, .last = last}), "store.timeout"));
    EXPECT_TRUE(fails(impatient->open("shop"), "store.timeout"));
    server("resume");
    EXPECT_TRUE(soon([&] { return check().number == 1; }));
}

// The chore here is to drop a temporary table, for which the session needs a lock.
TEST_F(PostgresFaults, StatementMayBeRunningWhileASessionHasChoresOrHidesItsState) {
    PostgresConnection look(url, 300 * kSecond);
    must(look.open());
    const auto may_be_running = [&look] {
        return must(look.one(postgres_sql::is_running, {std::string("SELECT 'never sent'")},
                             [](const PgRow &row) { return row.flag("is_running"); }));
    };
    Session busy = session("CREATE TEMPORARY TABLE chore ()");
    const std::string table = psql("SELECT oid::regclass FROM pg_class WHERE relname = 'chore'");
    Session blocker = session(("BEGIN; LOCK " + table).c_str());
    EXPECT_TRUE(soon([&] { return !may_be_running(); }));
    busy.reset();
    EXPECT_TRUE(soon_waiting(1, "Lock"));
    EXPECT_TRUE(soon(may_be_running));
    blocker.reset();
    EXPECT_TRUE(soon([&] { return !may_be_running(); }));

    const Session hidden = session("SET track_activities = off; SELECT 1");
    EXPECT_TRUE(soon(may_be_running));
}

// The server would end the commit within a second, when it notices that its client has gone. The trigger prevents that.
TEST_F(PostgresFaults, CheckWaitsForAnInterruptedCommit) {
    start();
    psql("CREATE FUNCTION motet.hold() RETURNS trigger LANGUAGE plpgsql SET lock_timeout = 0 "
         "SET client_connection_check_interval = 0 AS "
         "'BEGIN PERFORM pg_advisory_xact_lock(1); RETURN NULL; END';"
         "CREATE TRIGGER hold AFTER INSERT ON motet.states EXECUTE FUNCTION motet.hold()");
    Session blocker = session("SELECT pg_advisory_lock(1)");
    auto writing = std::async(std::launch::async, [&] {
        return store->commits().commit({.claims = claims, .saves = {save("a", "1")}, .last = last});
    });
    EXPECT_TRUE(soon_waiting(1, "Lock"));
    store->interrupt();
    EXPECT_TRUE(fails(writing.get(), "interrupted"));
    auto checking = in_background([&](Store &other) { return other.commits().check(claims, last.writer); });
    EXPECT_TRUE(soon_waiting(2, "Lock"));
    blocker.reset();
    EXPECT_EQ(must(checking.get()).number, 1);
}

// The commit holds only the row of its node, whichever of its partitions another node claims.
TEST_F(PostgresFaults, ClaimWaitsForACommitThatHasPassedItsFence) {
    start(3);
    psql("CREATE FUNCTION motet.hold() RETURNS trigger LANGUAGE plpgsql SET lock_timeout = 0 AS "
         "'BEGIN PERFORM pg_advisory_xact_lock(1); RETURN NULL; END';"
         "CREATE TRIGGER hold AFTER INSERT ON motet.states EXECUTE FUNCTION motet.hold()");
    Session blocker = session("SELECT pg_advisory_lock(1)");
    auto writing = in_background(
        [&](Store &old) { return old.commits().commit({.claims = claims, .saves = {save("a", "1")}, .last = last}); });
    EXPECT_TRUE(soon_waiting(1, "Lock"));
    const Claim taken{kPath, 2, 3, 77, "other"};
    auto claiming = in_background([&](Store &other) { return other.commits().claim({&taken, 1}, 78); });
    EXPECT_TRUE(soon_waiting(2, "Lock"));
    blocker.reset();
    EXPECT_TRUE(must(writing.get()));
    must(claiming.get());
    ++last.number;
    EXPECT_FALSE(must(store->commits().commit({.claims = claims, .last = last})));
    EXPECT_TRUE(must(store->commits().commit({.claims = {claims[0], claims[1]}, .last = last})));
}

// The client stops before the message Sync, which would end the transaction of an ordinary statement.
TEST_F(PostgresFaults, StoppedClientHoldsNoLock) {
    start();
    const Session stopped = session("");
    ASSERT_EQ(PQenterPipelineMode(stopped.get()), 1);
    const std::string held = psql("SELECT array_agg((path, part, owner)) FROM motet.claims");
    const LastCommit before = last;
    const std::string writer = std::to_string(before.writer);
    const char *values[] = {held.c_str(), writer.c_str()};
    const std::string parts = joined(std::vector<std::string>(16, "NULL"));
    const std::string call = "CALL motet.commit($1, $2, 0, 0, 0, " + parts + ", 0, 0, NULL, NULL, NULL, NULL)";
    PQsendQueryParams(stopped.get(), call.c_str(), 2, nullptr, values, nullptr, nullptr, 0);
    PQsendFlushRequest(stopped.get());
    PQclear(PQgetResult(stopped.get()));
    start(2);
    EXPECT_EQ(must(store->commits().check(claims, before.writer)).number, 1);
}

TEST_F(PostgresFaults, PostDuringAChangeOfTheCountIsFound) {
    use_unsafe_defaults();
    start();
    Session blocker = session("BEGIN; LOCK motet.receipts");  // the sender waits after it has read the count
    auto sending =
        in_background([&](Store &other) { return other.commits().commit({.posts = {post("a", "1", "once")}}); });
    EXPECT_TRUE(soon_waiting(1, "Lock"));
    std::vector<Claim> next{{kPath, 0, 7, 1}};
    auto claiming = in_background([&](Store &other) { return other.commits().claim(next, 0); });
    EXPECT_TRUE(soon_waiting(2, "Lock"));
    auto later = in_background([&](Store &other) { return other.commits().commit({.posts = {post("a", "1")}}); });
    EXPECT_TRUE(soon_waiting(3, "Lock"));
    blocker.reset();
    EXPECT_TRUE(must(sending.get()) && must(later.get()));
    must(claiming.get());
    start(7);
    EXPECT_EQ(data_of(due()), "11");
}

TEST_F(PostgresFaults, FloorHidesNeitherALateCommitNorARetriedPost) {
    start();
    commit({.posts = {post("b", "parked")}});
    commit({.attempts = {parking(due().at(0), "no")}});
    const Session late = session("BEGIN; SELECT pg_current_xact_id(); "
                                 "INSERT INTO motet.messages (path, part, due, key, count, data, hash, size, nonce) "
                                 "VALUES ('/user/accounts', 0, 0, 'b', 1, 'late', 2, 1, 7)");
    raise_floors();
    PQclear(PQexec(late.get(), "COMMIT"));
    raise_floors();
    EXPECT_EQ(data_of(due()), "late");
    commit({.handled = {row_of(due().at(0))}});
    raise_floors();
    const auto visitor = another();
    must(visitor->open(""));
    EXPECT_EQ(must(visitor->admin().retry({})), 1);
    EXPECT_EQ(data_of(due()), "parked");
}

TEST_F(PostgresFaults, FloorHidesNoReminderThatIsSetForThePast) {
    start();
    EXPECT_EQ(data_of(due({.now = 5000})), "");
    commit({.reminders = {reminder("r", 50, "R")}});
    EXPECT_EQ(data_of(due({.now = 5000})) + data_of(due({.now = 5001})), "RR");
}

// Logical replication copies the rows, and leaves the sequence as it is in the new database.
TEST_F(PostgresFaults, SequenceCatchesUpWithItsRows) {
    start();
    std::string all;
    for (const char *move : {"ALTER SEQUENCE motet.messages_id_seq RESTART",
                             "SELECT setval('motet.messages_id_seq', 1); UPDATE motet.store SET sequence = 1"}) {
        raise_floors();
        psql(move);
        for (const char *data : {"1", "2"}) {
            commit({.posts = {post("a", data)}});
            EXPECT_EQ(data_of(due()), all += data);
        }
    }
}

TEST_F(PostgresFaults, UploadBecomesAStateOnlyWhenACommitNamesIt) {
    start();
    commit({.saves = {save("a", "old")}});
    Save large = save("a", std::string(1 << 20, 'x'));
    large.upload = -7;
    const auto second = store->connect_again();
    must(second->open(""));
    must(second->queries().upload({&large, 1}));
    EXPECT_EQ(load("a"), "old");
    EXPECT_EQ(must(store->queries().list_states({})).size(), 1u);
    commit({.saves = {large}});
    const auto stored = must(store->queries().load({{}, {large.actor}})).at(0);
    EXPECT_TRUE(stored->data == large.state->data && stored->type == "Balance" && stored->version == 3);

    must(second->queries().upload({&large, 1}));
    psql("UPDATE motet.states SET upload_expires = upload_expires - interval '2 min'");
    must(second->queries().upload({}));
    EXPECT_TRUE(fails(store->commits().commit({claims, {large}}), "is gone"));
    EXPECT_EQ(psql("SELECT count(*) FROM motet.states"), "1");
}

TEST_F(PostgresFaults, SqlHasTheConstantsOfTheHeaders) {
    start();
    const std::vector<int64_t> own{kPost, kOverdue, kAtClaim, kParked, kNever, kRowSize, Clear::kMaxCleared};
    EXPECT_EQ(psql("SELECT motet.due_of_post(), motet.overdue(), motet.at_claim(), motet.parked(), motet.never(), "
                   "motet.row_size(), "
                   "motet.most_cleared()"),
              joined(own, "|", [](int64_t number) { return std::to_string(number); }));
}

TEST_F(PostgresFaults, AnswerWithoutAColumnIsAnError) {
    start();
    psql("ALTER TABLE motet.messages RENAME origin TO source");
    psql("INSERT INTO motet.messages (path, part, due, key, count, data, hash, size) VALUES ('/a', 0, 0, '', 1, '', 0, "
         "1)");
    EXPECT_TRUE(fails(store->admin().list_messages({}), "lacks the column origin"));
}

TEST_F(PostgresFaults, NoRoutineWaitsForALockThatEachLoginMayTake) {
    start();
    EXPECT_EQ(psql(R"(SELECT proname FROM pg_proc WHERE pronamespace = 'motet'::regnamespace
                      AND prosrc ~ 'pg_advisory|\mLOCK (?!motet_private\.|[^;]* MODE NOWAIT)')"),
              "");
    psql("DROP ROLE IF EXISTS reports; CREATE ROLE reports; GRANT USAGE ON SCHEMA motet TO reports;"
         "GRANT SELECT ON ALL TABLES IN SCHEMA motet TO reports");
    EXPECT_EQ(psql("SELECT has_schema_privilege('reports', 'motet_private', 'USAGE')"), "f");
}

// These are the locks of a transaction that writes to each table.
TEST_F(PostgresFaults, NoRequestWaitsForAWeakLockInTheSchemaMotet) {
    start();
    const std::string all =
        psql("SELECT string_agg('motet.' || tablename, ', ') FROM pg_tables WHERE schemaname = 'motet'");
    const Session other = session(("BEGIN; LOCK " + all + " IN ROW EXCLUSIVE MODE").c_str());
    const TableRef state = std::make_shared<Table>(Table{kPath, "", "rows_accounts", Table::Kind::state});
    must(store->queries().create_tables({&state, 1}));
    start(2);
    commit({.saves = {save("a", "1")}, .posts = {post("a", "1")}});
    EXPECT_EQ(erase({kPath, "a"}), 1);
}

TEST_F(PostgresFaults, TablesPassTheirCheckIfTheServerQuotesAllIdentifiers) {
    url += "?options=-cquote_all_identifiers%3Don";
    reopen();
    const auto table = [](const char *collection, Table::Kind kind) {
        return std::make_shared<Table>(Table{kPath, collection, table_name(kPath, collection), kind});
    };
    const TableRef tables[] = {table("", Table::Kind::state), table("lines", Table::Kind::list),
                               table("tags", Table::Kind::map)};
    must(store->queries().create_tables(tables));
    must(store->queries().create_tables(tables));
    EXPECT_TRUE(must(store->queries().inspect({}, 0)).faulty_tables.empty());
}

TEST_F(PostgresFaults, QuietConnectionOutlastsTheIdleTimeoutOfTheServer) {
    url += "?options=-cidle_session_timeout%3D500";
    store = another();
    ASSERT_TRUE(soon([&] { return store->open("shop").ok(); }));
    start();
    const Session later(PQconnectdb(url.c_str()), PQfinish);
    EXPECT_TRUE(soon([&] { return PQconsumeInput(later.get()) == 0; }));
    commit({.saves = {save("a", "1")}});
}

TEST_F(PostgresFaults, CommitWithoutItsStandbyIsNotConfirmed) {
    use_unsafe_defaults();
    start();
    psql("ALTER SYSTEM SET synchronous_standby_names = 'absent'");
    server("restart");
    auto writing = in_background([&](Store &other) { return other.commits().commit({claims}); });
    const auto cancel = [] {
        EXPECT_TRUE(soon_waiting(1, "SyncRep"));
        psql("SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE wait_event = 'SyncRep'");
    };
    cancel();
    EXPECT_TRUE(fails(writing.get(), "standby"));
    auto checking = in_background([&](Store &other) { return other.commits().check(claims, last.writer); });
    cancel();
    EXPECT_TRUE(fails(checking.get(), "standby"));
    psql("ALTER SYSTEM RESET synchronous_standby_names");
    server("restart");
}

TEST_F(PostgresFaults, FailedWriteStoresAndPrintsNothing) {
    start();
    psql("CREATE FUNCTION motet.fail() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE WARNING 'soon'; RAISE "
         "disk_full; END $$;"
         "CREATE TRIGGER fail AFTER INSERT ON motet.messages EXECUTE FUNCTION motet.fail()");
    const Batch batch{.claims = claims, .saves = {save("a", "1")}, .posts = {post("a", "2", "once")}};
    testing::internal::CaptureStderr();
    EXPECT_TRUE(fails(store->commits().commit(batch), "disk_full"));
    EXPECT_EQ(testing::internal::GetCapturedStderr(), "");
    psql("DROP FUNCTION motet.fail CASCADE");
    must(store->open("shop"));
    EXPECT_EQ(load("a"), "none");
    commit(batch);
    EXPECT_EQ(load("a") + data_of(due()), "12");
}

}  // namespace motet::store
