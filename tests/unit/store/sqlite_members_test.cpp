// The table of members in a SQLite file.
#include "core/store/sqlite/sqlite_members.h"

#include <array>
#include <future>
#include <optional>
#include <set>

#include "core/store/sqlite/sqlite_file.h"
#include "tests/unit/store/fixture.h"
#include "tests/unit/store/processes.h"

namespace motet::store {

class SqliteMembersTest : public StoreFixture {
  protected:
    using Kind = TableRound::Kind;

    std::unique_ptr<MemberTable> table(const std::string &cluster = "shop", Nanos timeout = 3600 * kSecond) {
        return must(make_sqlite_members(file, cluster, timeout));
    }

    static TableRound round_of(Kind kind, uint64_t uid) {
        return {.kind = kind, .uid = uid, .address = "node " + std::to_string(uid), .wait = kSecond};
    }

    // Takes the turn of a file, and freezes.
    static void freeze_in_commit(const std::string &path) {
        SqliteFile connection(path);
        connection.open(true);
        connection.begin_write();
        if (!connection.is_ok()) {
            must(connection.finish());
        }
        raise(SIGSTOP);
    }
};

TEST_F(SqliteMembersTest, RoundsHaveTheEffectOfTheReference) {
    const std::array nodes{table(), table(), table()};
    const std::array<uint64_t, 3> uids{UINT64_MAX, 2, 1};
    TableContent expected = must(nodes[0]->run(round_of(Kind::join, uids[0])));
    EXPECT_TRUE(expected.settled && expected.founded > 0 && expected.rows.size() == 1);
    EXPECT_EQ(must(table("another")->run(round_of(Kind::join, 2))).rows.size(), 1u);
    const auto run = [&](size_t node, TableRound round) {
        round.uid = uids[node];
        round.era = expected.era;
        apply_round(expected, round, round.era, 0);
        EXPECT_TRUE(must(nodes[node]->run(round)) == expected) << "version " << expected.version;
    };
    run(0, {.min_version = 2 * expected.version});  // ahead of the time of day, each change adds exactly one
    run(1, {.kind = Kind::join, .address = "second", .wait = 7});
    run(2, {.kind = Kind::join, .address = "third", .wait = 8});
    run(1, {.unreachable = {UINT64_MAX, 1}});
    run(0, {.remove = {{2, 0}}, .evict = {1}});
    run(2, {});
    run(1, {.kind = Kind::leave, .wait = 3});
    run(0, {.remove = {{1, 0}}});
    run(2, {});
    EXPECT_EQ(expected.rows.size(), 2u);
}

TEST_F(SqliteMembersTest, KilledNodeIsDeadAndFrozenNodeIsNot) {
    std::optional<Forked> other(std::in_place, [&] {
        const auto own = table();
        must(own->run(round_of(Kind::join, 1)));
        raise(SIGSTOP);
    });
    ASSERT_TRUE(other->is_frozen());
    const auto own = table();
    EXPECT_FALSE(must(own->run(round_of(Kind::join, 2))).rows.at(0).dead);
    other.reset();
    const TableContent content = must(own->run(round_of(Kind::renew, 2)));
    EXPECT_TRUE(content.rows.at(0).dead);
    EXPECT_FALSE(content.rows.at(1).dead);
}

TEST_F(SqliteMembersTest, RenewalsPassACommitToTheStore) {
    const Forked writer([&] { freeze_in_commit(file); });
    ASSERT_TRUE(writer.is_frozen());
    const auto own = table("shop", kSecond);
    must(own->run(round_of(Kind::join, 1)));
    EXPECT_EQ(must(own->run(round_of(Kind::renew, 1))).rows.at(0).beat, 1u);
}

TEST_F(SqliteMembersTest, NodeThatWaitsForAFrozenRenewalNamesItAndStaysAlive) {
    std::optional<Forked> frozen(std::in_place, [&] {
        raise(SIGSTOP);
        freeze_in_commit(file + "-members");
    });
    ASSERT_TRUE(frozen->is_frozen());
    const auto own = table("shop", 50 * kMillisecond);
    must(own->run(round_of(Kind::join, 1)));
    kill(frozen->pid, SIGCONT);
    ASSERT_TRUE(frozen->is_frozen());
    EXPECT_TRUE(fails(own->run(round_of(Kind::renew, 1)), "process " + std::to_string(frozen->pid)));
    frozen.reset();
    EXPECT_FALSE(must(table()->run(round_of(Kind::join, 2))).rows.at(0).dead);
    EXPECT_EQ(must(own->run(round_of(Kind::renew, 1))).rows.at(0).beat, 1u);
}

TEST_F(SqliteMembersTest, DeletedFilesGiveNoSecondClusterWhileTheFirstRuns) {
    auto old = table();
    must(old->run(round_of(Kind::join, 1)));
    shell("rm " + file + "*");
    const auto newcomer = table();
    for (int attempt = 0; attempt < 2; ++attempt) {
        EXPECT_TRUE(fails(newcomer->run(round_of(Kind::join, 2)), "still running"));
        EXPECT_TRUE(fails(old->run(round_of(Kind::renew, 1)), "was deleted"));
    }
    old.reset();
    EXPECT_EQ(must(newcomer->run(round_of(Kind::join, 2))).rows.size(), 1u);
}

TEST_F(SqliteMembersTest, OfNodesThatStartTogetherEachSeesAllOlderOnes) {
    std::filesystem::create_symlink("motet.db", folder + "/link");
    std::vector<std::future<size_t>> nodes;
    for (uint64_t uid = 1; uid <= 6; ++uid) {
        nodes.push_back(std::async(std::launch::async, [this, uid] {
            const auto own = must(make_sqlite_members(uid % 2 == 0 ? file : folder + "/link", "shop", 3600 * kSecond));
            return must(own->run(round_of(Kind::join, uid))).rows.size();
        }));
    }
    std::set<size_t> seen;
    for (auto &node : nodes) {
        seen.insert(node.get());
    }
    EXPECT_EQ(seen, (std::set<size_t>{1, 2, 3, 4, 5, 6}));
}

TEST_F(SqliteMembersTest, RefusesTheDatabaseOfAnotherProgramAndAMissingFolder) {
    shell("python3 -c \"import sqlite3; sqlite3.connect('" + file + "-members').execute('CREATE TABLE t (a)')\"");
    EXPECT_TRUE(fails(table()->run(round_of(Kind::join, 1)), "another program"));
    EXPECT_TRUE(fails(must(make_sqlite_members(folder + "/missing/a.db", "shop", kSecond))->run({}), "No such file"));
    EXPECT_TRUE(fails(make_sqlite_members("", "shop", kSecond), "cluster.url: a file must follow"));
}

}  // namespace motet::store
