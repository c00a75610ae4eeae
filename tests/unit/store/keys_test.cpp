// How an operator sees and edits one key, on all stores.
#include "core/base/text.h"
#include "tests/unit/store/fixture.h"

namespace motet::store {

class StoreKeys : public StoreFixture, public testing::WithParamInterface<const char *> {
  protected:
    void SetUp() override {
        create(GetParam());
        start();
        must(store->queries().heartbeat({"node", 0, 3600'000}));
    }

    static Post sent(const std::string &key, const std::string &data, const std::string &sender) {
        Post made = post(key, data);
        made.message.origin = "origin";
        made.message.sender = {kPath, sender};
        return made;
    }

    static std::string text_of(const KeyView::Messages &messages) {
        const auto data = [](const KeyView::Message &each) { return each.message.data; };
        return joined(messages.found, "", data) + (messages.is_partial ? "?" : "");
    }

    std::string replace(const std::string &key, const std::string &data) {
        const auto former = must(store->admin().put({{kPath, key}, "Balance", {}, data}));
        return former ? former->data : "none";
    }

    std::string resume(int64_t known) {
        const Resumed resumed = must(store->commits().resume({claims[0], known, last}));
        last.number += !resumed.is_lost && resumed.edits.empty() ? 1 : 0;
        return resumed.is_lost ? "lost" : joined(resumed.edits, " ", std::mem_fn(&EditedKey::key));
    }

    Unfinished finish() { return must(store->admin().finish_edit({kPath, "a"}, 0)); }

    std::string reply_of(const std::string &key, const std::string &once) {
        return must(store->queries().recall({.ids = {{{kPath, key}, once}}})).at(0).receipt.value().data;
    }
};

INSTANTIATE_TEST_SUITE_P(, StoreKeys, testing::Values("Memory", "Postgres"),
                         [](const auto &kind) { return std::string(kind.param); });

TEST_P(StoreKeys, ViewFindsPostsInEachPlaceAndSaysWhenItHasStoppedLooking) {
    commit({.saves = {save("a", "state")},
            .reminders = {reminder("late", 900, "L"), reminder("soon", 800, "S")},
            .posts = {post("a", "1"), post("a", "2"), sent("b", "x", "a"), sent("b", "-", "ab"), post("a", "3"),
                      sent("c", "y", "a"), post("a", "large")},
            .now = 50});
    const std::vector<Message> all = due();
    commit({.attempts = {parking(all.at(0), "no"), failure(all.at(1), "no", Attempt::Then::waits),
                         failure(all.at(2), "no", Attempt::Then::waits)}});
    const KeyView view = must(store->admin().view_key({{kPath, "a"}, 20, 4}));
    EXPECT_EQ(view.state->data + text_of(view.named) + text_of(view.waiting) + text_of(view.sent), "stateSL123xy");
    EXPECT_EQ(view.waiting.found.at(3).size, 5);
    EXPECT_GT(view.saved, 0);
    EXPECT_EQ(text_of(must(store->admin().view_key({{kPath, "a"}, 1, 4})).waiting), "12");
    const KeyView partial = must(store->admin().view_key({{kPath, "a"}, 20, 4, 3}));
    EXPECT_TRUE(partial.waiting.is_partial && partial.sent.is_partial);
}

TEST_P(StoreKeys, PostsForAPathWithoutClaimsAreShownAndErased) {
    Batch batch;
    for (const int32_t count : {1, 7, 64}) {
        batch.posts.push_back({{.actor = {"/user/other", "a"}, .count = count, .data = "p"}});
    }
    commit(batch);
    EXPECT_EQ(text_of(must(store->admin().view_key({{"/user/other", "a"}, 20, 4})).waiting), "ppp");
    EXPECT_EQ(erase({"/user/other", "a"}), 3);
}

TEST_P(StoreKeys, OwnerResumesOnlyWhenItKnowsAllEditsAndThatFencesItsOldBatch) {
    commit({.saves = {save("a", "1"), save("b", "2")}});
    EXPECT_EQ(replace("c", "new"), "none");
    EXPECT_EQ(resume(0), "lost");
    EXPECT_EQ(replace("a", "put"), "1");
    const Batch stale{.claims = claims, .saves = {save("a", "stale")}, .last = last};
    EXPECT_FALSE(must(store->commits().commit(stale)));
    EXPECT_EQ(resume(0), "a");
    EXPECT_EQ(replace("b", "put"), "2");
    EXPECT_EQ(resume(1), "a b");
    EXPECT_EQ(finish(), Unfinished::owner);
    EXPECT_EQ(resume(2), "");
    EXPECT_EQ(finish(), Unfinished::nothing);
    EXPECT_FALSE(must(store->commits().commit(stale)));
    EXPECT_EQ(must(store->queries().load({claims, {{kPath, "a"}}, 1, last})).at(0)->version, 3);
    commit({});
    EXPECT_EQ(load("a"), "put");
}

TEST_P(StoreKeys, SuspendedClaimThatAnotherOwnerHasTakenIsLost) {
    commit({.saves = {save("a", "1")}});
    (void)replace("a", "put");
    const Resume old{claims[0], 1, last};
    start();
    EXPECT_TRUE(must(store->commits().resume(old)).is_lost);
    EXPECT_EQ(finish(), Unfinished::nothing);
    commit({});
}

TEST_P(StoreKeys, ErasureTakesTheNewestPostsFirstAndTheStateLast) {
    commit({.saves = {save("a", "state")},
            .receipts = {{{kPath, "a"}, "1", 900, 0, 0, "Reply", "one"},
                         {{kPath, "a"}, "2", 900, 0, 0, "Reply", "two"},
                         {{kPath, "a"}, "3", 900, 0, 0, "Reply", "three"},
                         {{kPath, "ab"}, "1", 900, 0, 0, "Reply", "kept"}},
            .posts = {post("a", "1", "4"), sent("a", "2", "b"), post("a", "3"), sent("b", "x", "a")}});
    commit({.attempts = {failure(due().at(0), "no", Attempt::Then::waits)}, .gathers = {{kPath, 0, 9}}});
    Erasure round{{kPath, "a"}, "anonymous", {"Failure", 0, "erased"}, "", 2};
    Erased erased = must(store->admin().erase(round));
    EXPECT_EQ(resume(1), "");
    EXPECT_EQ(data_of(due()) + load("a"), "x1state");
    while (erased.has_more) {
        EXPECT_EQ(load("a"), "state");
        round.after = erased.after;
        erased = must(store->admin().erase(round));
    }
    EXPECT_EQ(load("a") + reply_of("a", "1") + reply_of("a", "3") + reply_of("a", "4") + reply_of("ab", "1"),
              "noneerasederasederasedkept");
    start();
    EXPECT_EQ(due().at(0).origin + due().at(0).sender.path + due().at(0).sender.key, "anonymous");
    EXPECT_FALSE(results({}).at(0).has_backlogs);
    const std::vector<StoredMessage> parked = must(store->admin().list_messages({.only_parked = true}));
    EXPECT_EQ(parked.at(0).message.data + std::to_string(parked.size()), "21");
    EXPECT_TRUE(parked.at(0).message.is_discarded);
    EXPECT_EQ(must(store->admin().erase(round)).count, 0);
}

TEST_P(StoreKeys, ErasureLeavesTheRepliesOfAKeyThatBeginsLikeItsOwn) {
    const std::string start(511, 'k');
    commit({.receipts = {{{kPath, start + "1"}, "id", 900, 0, 0, "Reply", "one"},
                         {{kPath, start + "2"}, "id", 900, 0, 0, "Reply", "two"}}});
    must(store->admin().erase({.actor = {kPath, start + "1"}, .reply = {"Failure", 0, "erased"}}));
    EXPECT_EQ(reply_of(start + "1", "id") + reply_of(start + "2", "id"), "erasedtwo");
}

}  // namespace motet::store
