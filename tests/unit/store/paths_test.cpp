// Which paths are hosted.
#include "tests/unit/store/fixture.h"

namespace motet::store {

class StorePaths : public StoreFixture, public testing::WithParamInterface<const char *> {
  protected:
    void SetUp() override { create(GetParam()); }

    std::string paths(const PathQuery &query = {}) {
        std::string all;
        for (const auto &[path, host] : must(store->admin().list_paths(query))) {
            all += path + "=" + host + " ";
        }
        return all;
    }
};

INSTANTIATE_TEST_SUITE_P(, StorePaths, testing::Values("Sqlite", "Postgres"),
                         [](const auto &each) { return std::string(each.param); });

TEST_P(StorePaths, RivalIsARunningNodeOfAnotherCluster) {
    must(store->open("shop"));
    claims = {{"/user/a", 0, 2, 1, "member", 7}, {"/user/a", 1, 2, 2, "plain"}};
    must(store->commits().claim(claims, 0));
    const auto rival = [&](const char *path, int32_t cluster) {
        const std::vector<Rival> all = must(store->commits().find_rivals({0, path, cluster}));
        return all.empty() ? Rival() : all.front();
    };
    must(store->queries().heartbeat({"plain", 0, 2'000'000}));
    EXPECT_EQ(rival("/user/a", 9).node, "");
    must(store->queries().heartbeat({"member", 0, 1'000'000}));
    EXPECT_EQ(rival("/user/a", 9).node, "member");
    EXPECT_GT(rival("/user/a", 9).left, 1000);
    EXPECT_LE(rival("/user/a", 9).left, 1'000'000);
    EXPECT_EQ(rival("/user/a", 7).node, "");
    EXPECT_EQ(rival("/user/b", 9).node, "");
    must(store->commits().change_cluster(std::vector<Claim>{{"/user/a", 0, 2, 5}}, 8));  // of an earlier owner
    EXPECT_EQ(rival("/user/a", 7).node, "");
    must(store->commits().change_cluster(std::span(claims).first(1), 8));
    EXPECT_EQ(rival("/user/a", 7).node + rival("/user/a", 8).node, "member");
    must(store->queries().heartbeat({"member", 0, -1}));
    EXPECT_EQ(rival("/user/a", 9).node, "");
}

TEST_P(StorePaths, PathIsHostedWhileItsNodeSendsHeartbeats) {
    start(3);
    EXPECT_EQ(paths(), "");
    Batch batch{.saves = {save("a", "1")}, .posts = {post("a", "p")}};
    batch.posts[0].message.actor.path = "/user/wallets";
    commit(std::move(batch));
    claims = {{"/user/wallets", 0, 1, last_owner -= 2, "other"}};
    must(store->commits().claim(claims, 0));
    must(store->queries().heartbeat({"node", 0, 1'000'000}));
    EXPECT_EQ(paths(), "/user/accounts=node /user/wallets= ");
    EXPECT_EQ(paths({0, "", false, 1}), "/user/accounts=node ");
    EXPECT_EQ(paths({0, kPath}), "/user/wallets= ");
    EXPECT_EQ(paths({0, "", true, 1}), "/user/wallets= ");
    must(store->queries().heartbeat({"node", 0, -1}));
    EXPECT_EQ(paths(), "/user/accounts= /user/wallets= ");
}

TEST_P(StorePaths, PathThatWasNeverClaimedIsListedWithItsDueMessages) {
    start(3);
    Batch batch{.saves = {save("a", "1")}, .now = 50};
    for (int number = 0; number < DueOfPath::kMaxCounted + 3; ++number) {
        batch.posts.push_back(post(std::to_string(number), "p"));
        batch.posts.back().message.actor.path = number == 0 ? "/user/a" : number == 1 ? "/user/b" : "/user/c";
    }
    commit(std::move(batch));
    EXPECT_EQ(paths(), "/user/a= /user/accounts= /user/b= /user/c= ");
    EXPECT_EQ(paths({0, "/user/a", true, 2}), "/user/accounts= /user/b= ");
    const Inspection found = must(store->queries().inspect(std::vector<std::string>{"/user/b", kPath, "/user/c"}, 100));
    EXPECT_EQ(std::tie(found.paths.at(0).count, found.paths[0].since, found.paths[0].key), std::tuple(1, 50, "1"));
    EXPECT_EQ(found.paths.at(1).count, 0);
    EXPECT_EQ(found.paths.at(2).count, DueOfPath::kMaxCounted);
}

TEST_P(StorePaths, ForkPausesAllMessagesOfAStoreThatNoNodeUses) {
    start();
    const std::string id = reopen();
    commit({.saves = {save("a", "1")},
            .reminders = {reminder("soon", 50, "S"), reminder("later", 500, "L")},
            .posts = {post("b", "1"), post("b", "2")}});
    commit({.attempts = {failure(due().at(1), "no", Attempt::Then::waits)}});
    must(store->queries().heartbeat({"node", 0, 1'000'000}));
    EXPECT_TRUE(must(store->queries().has_node("node", 0)) && !must(store->queries().has_node("other", 0)));
    EXPECT_EQ(must(store->admin().fork(0)).host, "node");
    EXPECT_EQ(reopen(), id);

    must(store->queries().heartbeat({"node", 0, -1}));
    EXPECT_EQ(must(store->admin().fork(0)).paused, 4);
    EXPECT_NE(reopen(), id);
    EXPECT_FALSE(must(store->commits().commit({claims})));
    start();
    EXPECT_EQ(load("a") + data_of(due({.now = 1000})), "1");
    EXPECT_EQ(must(store->admin().retry({})), 4);
    EXPECT_EQ(data_of(due()) + " " + data_of(due({.now = 500})), "S12 SL12");
}

}  // namespace motet::store
