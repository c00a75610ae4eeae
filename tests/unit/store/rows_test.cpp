// The contract of the stores about rows, also beside the SQL of users.
#include <sqlite3.h>

#include <thread>

#include "core/base/text.h"
#include "core/store/postgres/postgres_connection.h"
#include "core/store/row_rules.h"
#include "tests/unit/store/fixture.h"

namespace motet::store {

class StoreRows : public StoreFixture, public testing::WithParamInterface<const char *> {
  protected:
    static constexpr const char *kOther = "/user/allUserIDs/v2-HTTPWallets";

    void SetUp() override {
        create(GetParam());
        start();
        must(store->queries().create_tables(std::vector{lines, members, state}));
    }

    static TableRef table(const std::string &collection, Table::Kind kind, const std::string &path = kPath) {
        return std::make_shared<Table>(Table{path, folded(collection), table_name(path, collection), kind});
    }

    static RowChange put(TableRef in, const std::string &key, RowId id, const std::string &data,
                         const std::string &json = "{}", int32_t round = 0) {
        return {std::move(in), key, std::move(id), std::make_shared<Row>(Row{data, json}), round};
    }

    RowChange publish(const std::string &key, const std::string &mail, int32_t round = 0) {
        return put(state, key, 0, "", "{\"mail\": \"" + mail + "\"}", round);
    }

    void write(RowChanges changes) { commit({.rows = std::move(changes)}); }

    // Appends the numbers from 1, without data.
    void fill(const std::string &key, int64_t count) {
        RowChanges changes{.counters = {{lines, key, {count}}}};
        for (int64_t number = 1; number <= count; ++number) {
            changes.rows.push_back(put(lines, key, number, ""));
        }
        write(std::move(changes));
    }

    // Returns the error of a batch that also saves a state, after it has checked that the store is open and unchanged.
    std::string rejection(RowChanges changes) {
        const Result<bool> result = store->commits().commit(
            {.claims = claims, .saves = {save("lost", "1")}, .rows = std::move(changes), .last = last});
        EXPECT_EQ(load("lost"), "none");
        EXPECT_EQ(check().number, last.number);
        const std::string &text = result.status().message();
        if (text.starts_with("rows_")) {
            EXPECT_TRUE(result.status().is_about(text.substr(0, text.find(':')))) << text;
        }
        return code_name(result.status().code()) + (" " + text);
    }

    FoundRows find(RowRange range) { return must(store->queries().scan({claims, {std::move(range)}, 1, last})).at(0); }

    std::string found(RowRange range) {
        return joined(find(std::move(range)).rows, " ", [](const auto &row) { return sql_id(row.id) + row.data; });
    }

    std::string all(TableRef in, const std::string &key) {
        return found({.table = std::move(in), .key = key, .most = 100'000, .most_bytes = 1 << 30});
    }

    Counter counter(const std::string &key) { return find({lines, key}).counter; }

    std::string keys() { return joined(must(store->queries().list_row_keys(*state, {}, 100)), " "); }

    const TableRef lines = table("lines", Table::Kind::list);
    const TableRef members = table("teamMembers", Table::Kind::map);
    const TableRef state = table("", Table::Kind::state);
};

// These need a database that users can reach.
class StoreTables : public StoreRows {
  protected:
    // Returns the values of the result, as psql does.
    std::string sql(const std::string &statements, const std::string &database = "") {
        if (is_postgres) {
            return psql("SET client_min_messages = error; SET search_path = motet; " + statements);
        }
        sqlite3 *connection = nullptr;
        sqlite3_open((database.empty() ? file : database).c_str(), &connection);
        std::vector<std::string> rows;
        const auto on_row = [](void *all, int count, char **values, char **) {
            static_cast<std::vector<std::string> *>(all)->push_back(joined(std::span(values, count), "|"));
            return 0;
        };
        EXPECT_EQ(sqlite3_exec(connection, statements.c_str(), on_row, &rows, nullptr), SQLITE_OK)
            << sqlite3_errmsg(connection);
        sqlite3_close(connection);
        return joined(rows, "\n");
    }

    void make_mail_unique() { sql("CREATE UNIQUE INDEX one_mail ON rows_accounts ((value->>'mail'))"); }
    std::string mails() { return sql("SELECT key, value->>'mail' FROM rows_accounts ORDER BY key"); }

    const bool is_postgres = GetParam() == std::string("Postgres");
};

class RowsInPostgres : public StoreTables {};

INSTANTIATE_TEST_SUITE_P(, StoreRows, testing::Values("Memory", "Sqlite", "Postgres"),
                         [](const auto &kind) { return std::string(kind.param); });
INSTANTIATE_TEST_SUITE_P(, StoreTables, testing::Values("Sqlite", "Postgres"),
                         [](const auto &kind) { return std::string(kind.param); });
INSTANTIATE_TEST_SUITE_P(, RowsInPostgres, testing::Values("Postgres"));

TEST_P(StoreRows, RangesHaveTheOrderOfTheirIdsAndKeepTheirLimits) {
    write({.rows = {put(lines, "a", 10, "z"), put(lines, "a", 9, "y"), put(lines, "a", 2, "x"), put(lines, "b", 3, "o"),
                    put(members, "a", "é", "4"), put(members, "a", "a", "3"), put(members, "a", "9", "2"),
                    put(members, "a", "010", "1")},
           .counters = {{lines, "a", {10, 1, INT64_MAX}}}});
    EXPECT_EQ(all(lines, "a"), "2x 9y 10z");
    EXPECT_EQ(all(members, "a"), "0101 92 a3 é4");
    EXPECT_EQ(found({lines, "a", 9, {}, false, 9, 99}), "9y 10z");
    EXPECT_EQ(found({lines, "a", {}, 9, true, 9, 99}), "9y 2x");
    EXPECT_EQ(found({lines, "a", {}, {}, true, 2, 99}), "10z 9y");
    EXPECT_EQ(found({lines, "a", {}, {}, false, 9, 2}), "2x 9y");
    EXPECT_EQ(found({members, "a", "9", "a", false, 9, 99}), "92 a3");
    EXPECT_EQ(find({lines, "a", 9, 9, false, 1}).rows.at(0).id, RowId(9));
    EXPECT_EQ(find({members, "a", "9", "9", false, 1}).rows.at(0).id, RowId("9"));
    EXPECT_EQ(found({lines, "a"}), "");
    EXPECT_EQ(counter("a"), (Counter{10, 1, INT64_MAX}));

    const RowRange one{lines, "a", {}, {}, false, 1};
    EXPECT_EQ(must(store->queries().scan({claims, {one, {lines, "b"}, one, one}, 2, last})).size(), 3u);
    write({.counters = {{lines, "a", {}}}});
    EXPECT_EQ(counter("a"), Counter());
}

TEST_P(StoreRows, OldOwnerNeitherWritesNorReads) {
    const std::vector<Claim> old = claims;
    start();
    EXPECT_FALSE(must(store->commits().commit({.claims = old, .rows = {.rows = {put(lines, "a", 1, "x")}}})));
    EXPECT_TRUE(must(store->queries().scan({old, {{lines, "a"}}})).empty());
    EXPECT_TRUE(must(store->queries().scan({claims, {{lines, "a"}}, 1, {last.writer, 1}})).empty());
    EXPECT_EQ(all(lines, "a"), "");
}

TEST_P(StoreRows, RoundsHaveTheirOrder) {
    write({.clears = {{kPath, "a", lines->name, 2, {}, 1}},
           .rows = {put(lines, "a", 3, "new", "{}", 2),
                    {lines, "a", 4, nullptr, 1},
                    put(lines, "a", 2, "again", "{}", 1),
                    put(lines, "a", 1, "x"),
                    put(lines, "a", 2, "x"),
                    put(lines, "a", 3, "x"),
                    put(lines, "a", 4, "x")}});
    EXPECT_EQ(all(lines, "a"), "2again 3new");
}

TEST_P(StoreRows, KeysAreAnyBytes) {
    std::vector<std::string> raw = {"", "plain é", std::string("a\0b", 3), "\xff",
                                    "\xef\xbf\xbd"
                                    "ff"};
    for (const std::string &key : raw) {
        commit({.saves = {save(key, "1")}, .rows = {.rows = {put(lines, key, 1, key), publish(key, "x")}}});
    }
    std::vector<std::string> listed;
    for (std::optional<std::string> after;; after = listed.back()) {
        const std::vector<std::string> page = must(store->queries().list_row_keys(*state, after, 1));
        if (page.empty()) {
            break;
        }
        listed.push_back(page.at(0));
    }
    std::ranges::sort(raw);
    std::ranges::sort(listed);
    EXPECT_EQ(listed, raw);
    for (const std::string &key : raw) {
        EXPECT_EQ(all(lines, key), "1" + key);
        erase({kPath, key});
        start();
        EXPECT_EQ(all(lines, key), "");
    }
}

TEST_P(StoreRows, LargeClearIsRememberedWithItsSparedRows) {
    constexpr int64_t kLast = Clear::kMaxCleared + 3;
    fill("a", kLast);
    fill("b", 1);
    write({.rows = {put(members, "a", "old", ""), publish("a", "x"), publish("b", "y")}});
    write({.clears = {{kPath, "a", "", INT64_MAX, {{lines->name, 1}, {lines->name, 2}, {members->name, "\"new"}}}},
           .rows = {put(lines, "a", 1, "x"), put(lines, "a", 2, "y"), put(members, "a", "\"new", "")}});
    EXPECT_EQ(all(lines, "a"), "1x 2y " + std::to_string(kLast));
    EXPECT_EQ(all(members, "a") + keys(), "\"newb");
    EXPECT_EQ(counter("a").last, 0);

    reopen();
    const std::vector<Clear> rest = must(store->commits().list_clears());
    ASSERT_EQ(rest.size(), 1u);
    EXPECT_EQ(rest[0].spared, (decltype(Clear::spared){{lines->name, 1}, {lines->name, 2}}));
    write({.clears = rest});
    EXPECT_EQ(all(lines, "a") + all(lines, "b"), "1x 2y1");
    EXPECT_EQ(counter("b").last, 1);
    EXPECT_TRUE(must(store->commits().list_clears()).empty());
}

TEST_P(StoreRows, TrimGoesOnBelowItsCounter) {
    constexpr int64_t kLast = Clear::kMaxCleared + 3;
    fill("a", kLast);
    write({.clears = {{kPath, "a", lines->name, kLast - 2}}, .counters = {{lines, "a", {kLast, kLast - 2}}}});
    write({.clears = must(store->commits().list_clears())});
    EXPECT_EQ(all(lines, "a"), std::to_string(kLast - 1) + " " + std::to_string(kLast));
    write({.clears = {{kPath, "a", lines->name, kLast - 1}, {"/user/without", "a"}}});
    EXPECT_EQ(all(lines, "a"), std::to_string(kLast));
    EXPECT_EQ(counter("a").last, kLast);
}

TEST_P(StoreRows, MarksAreReplacedAndDeleted) {
    write({.published = {{kPath, 0, "old"}, {kPath, 1, "old"}, {kOther, 2, "other"}}});
    write({.published = {{kPath, 0, ""}, {kPath, 1, "\xffnew"}}});
    must(store->queries().create_tables({&state, 1}));
    const std::vector<Published> marks = must(store->queries().list_published(kPath));
    ASSERT_EQ(marks.size(), 1u);
    EXPECT_EQ(std::to_string(marks[0].partition) + marks[0].form, "1\xffnew");
}

TEST_P(StoreRows, NameBelongsToOneCollection) {
    const TableRef fresh = table("fresh", Table::Kind::list);
    for (const TableRef &other :
         {table("lines", Table::Kind::map), table("", Table::Kind::state, "/user/accounts-lines"),
          table("teammembers", Table::Kind::map), table(std::string(50, 'x'), Table::Kind::map)}) {
        const Status created = store->queries().create_tables(std::vector{fresh, other});
        EXPECT_EQ(created.code(), Code::INVALID);
        EXPECT_TRUE(fails(created, other->name));
    }
    EXPECT_NE(find({fresh, "a", {}, {}, false, 1}).error, "");
}

TEST_P(StoreRows, OperatorDeletesAllRowsOfAKey) {
    fill("a", 2 * Clear::kMaxCleared + 1);
    fill("b", 1);
    write({.rows = {put(members, "a", "x", ""), publish("a", "x")}});
    erase({kPath, "a"});
    EXPECT_EQ(check().claims.at(0).owner, 0);
    start();
    EXPECT_EQ(all(lines, "a") + all(members, "a") + keys() + all(lines, "b"), "1");
    EXPECT_EQ(counter("a").last, 0);
}

TEST_P(StoreRows, DeclaredIndexIsBuiltWithoutDuplicates) {
    const Index index{"unique mail", true, "rows_accounts_mail", "_motet_1", "(value->>'mail')"};
    const auto indexed = std::make_shared<Table>(*state);
    indexed->indexes = {index};
    const auto has_index = [&](const TableRef &of) { return must(store->queries().list_indexes(*of)).has(index); };
    write({.rows = {publish("a", "same"), publish("b", "same")}});
    must(store->queries().create_tables(std::vector<TableRef>{indexed}));
    EXPECT_EQ(store->queries().build_index(*state, index).code(), Code::REFUSAL);
    EXPECT_FALSE(has_index(state));
    EXPECT_EQ(must(store->queries().list_indexes(*state)).unique_one, "");
    EXPECT_TRUE(must(store->queries().inspect({}, 0)).invalid_indexes.empty());

    write({.rows = {publish("b", "other")}});
    must(store->queries().build_index(*state, index));
    EXPECT_EQ(must(store->queries().list_indexes(*state)).unique_one, "rows_accounts_mail_motet_1");
    EXPECT_NE(rejection({.rows = {publish("c", "same")}}).find(index.tag), std::string::npos);

    const auto fresh = std::make_shared<Table>(*table("", Table::Kind::state, kOther));
    EXPECT_EQ(fresh->name, "rows_all_user_ids_v2_http_wallets");
    fresh->indexes = {index};
    must(store->queries().create_tables(std::vector<TableRef>{fresh}));
    EXPECT_TRUE(has_index(fresh)) << "a new table has it at once, although its name is taken";
}

TEST_P(StoreTables, UniqueIndexRefusesTheBatchAndSeesEachRound) {
    make_mail_unique();
    write({.rows = {publish("a", "secret")}});
    const std::string error = rejection({.rows = {publish("b", "secret"), publish("b", "other", 1)}});
    EXPECT_TRUE(error.starts_with("REFUSAL rows_accounts: ") && error.find("one_mail") != error.npos) << error;
    EXPECT_TRUE(error.find("secret") == error.npos && error.find(folder) == error.npos) << error;
    EXPECT_EQ(mails(), "a|secret");
    write({.rows = {publish("b", "secret"), {state, "a", 0}}});
    EXPECT_EQ(mails(), "b|secret");
}

TEST_P(StoreTables, UniqueIndexRefusesASwap) {
    make_mail_unique();
    write({.rows = {publish("a", "x"), publish("b", "y")}});
    EXPECT_TRUE(rejection({.rows = {publish("a", "y"), publish("b", "x")}}).starts_with("REFUSAL"));
}

TEST_P(StoreTables, TriggersAndExpressionsRefuseValues) {
    sql(is_postgres
            ? "CREATE INDEX ON rows_accounts_lines (((value->>'n')::int));"
              "CREATE FUNCTION keep() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN RAISE 'it stays'; END$$;"
              "CREATE TRIGGER keep BEFORE DELETE ON rows_accounts_lines FOR EACH ROW EXECUTE FUNCTION keep()"
            : "CREATE INDEX n ON rows_accounts_lines (unixepoch(value->>'n'));"
              "CREATE TRIGGER keep BEFORE DELETE ON rows_accounts_lines BEGIN SELECT RAISE(ROLLBACK, 'it stays'); END");
    sql("ALTER TABLE rows_accounts_lines ADD COLUMN text text GENERATED ALWAYS AS (value->>'n') " +
        std::string(is_postgres ? "STORED" : "VIRTUAL"));
    fill("a", 1);
    EXPECT_TRUE(rejection({.rows = {put(lines, "a", 2, "", R"({"n": "now"})")}}).starts_with("REFUSAL"));
    EXPECT_EQ(rejection({.clears = {{kPath, "a"}}}), "REFUSAL rows_accounts_lines: it stays");
    EXPECT_EQ(all(lines, "a"), "1");
}

TEST_P(StoreTables, TriggerSeesAFillOnlyWhereThatChangesARow) {
    write({.rows = {publish("a", "1"), publish("b", "1")}});
    sql("CREATE TABLE seen (key text);" +
        std::string(is_postgres ? "CREATE FUNCTION see() RETURNS trigger LANGUAGE plpgsql AS "
                                  "$$BEGIN INSERT INTO motet.seen VALUES (NEW.key); RETURN NULL; END$$;"
                                  "CREATE TRIGGER see AFTER UPDATE ON rows_accounts FOR EACH ROW EXECUTE FUNCTION see()"
                                : "CREATE TRIGGER see AFTER UPDATE ON rows_accounts "
                                  "BEGIN INSERT INTO seen VALUES (NEW.key); END"));
    RowChanges changes{.rows = {publish("a", "1"), publish("b", "2"), publish("c", "3")}};
    for (RowChange &each : changes.rows) {
        each.is_fill = true;
    }
    write(changes);
    write(changes);
    EXPECT_EQ(mails(), "a|1\nb|2\nc|3");
    EXPECT_EQ(sql("SELECT key FROM seen"), "b");
}

TEST_P(StoreTables, TriggerThatSkipsARowRefusesTheBatch) {
    fill("a", 3);
    write({.rows = {publish("a", "x")}});
    if (is_postgres) {
        sql("CREATE FUNCTION skip() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END'");
    }
    for (const std::string name : {"rows_accounts", "rows_accounts_lines"}) {
        for (const std::string event : {"INSERT", "DELETE"}) {
            sql("CREATE TRIGGER " + name + event + " BEFORE " + event + " ON " + name +
                (is_postgres ? " FOR EACH ROW EXECUTE FUNCTION skip()" : " BEGIN SELECT RAISE(IGNORE); END"));
        }
    }
    const std::string skipped = ": a trigger has skipped the ", advice = " of a row; let it raise an error instead";
    EXPECT_EQ(rejection({.rows = {publish("b", "y")}}), "REFUSAL rows_accounts" + skipped + "write" + advice);
    EXPECT_EQ(rejection({.rows = {put(lines, "a", 4, "")}}),
              "REFUSAL rows_accounts_lines" + skipped + "write" + advice);
    EXPECT_EQ(rejection({.rows = {{state, "a", 0}}}), "REFUSAL rows_accounts" + skipped + "deletion" + advice);
    for (const RowChanges &deletion :
         {RowChanges{.rows = {{lines, "a", 2}}}, {.clears = {{kPath, "a", lines->name, 1}}}}) {
        EXPECT_EQ(rejection(deletion), "REFUSAL rows_accounts_lines" + skipped + "deletion" + advice);
    }
    EXPECT_TRUE(fails(store->admin().erase({{kPath, "a"}}), "skipped the deletion"));
    write({.clears = {{kPath, "b"}}, .rows = {{lines, "a", 9}}});  // there is nothing to skip
}

TEST_P(StoreTables, TriggerThatChangesAKeyAnIdOrTheDataRefusesTheBatch) {
    const auto add_trigger = [&](const std::string &name, const std::string &column, const std::string &value,
                                 bool is_before) {
        const std::string update = "UPDATE " + std::string(is_postgres ? "motet." : "") + name + " SET " + column +
                                   " = " + value + " WHERE key = new.key;";
        sql(is_postgres ? "DROP FUNCTION IF EXISTS change CASCADE; CREATE FUNCTION change() RETURNS trigger LANGUAGE "
                          "plpgsql AS $$BEGIN " +
                              (is_before ? "new." + column + " := " + value + ";" : update) +
                              " RETURN new; END$$; CREATE TRIGGER change " + (is_before ? "BEFORE" : "AFTER") +
                              " INSERT ON " + name + " FOR EACH ROW EXECUTE FUNCTION change()"
                        : "DROP TRIGGER IF EXISTS change; CREATE TRIGGER change AFTER INSERT ON " + name + " BEGIN " +
                              update + " END");
    };
    const std::string error =
        ": a trigger has changed the key, id or data of a row; let it change only value and your own columns";
    for (const bool is_before : {false, true}) {  // SQLite has only one way
        for (const RowChange &row : {put(lines, "a", 1, "x"), put(members, "a", "m", "x")}) {
            for (const std::string column : {"key", "id", "data"}) {
                add_trigger(row.table->name, column, "'7'", is_before);
                EXPECT_EQ(rejection({.rows = {row}}), "REFUSAL " + row.table->name + error) << column;
            }
        }
        add_trigger(state->name, "key", "'7'", is_before);
        EXPECT_EQ(rejection({.rows = {publish("a", "x")}}), "REFUSAL rows_accounts" + error);
    }
    for (const RowChanges &changes : {RowChanges{.rows = {put(lines, "a", 1, ""), put(lines, "\xff", 2, "x")}},
                                      {.rows = {put(members, "a", "010", "x")}},
                                      {.rows = {publish("a", "x")}}}) {
        add_trigger(changes.rows[0].table->name, "value", "'7'", false);
        write(changes);
        EXPECT_EQ(sql("SELECT DISTINCT value FROM " + changes.rows[0].table->name), "7");
    }
}

TEST_P(StoreTables, LongClearThatAForeignKeyRefusesIsUndoneWhole) {
    constexpr int64_t kRows = 2 * Clear::kMaxCleared + 1;
    fill("a", kRows);
    commit({.posts = {post("a", "1"), post("a", "2")}});
    for (const std::string timing : {"", " DEFERRABLE INITIALLY DEFERRED"}) {
        sql("DROP TABLE IF EXISTS reports; CREATE TABLE reports (key text, id bigint, FOREIGN KEY (key, id) REFERENCES "
            "rows_accounts_lines" +
            timing + "); INSERT INTO reports VALUES ('a', " + std::to_string(kRows) + ")");
        EXPECT_TRUE(rejection({.clears = {{kPath, "a", lines->name}}}).starts_with("REFUSAL")) << timing;
        EXPECT_EQ(store->admin().erase({.actor = {kPath, "a"}, .anonymous = "first", .most = 1}).status().code(),
                  Code::REFUSAL);
        EXPECT_EQ(sql("SELECT count(*) FROM rows_accounts_lines"), std::to_string(kRows));
        EXPECT_EQ(data_of(due()), "12");
    }
    sql("DELETE FROM reports");
    EXPECT_TRUE(must(store->admin().erase({.actor = {kPath, "a"}, .anonymous = "first", .most = 1})).has_more);
    EXPECT_EQ(sql("SELECT count(*) FROM rows_accounts_lines"), std::to_string(kRows))
        << "only the last round deletes rows";
    start();
    write({.clears = {{kPath, "a", lines->name}}});
    EXPECT_EQ(all(lines, "a"), "");
    EXPECT_TRUE(must(store->commits().list_clears()).empty());
}

TEST_P(StoreTables, TableOfAMigrationIsAdoptedOnlyIfItFits) {
    const TableRef items = table("items", Table::Kind::map);
    const auto adoption = [&](const std::string &id, const std::string &rest) {
        sql("DROP TABLE IF EXISTS rows_accounts_items; CREATE TABLE rows_accounts_items (key text" +
            std::string(is_postgres ? " COLLATE \"C\", value jsonb, data bytea" : ", value text, data blob") + ", id " +
            id + ", note text, " + rest + ")");
        return store->queries().create_tables({&items, 1}).message();
    };
    const std::string text = is_postgres ? "text COLLATE \"C\"" : "text", key = "PRIMARY KEY (key, id)";
    const std::string refusal = adoption(is_postgres ? "text" : "text COLLATE NOCASE", key);
    EXPECT_TRUE(refusal.starts_with("rows_accounts_items: it needs the columns, collations and primary key"))
        << refusal;
    EXPECT_EQ(adoption("bigint", key), refusal);
    EXPECT_EQ(adoption(text, "PRIMARY KEY (id, key)"), refusal);
    EXPECT_EQ(adoption(text, "PRIMARY KEY (key, id, note)"), refusal);
    EXPECT_EQ(adoption(text, "UNIQUE (key, id)"), refusal);
    sql("CREATE TABLE products (name text PRIMARY KEY)");
    EXPECT_TRUE(adoption(text, key + ", FOREIGN KEY (id) REFERENCES products ON DELETE CASCADE")
                    .ends_with("behind their entity; use NO ACTION or RESTRICT"));
    EXPECT_EQ(adoption(text, key + ", FOREIGN KEY (id) REFERENCES products"), "success");
    EXPECT_TRUE(rejection({.rows = {put(items, "a", "unknown", "")}}).starts_with("REFUSAL rows_accounts_items: "));

    sql("DROP TABLE rows_accounts_items; CREATE VIEW rows_accounts_items AS SELECT * FROM rows_accounts_team_members");
    EXPECT_TRUE(fails(store->queries().create_tables({&items, 1}), "is a view"));
    sql("DROP VIEW rows_accounts_items; " + refusal.substr(refusal.find("CREATE TABLE")));
    must(store->queries().create_tables({&items, 1}));
}

TEST_P(StoreTables, InspectionFindsAnAdditionThatAClaimWouldRefuse) {
    const auto faults = [&] { return must(store->queries().inspect({}, 0)).faulty_tables; };
    sql("DROP TABLE rows_accounts");
    EXPECT_TRUE(faults().empty());
    sql("CREATE TABLE users (name text PRIMARY KEY);"
        "ALTER TABLE rows_accounts_lines ADD author text REFERENCES users ON DELETE CASCADE");
    PostgresConnection user(url, 300 * kSecond);
    if (is_postgres) {
        must(user.open());
        must(user.run_script("BEGIN; LOCK motet.rows_accounts_lines, motet.rows_accounts_team_members"));
    }
    const Status refusal = store->queries().create_tables({&lines, 1});
    EXPECT_TRUE(fails(refusal, "behind their entity"));
    EXPECT_EQ(faults(), (std::map<std::string, std::string>{{lines->name, refusal.message()}}));
}

TEST_P(StoreTables, DroppedTableIsInvalidUntilItIsCreatedAgain) {
    fill("a", Clear::kMaxCleared + 1);
    write({.clears = {{kPath, "a", lines->name}}, .rows = {publish("a", "x")}, .published = {{kPath, 0, "form"}}});
    sql("DROP TABLE rows_accounts_lines; DROP TABLE rows_accounts");
    EXPECT_TRUE(rejection({.rows = {put(lines, "a", 1, "")}}).starts_with("INVALID rows_accounts_lines: "));
    EXPECT_EQ(store->queries().list_row_keys(*state, {}, 1).status().code(), Code::INVALID);
    write({.clears = {{kPath, "a", lines->name}, {kPath, "b"}}, .rows = {put(members, "a", "x", "")}});
    EXPECT_TRUE(must(store->commits().list_clears()).empty());
    const auto both =
        must(store->queries().scan({claims, {{lines, "a", {}, {}, false, 1}, {members, "a", {}, {}, false, 1}}}));
    EXPECT_TRUE(both.at(0).error.starts_with("rows_accounts_lines: ")) << both.at(0).error;
    EXPECT_EQ(both.at(1).rows.size(), 1u);
    EXPECT_EQ(both.at(1).error, "");
    EXPECT_EQ(must(store->admin().view_key({{kPath, "a"}})).collections.size(), 1u);

    must(store->queries().create_tables(std::vector{lines, state}));
    EXPECT_TRUE(must(store->queries().list_published(kPath)).empty());
    EXPECT_EQ(counter("a").last, Clear::kMaxCleared + 1);
    fill("a", 1);
    sql("DROP TABLE rows_accounts_lines; DROP TABLE rows_accounts");
    must(store->queries().create_tables(std::vector{table("lines", Table::Kind::map)}));
    EXPECT_EQ(counter("a").last, 0);
}

TEST_P(StoreTables, SeveralNodesCreateATableAtOnce) {
    const TableRef fresh = table("fresh", Table::Kind::list);
    std::vector<std::unique_ptr<Store>> nodes;
    for (int count = 0; count < 4; ++count) {
        must(nodes.emplace_back(another())->open("shop"));
    }
    for (std::vector<std::jthread> threads; const auto &node : nodes) {
        threads.emplace_back([&] { EXPECT_NO_THROW(must(node->queries().create_tables(std::vector{lines, fresh}))); });
    }
    EXPECT_EQ(sql("SELECT count(*) FROM rows_accounts_fresh"), "0");
}

TEST_P(RowsInPostgres, DeferredConstraintRefusesTheBatch) {
    sql("ALTER TABLE rows_accounts ADD CONSTRAINT one_value UNIQUE (value) DEFERRABLE INITIALLY DEFERRED");
    EXPECT_EQ(rejection({.rows = {publish("a", "x"), publish("b", "x")}}),
              "REFUSAL rows_accounts: duplicate key value violates unique constraint \"one_value\"");
}

TEST_P(RowsInPostgres, DeferredConstraintAllowsASwap) {
    sql("ALTER TABLE rows_accounts ADD EXCLUDE ((value->>'mail') WITH =) DEFERRABLE INITIALLY DEFERRED");
    write({.rows = {publish("a", "x"), publish("b", "y")}});
    write({.rows = {publish("a", "y"), publish("b", "x")}});
    EXPECT_EQ(mails(), "a|y\nb|x");
    EXPECT_TRUE(rejection({.rows = {publish("a", "x")}}).starts_with("REFUSAL"));
}

TEST_P(RowsInPostgres, TableThatCanLoseAWriteIsRefused) {
    const auto check = [&] { return store->queries().create_tables({&lines, 1}); };
    sql("ALTER TABLE rows_accounts_lines SET UNLOGGED");
    EXPECT_TRUE(fails(check(), "rows_accounts_lines is an unlogged table"));
    sql("ALTER TABLE rows_accounts_lines SET LOGGED; CREATE RULE keep AS ON DELETE TO rows_accounts_lines DO INSTEAD "
        "NOTHING");
    EXPECT_TRUE(fails(check(), "its rule keep"));
    sql("ALTER TABLE rows_accounts_lines RENAME TO old; CREATE TABLE rows_accounts_lines (LIKE old INCLUDING ALL) "
        "PARTITION BY HASH (key);"
        "CREATE UNLOGGED TABLE only_part PARTITION OF rows_accounts_lines FOR VALUES WITH (MODULUS 1, REMAINDER 0)");
    EXPECT_TRUE(fails(check(), "only_part is an unlogged table"));
    sql("ALTER TABLE only_part SET LOGGED");
    must(check());
    fill("a", 2);
    EXPECT_EQ(all(lines, "a"), "1 2");
}

// The test has no Citus, but only the columns of its catalog that Motet reads.
TEST_P(RowsInPostgres, TableThatCitusHasDistributedIsRefused) {
    sql("SET allow_system_table_mods = on; CREATE TABLE pg_catalog.pg_dist_partition "
        "(logicalrelid regclass, partmethod \"char\", colocationid int, repmodel \"char\")");
    const auto distribute = [&](const std::string &name, const std::string &how) {
        sql("DELETE FROM pg_dist_partition; INSERT INTO pg_dist_partition VALUES ('" + name + "', " + how + ")");
    };
    for (const char *how : {"'h', 1, 's'", "'n', 0, 't'", "'n', 2, 's'"}) {  // by hash, as a reference, with its schema
        distribute(lines->name, how);
        EXPECT_TRUE(
            fails(store->queries().create_tables({&lines, 1}), "rows_accounts_lines: Citus has distributed it"));
    }
    EXPECT_TRUE(store->commits().claim(claims, 0).ok()) << "other classes run";
    distribute(lines->name, "'n', 0, 's'");
    EXPECT_TRUE(store->queries().create_tables({&lines, 1}).ok()) << "it is on the coordinator";
    distribute("states", "'h', 1, 's'");
    EXPECT_TRUE(fails(store->commits().claim(claims, 0), "Citus has distributed motet.states"));
    sql("SET allow_system_table_mods = on; DROP TABLE pg_catalog.pg_dist_partition");
}

// A superuser is above all policies, so the store gets the rights of an ordinary owner.
TEST_P(RowsInPostgres, PolicyThatAppliesToMotetFailsEachRequest) {
    fill("a", 2);
    sql("DROP ROLE IF EXISTS tenant_owner; CREATE ROLE tenant_owner; GRANT ALL ON SCHEMA motet, motet_private TO "
        "tenant_owner;"
        "GRANT ALL ON ALL TABLES IN SCHEMA motet, motet_private TO tenant_owner; GRANT ALL ON ALL SEQUENCES IN SCHEMA "
        "motet TO "
        "tenant_owner;"
        "ALTER TABLE rows_accounts_lines OWNER TO tenant_owner, ENABLE ROW LEVEL SECURITY");
    url += "?options=-crole%3Dtenant_owner";
    reopen();
    must(store->queries().create_tables({&lines, 1}));
    EXPECT_EQ(all(lines, "a"), "1 2");

    sql("ALTER TABLE rows_accounts_lines FORCE ROW LEVEL SECURITY");
    const std::string error = "rows_accounts_lines: row-level security applies to the login tenant_owner";
    EXPECT_TRUE(fails(store->queries().create_tables({&lines, 1}), error));
    EXPECT_TRUE(find({.table = lines, .key = "a", .most = 9}).error.starts_with(error));
    EXPECT_TRUE(rejection({.rows = {{lines, "a", 1}}}).starts_with("INVALID " + error));
    EXPECT_TRUE(fails(store->admin().erase({{kPath, "a"}}), error));
    EXPECT_TRUE(fails(store->admin().view_key({{kPath, "a"}}), error));
    EXPECT_EQ(load("a"), "none") << "the store is still open";
}

TEST_P(RowsInPostgres, ErrorOfATableKeepsItsDetail) {
    sql("CREATE FUNCTION stop() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN RAISE feature_not_supported USING DETAIL = "
        "'why'; END$$;"
        "CREATE TRIGGER stop BEFORE INSERT ON rows_accounts EXECUTE FUNCTION stop()");
    EXPECT_EQ(rejection({.rows = {publish("a", "x")}}), "INVALID rows_accounts: feature_not_supported: why");
}

TEST_P(RowsInPostgres, DeadlockDelaysOnlyItsTable) {
    sql("CREATE FUNCTION stop() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN RAISE deadlock_detected; END$$;"
        "CREATE TRIGGER stop BEFORE INSERT ON rows_accounts EXECUTE FUNCTION stop()");
    const Status status = std::move(store->commits().commit({.rows = {.rows = {publish("a", "x")}}}).status());
    EXPECT_EQ(status.code(), Code::NOT_BEGUN);
    EXPECT_TRUE(status.message().starts_with("rows_accounts: ")) << status.message();
}

TEST_P(RowsInPostgres, ExistingTablesAreNotLocked) {
    PostgresConnection user(url, 300 * kSecond);
    must(user.open());
    must(user.run_script("BEGIN; LOCK motet.rows_accounts_lines"));
    must(store->queries().create_tables(std::vector{lines, table("fresh", Table::Kind::list)}));
}

TEST_P(RowsInPostgres, ViewLeavesOutOnlyTheRowsOfALockedTable) {
    commit({.saves = {save("a", "1")}, .rows = {.rows = {put(lines, "a", 1, ""), put(members, "a", "x", "")}}});
    PostgresConnection user(url, 300 * kSecond);
    must(user.open());
    must(user.run_script("BEGIN; LOCK motet.rows_accounts_lines"));
    const KeyView view = must(store->admin().view_key({{kPath, "a"}}));
    EXPECT_EQ(view.state->data, "1");
    const auto summary = [](const KeyView::Collection &each) {
        return each.name + " " + std::to_string(each.rows.size()) + (each.is_locked ? " locked" : "");
    };
    EXPECT_EQ(joined(view.collections, ", ", summary), "lines 0 locked, teammembers 1");
}

TEST_P(RowsInPostgres, OperatorGivesUpOnALockAndNamesItsTable) {
    commit({.saves = {save("a", "1")}, .rows = {.rows = {put(lines, "a", 1, ""), publish("a", "x")}}});
    fill("b", Clear::kMaxCleared + 1);
    write({.clears = {{kPath, "b"}}});
    PostgresConnection user(url, 300 * kSecond);
    must(user.open());
    const auto locked_table = [](const auto &result) {
        const std::string message = result.status().message();
        return result.status().code() == Code::NOT_BEGUN ? message.substr(0, message.find(':')) : "not: " + message;
    };
    StoreAdmin &admin = store->admin();
    must(user.run_script("BEGIN; SELECT FROM motet.rows_accounts FOR UPDATE"));
    EXPECT_EQ(locked_table(admin.put({{kPath, "a"}, "Balance", {}, "2", "{}"})), "rows_accounts");
    must(user.run_script("ROLLBACK; BEGIN; LOCK motet.rows_accounts_lines"));
    EXPECT_EQ(locked_table(admin.erase({{kPath, "a"}})), "rows_accounts_lines");
    EXPECT_EQ(locked_table(admin.finish_edit({kPath, "b"}, 0)), "rows_accounts_lines");
    must(user.run_script("ROLLBACK; BEGIN; LOCK motet_private.write_lock IN ROW SHARE MODE"));  // as a slow commit does
    EXPECT_EQ(locked_table(admin.retry({})), "motet_private.write_lock");
    EXPECT_EQ(load("a"), "1");
    write({.rows = {publish("a", "y")}});  // the claim is neither suspended nor revoked
}

TEST_P(RowsInPostgres, StatisticsOfAnEmptyTableMakeNoRequestReadAllRows) {
    sql("ALTER TABLE rows_accounts_lines SET (autovacuum_enabled = off)");
    fill("a", 50);
    sql("DELETE FROM rows_accounts_lines; VACUUM ANALYZE rows_accounts_lines");
    fill("a", 3000);
    sql("CREATE TABLE counts (rows bigint); CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN "
        "INSERT INTO motet.counts SELECT pg_stat_get_xact_tuples_returned('motet.rows_accounts_lines'::regclass) + "
        "pg_stat_get_xact_tuples_returned('motet.rows_accounts_lines_pkey'::regclass); RETURN NULL; END$$;"
        "CREATE TRIGGER note AFTER INSERT ON rows_accounts EXECUTE FUNCTION note()");
    reopen();  // the counts are those of a session
    EXPECT_EQ(found({lines, "a", {}, 1000, true, 2, 99}), "1000 999");
    write({.clears = {{kPath, "a", lines->name, 2}},
           .rows = {{lines, "a", 10}, {lines, "a", 2900}, put(lines, "a", 2000, ""), publish("a", "x", 1)}});
    EXPECT_EQ(sql("SELECT rows BETWEEN 5 AND 50 FROM counts"), "t");
}

class RowsInAFile : public StoreTables {};
INSTANTIATE_TEST_SUITE_P(, RowsInAFile, testing::Values("Sqlite"));

TEST_P(RowsInAFile, BackupHasAnIndexOnJson) {
    make_mail_unique();
    write({.rows = {publish("a", "x")}});
    must(store->admin().backup(folder + "/copy.db"));
    EXPECT_EQ(sql("SELECT key FROM rows_accounts INDEXED BY one_mail WHERE value->>'mail' = 'x'", folder + "/copy.db"),
              "a");
}

}  // namespace motet::store
