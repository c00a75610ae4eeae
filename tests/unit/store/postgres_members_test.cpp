// The table of members in PostgreSQL does what apply_round() does.
#include <gtest/gtest.h>

#include <thread>
#include <unistd.h>

#include "core/base/random.h"
#include "core/store/members.h"
#include "tests/unit/store/fixture.h"

namespace motet::store {
namespace {

std::unique_ptr<MemberTable> postgres_table(const std::string &cluster) {
    return must(make_member_table(postgres_variable("POSTGRES_URL"), cluster, 300 * kSecond));
}

TableRound random_round(Random &random, const TableContent &table) {
    const auto any_uid = [&random] { return UINT64_MAX - random.below(12); };
    TableRound round;
    const uint64_t kind = random.below(12);
    round.kind = kind < 4 ? TableRound::Kind::join : kind == 4 ? TableRound::Kind::leave : TableRound::Kind::renew;
    round.uid = any_uid();
    round.address = "node " + std::to_string(random.below(100));
    round.wait = static_cast<Nanos>(random.below(10)) * kSecond;
    round.unreachable.assign(random.below(3), any_uid());
    round.era = random.below(5) == 0 ? "another" : table.era;
    round.settle = random.below(20) == 0;
    round.min_version = random.below(10) == 0 ? table.version + 5 : 0;
    round.evict.assign(random.below(8) == 0 ? 1 : 0, any_uid());
    for (const MemberRow &row : table.rows) {
        if (row.evicted && random.below(2) == 0) {
            round.remove.push_back({row.uid, row.beat + random.below(2)});
        }
    }
    return round;
}

// With a version that is ahead of the time of day, each change adds exactly one.
TEST(PostgresMembers, RoundsHaveTheEffectOfTheReference) {
    psql("DROP SCHEMA IF EXISTS motet, motet_erased CASCADE");
    const std::unique_ptr<MemberTable> table = postgres_table("shop");
    TableRound first;
    first.kind = TableRound::Kind::join;
    first.uid = UINT64_MAX;
    const TableContent joined = must(table->run(first));
    EXPECT_FALSE(joined.settled);
    EXPECT_NEAR(static_cast<double>(joined.founded), static_cast<double>(SystemClock().now().wall / kMillisecond), 1e6);
    must(postgres_table("another")->run(first));
    psql("UPDATE motet.clusters SET version = 2 * version");
    TableContent expected = must(table->run(first));
    Random random = Random::keyed(1, 1);
    int removals = 0;
    for (int rounds = 0; rounds < 400; ++rounds) {
        if (rounds == 200) {
            psql("UPDATE motet.clusters SET era = 'earlier'");
            expected.era = "earlier";
        }
        const TableRound round = random_round(random, expected);
        const size_t before = expected.rows.size();
        apply_round(expected, round, joined.era, 0);
        removals += expected.rows.size() < before ? 1 : 0;
        ASSERT_TRUE(must(table->run(round)) == expected) << "round " << rounds;
    }
    EXPECT_GT(removals, 5);
    EXPECT_EQ(psql("SELECT beat FROM motet.beats WHERE cluster = 'another'"), "0");
}

TEST(PostgresMembers, OfNodesThatStartTogetherEachSeesAllOlderOnes) {
    psql("DROP SCHEMA IF EXISTS motet, motet_erased CASCADE");
    std::vector<size_t> seen(6);
    std::vector<std::thread> threads;
    for (size_t node = 0; node < seen.size(); ++node) {
        threads.emplace_back([node, &seen] {
            TableRound round;
            round.kind = TableRound::Kind::join;
            round.uid = node + 1;
            const Result<TableContent> content = postgres_table("shop")->run(round);
            EXPECT_TRUE(content.ok()) << content.status().message();
            seen[node] = content.ok() ? content.value().rows.size() : 0;
        });
    }
    std::ranges::for_each(threads, &std::thread::join);
    std::ranges::sort(seen);
    EXPECT_EQ(seen, (std::vector<size_t>{1, 2, 3, 4, 5, 6}));
    must(must(make_store(postgres_variable("POSTGRES_URL"), 300 * kSecond))->open("shop"));
}

TEST(PostgresMembers, DroppedTablesAreNotCreatedAgainByAnyNode) {
    psql("DROP SCHEMA IF EXISTS motet, motet_erased CASCADE");
    const TableRound join{.kind = TableRound::Kind::join, .uid = 1};
    const std::unique_ptr<MemberTable> running = postgres_table("shop");
    const std::string era = must(running->run(join)).era;
    const std::string dump = testing::TempDir() + "motet-members-" + std::to_string(getpid());
    shell("pg_dump --schema=motet $POSTGRES_URL >" + dump);
    psql("DROP SCHEMA motet CASCADE");
    EXPECT_TRUE(fails(running->run(join), "does not exist"));
    EXPECT_TRUE(fails(running->run(join), "erased"));
    EXPECT_TRUE(fails(postgres_table("shop")->run(join), "DROP SCHEMA motet_erased"));
    EXPECT_TRUE(fails(must(make_store(postgres_variable("POSTGRES_URL"), 300 * kSecond))->open("shop"), "erased"));

    shell("psql -Xq -v ON_ERROR_STOP=1 $POSTGRES_URL <" + dump + " && rm " + dump);
    EXPECT_NE(must(running->run(join)).era, era);
    EXPECT_EQ(psql("SELECT count(*) FROM pg_namespace WHERE nspname = 'motet_erased'"), "0");
}

TEST(MemberTableUrl, ErrorsNameTheSettingAndNoPassword) {
    for (const char *url : {"mysql://ada:secret@db", "postgresql://ada:secret@db?nonsense=1"}) {
        const std::string message = make_member_table(url, "shop", kSecond).status().message();
        EXPECT_TRUE(message.starts_with("cluster.url: ")) << message;
        EXPECT_EQ(message.find("secret"), std::string::npos) << message;
    }
}

}  // namespace
}  // namespace motet::store
