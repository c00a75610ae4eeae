// Which paths are hosted, and how their rows move.
#include <numeric>
#include <set>

#include "core/store/keys.h"
#include "tests/unit/store/fixture.h"

namespace motet::store {

class StorePaths : public StoreFixture, public testing::WithParamInterface<const char *> {
  protected:
    static constexpr const char *kTarget = "/user/wallets";

    void SetUp() override { create(GetParam()); }

    std::string paths(const PathQuery &query = {}) {
        std::string all;
        for (const auto &[path, host] : must(store->admin().list_paths(query))) {
            all += path + "=" + host + " ";
        }
        return all;
    }

    // Returns a line for each state and each message, sorted.
    std::string rows(const std::string &path) {
        std::multiset<std::string> all;
        StateQuery states;
        MessageQuery messages;
        states.path = messages.path = path;
        for (const StoredState &row : must(store->queries().list_states(states))) {
            all.insert(row.actor.key + "=" + row.state.data + " ");
        }
        for (const StoredMessage &row : must(store->admin().list_messages(messages))) {
            EXPECT_EQ(row.row.partition, partition_of_key(row.message.actor.key, row.message.count));
            all.insert(row.message.actor.key + "<" + row.message.data + " ");
        }
        return std::accumulate(all.begin(), all.end(), std::string());
    }

    // Takes the only claim that the fixture commits with.
    void claim_target(int32_t count) {
        claims = {{kTarget, 0, count, last_owner -= 2, "other"}};
        must(store->commits().claim(claims, 0));
    }

    void commit_to_target(Batch batch) {
        for (Save &each : batch.saves) {
            each.actor.path = kTarget;
        }
        for (Reminder &each : batch.reminders) {
            each.message.actor.path = kTarget;
        }
        for (Post &each : batch.posts) {
            each.message.actor.path = kTarget;
        }
        commit(std::move(batch));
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
    commit({.saves = {save("a", "1")}});
    claim_target(1);
    commit_to_target({.posts = {post("a", "p")}});
    must(store->queries().heartbeat({"node", 0, 1'000'000}));
    EXPECT_EQ(paths(), "/user/accounts=node /user/wallets= ");
    EXPECT_EQ(paths({0, "", false, 1}), "/user/accounts=node ");
    EXPECT_EQ(paths({0, kPath}), "/user/wallets= ");
    EXPECT_EQ(paths({0, "", true, 1}), "/user/wallets= ");
    EXPECT_EQ(must(store->admin().move_path({0, kPath, kTarget})).host, "node");
    EXPECT_EQ(rows(kPath), "a=1 ");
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

TEST_P(StorePaths, MoveTakesAllRowsAndFencesBothOwners) {
    const std::string long_key(3000, 'k');
    start(3);
    commit({.saves = {save("a", "1"), save(long_key, "2")},
            .reminders = {reminder("kept", 50, "r"), reminder("both", 50, "old")},
            .posts = {post("a", "p", "id"), post("b", "q")}});
    const std::vector<Claim> old_claims = claims;
    claim_target(7);
    commit_to_target({.reminders = {reminder("both", 50, "new")}});
    const Moved moved = must(store->admin().move_path({0, kPath, kTarget}));
    EXPECT_EQ(std::pair(moved.states, moved.messages), std::pair(int64_t{2}, int64_t{3}));
    EXPECT_FALSE(must(store->commits().commit({old_claims, {save("a", "late")}})));
    EXPECT_FALSE(must(store->commits().commit({claims})));
    claim_target(7);
    commit_to_target({.reminders = {reminder("kept", 50, "s")}, .posts = {post("a", "again", "id")}});
    EXPECT_EQ(rows(kPath), "");
    EXPECT_EQ(rows(kTarget), "a<new a<p a<s a=1 b<q " + long_key + "=2 ");
}

TEST_P(StorePaths, MoveNeverReplacesAState) {
    start(2);
    commit({.saves = {save("a", "1"), save("b", "2")},
            .reminders = {reminder("both", 50, "r")},
            .posts = {post("a", "p"), post("b", "q")}});
    claim_target(1);
    commit_to_target({.saves = {save("a", "new")}, .reminders = {reminder("both", 50, "s")}});
    const Moved refused = must(store->admin().move_path({0, kPath, kTarget}));
    EXPECT_EQ(refused.existing, 1);
    EXPECT_EQ(refused.example, "a");
    EXPECT_EQ(rows(kTarget), "a<s a=new ");
    commit({});  // the claim stands
    EXPECT_EQ(must(store->admin().move_path({0, kPath, kTarget, true})).states, 1);
    EXPECT_EQ(rows(kPath), "a<p a<r a=1 ");
    EXPECT_EQ(rows(kTarget), "a<s a=new b<q b=2 ");
}

TEST_P(StorePaths, OutcomesFollowTheirSenders) {
    const std::string from = "/user/" + std::string(40, 's');
    const auto state_of = [](const std::string &path, const std::string &key) {
        return Save{{path, key}, save("", "1").state};
    };
    const std::vector<std::pair<ActorId, ActorId>> before_and_after{
        {{from, "a"}, {kTarget, "a"}},
        {{from, ""}, {kTarget, ""}},
        {{from, std::string(600, 'k')}, {kTarget, std::string(600, 'k')}},
        {{from, "stays"}, {from, "stays"}},
        {{"/user/other", from}, {"/user/other", from}},
        {{}, {}}};
    start(1);
    Batch batch{.saves = {state_of(from, "a"), state_of(from, "stays"), state_of(kTarget, "stays")}};
    for (const auto &[before, after] : before_and_after) {
        batch.posts.emplace_back(post("receiver", "p")).message.sender = before;
    }
    commit(batch);
    EXPECT_EQ(must(store->admin().move_path({0, from, kTarget, true})).states, 1);
    EXPECT_FALSE(must(store->commits().commit({claims}))) << "the owner of the receiver can have read the posts";
    const std::vector<StoredMessage> rows = must(store->admin().list_messages({.path = kPath}));
    ASSERT_EQ(rows.size(), before_and_after.size());
    for (size_t i = 0; i < rows.size(); ++i) {
        EXPECT_TRUE(rows[i].message.sender == before_and_after[i].second) << i;
    }
}

TEST_P(StorePaths, TargetThatWasNeverClaimedIsListed) {
    start(2);
    commit({.saves = {save("a", "1")}});
    must(store->admin().move_path({0, kPath, kTarget}));
    EXPECT_EQ(paths(), "/user/wallets= ");
}

}  // namespace motet::store
