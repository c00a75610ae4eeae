#include "core/durable/follow/feed.h"

#include <gtest/gtest.h>

#include "core/durable/step/stored_message.h"
#include "core/local/message/decode.h"

namespace motet::durable {

namespace {

constexpr int32_t kPageItems = 1000;

const std::string kRowOfFeed = "\x81\xa5value\x07";

FollowFields cursor_after(int64_t after, uint64_t mark = 0) { return {"lines", after, "", mark, true}; }

std::vector<std::string> items_numbered(int64_t first, int64_t last) {
    std::vector<std::string> items;
    for (int64_t number = first; number <= last; ++number) {
        const std::string cursor = std::to_string(number) + ".0000000100000000000000000";
        items.push_back("\x83" + make_item(number, kRowOfFeed).substr(1) + "\xa6" + "cursor" +
                        static_cast<char>(0xa0 + cursor.size()) + cursor);
    }
    return items;
}

StepRows rows_appended(int64_t first, int64_t last) {
    StepRows rows;
    for (int64_t number = first; number <= last; ++number) {
        rows.changes[{0, number}] = std::make_shared<const store::Row>(store::Row{kRowOfFeed, "7"});
    }
    rows.counters[0] = {last, 0};
    return rows;
}

ListFeed list_with(store::Counter stored) {
    ListFeed feed("row", kPageItems);
    feed.take(feed.range({}), {.counter = stored});
    return feed;
}

// The events of a run that has not ended.
std::vector<std::string> begin_and_items(size_t count) {
    std::vector<std::string> events(count + 1, "\x82\xa4kind\xa4item\xa5value\x07");
    events[0] = "\x81\xa4kind\xa5" + std::string("begin");
    return events;
}

Progress progress_of_run(int64_t run, uint64_t first, size_t count) {
    return {"task", "call", 1, 1000, run, first, std::vector<Bytes>(count, view_of(kRowOfFeed))};
}

}  // namespace

TEST(ListFeed, ServesNewRowsFromMemoryAndOlderOnesFromTheStore) {
    ListFeed feed = list_with({2, 0});
    feed.confirmed(rows_appended(3, 5), 0, {});
    EXPECT_EQ(feed.news(cursor_after(2)).items, items_numbered(3, 5));
    EXPECT_EQ(feed.news(cursor_after(4)).items, items_numbered(5, 5));
    EXPECT_EQ(feed.news(cursor_after(5)).kind, News::Kind::none);
    EXPECT_EQ(feed.news(cursor_after(1)).kind, News::Kind::needs_store);
    EXPECT_EQ(feed.range(cursor_after(1)).first, store::RowId(2));
}

TEST(ListFeed, ContinuesBehindAFullPage) {
    ListFeed feed = list_with({});
    feed.confirmed(rows_appended(1, kPageItems + 1), 0, {});
    const News first = feed.news(cursor_after(0));
    EXPECT_EQ(first.items, items_numbered(1, kPageItems));
    EXPECT_EQ(feed.news(cursor_after(first.after)).items, items_numbered(kPageItems + 1, kPageItems + 1));
}

TEST(ListFeed, NeedsTheStoreIfAStepErasesOneOfItsNewRows) {
    for (const int64_t erased : {3, 4, 5}) {
        ListFeed feed = list_with({});
        feed.confirmed(rows_appended(1, 2), 0, {});
        StepRows rows = rows_appended(3, 5);
        rows.changes[{0, erased}] = nullptr;
        feed.confirmed(rows, 0, {});
        EXPECT_EQ(feed.news(cursor_after(erased - 1)).kind, News::Kind::needs_store) << erased;
        EXPECT_EQ(feed.news(cursor_after(erased)).items, items_numbered(erased + 1, 5)) << erased;
    }
}

TEST(ListFeed, ReportsAGapForACursorOutsideOfItsRows) {
    const ListFeed feed = list_with({9, 4});
    EXPECT_EQ(feed.news(cursor_after(3)).kind, News::Kind::gap);
    EXPECT_EQ(feed.news(cursor_after(4)).kind, News::Kind::needs_store);
    EXPECT_EQ(feed.news(cursor_after(10)).kind, News::Kind::gap);
}

TEST(ListFeed, ReportsAGapForACursorFromAnErasedList) {
    ListFeed erased = list_with({9, 0, 100});
    const News page = erased.take(erased.range(cursor_after(0)), {});
    const FollowFields cursor = cursor_after(page.after, page.mark);
    EXPECT_EQ(list_with({20, 0, 100}).news(cursor).kind, News::Kind::needs_store);
    for (const store::Counter later : {store::Counter(), {9, 0, 200}, {20, 0, 200}, {20, 0, 0}}) {
        EXPECT_EQ(list_with(later).news(cursor).kind, News::Kind::gap) << later.last;
        EXPECT_EQ(list_with(later).range(cursor).most, 0) << later.last;
    }
}

TEST(ListFeed, ServesACursorOnlyIfTheStoreHasItsCommit) {
    ListFeed feed = list_with({4, 0, 100});
    StepRows rows = rows_appended(5, 5);
    rows.counters[0].incarnation = 100;
    feed.confirmed(rows, 0, {-7, 300});
    const News page = feed.news(cursor_after(4));
    FollowFields resumed{.what = "lines",
                         .cursor = decode_field<std::string>(view_of(page.items[0]), "cursor").value()};
    ASSERT_TRUE(resolve_cursor(resumed).ok());
    EXPECT_EQ(std::tie(resumed.after, resumed.mark, resumed.writer, resumed.number),
              std::tie(page.after, page.mark, page.commit.writer, page.commit.number));
    const auto asks_the_store = [&resumed](store::Counter counter) {
        FollowFields cursor = resumed;
        const ListFeed list = list_with(counter);
        list.accept(cursor);
        return list.news(cursor).kind == News::Kind::needs_store && list.range(cursor).writer == -7;
    };
    EXPECT_FALSE(asks_the_store({5, 0, 100, -7, 300}));
    EXPECT_TRUE(asks_the_store({5, 0, 100, -7, 299}));
    EXPECT_TRUE(asks_the_store({5, 0, 100, 9, 301}));
    EXPECT_EQ(list_with({9, 0, 200}).news(resumed).kind, News::Kind::gap);
    EXPECT_FALSE(ListFeed::accept(resumed, {.reached = 299}));
    EXPECT_TRUE(ListFeed::accept(resumed, {.reached = 300}));
    EXPECT_EQ(feed.news(resumed).kind, News::Kind::none);
}

TEST(ListFeed, TakesACursorOrANumberAndNothingElse) {
    const auto resolved = [](const char *text) {
        FollowFields fields{.what = "lines", .after = 3, .cursor = text};
        return resolve_cursor(fields).ok() ? std::to_string(fields.after) + " " + std::to_string(fields.number) + " "
                                           : "INVALID";
    };
    EXPECT_EQ(resolved("") + resolved("-20") + resolved("7.0000abcd00000000000000031f"), "3 0 -20 0 7 31 ");
    for (const char *text :
         {"x", "7.", "7.0000abcd", "1.5", ".0000abcd00000000000000031f", "7.0000abcd00000000000000031x",
          "-7.0000abcd00000000000000031f", "07.0000abcd00000000000000031f"}) {
        EXPECT_EQ(resolved(text), "INVALID") << text;
    }
}

TEST(ListFeed, ShrinksByDroppingItsOldestRows) {
    ListFeed feed = list_with({});
    feed.confirmed(rows_appended(1, 3), 0, {});
    feed.shrink(feed.shrink(INT64_MAX) - 1);
    EXPECT_EQ(feed.news(cursor_after(0)).kind, News::Kind::needs_store);
    EXPECT_EQ(feed.news(cursor_after(1)).items, items_numbered(2, 3));
}

TEST(ProgressFeed, TakesNoItemTwiceAndNoneBehindAGap) {
    ProgressFeed feed(kPageItems);
    EXPECT_EQ(feed.take(progress_of_run(1, 0, 2), true, 0).count, 2U);
    EXPECT_EQ(feed.take(progress_of_run(1, 1, 2), true, 0).count, 3U);
    EXPECT_EQ(feed.take(progress_of_run(1, 4, 2), true, 0).count, 3U);
    EXPECT_EQ(feed.news(cursor_after(0), true).items, begin_and_items(3));
}

TEST(ProgressFeed, BeginsAgainWithANewRunAndIgnoresTheOldOne) {
    ProgressFeed feed(kPageItems);
    feed.take(progress_of_run(1, 0, 3), true, 0);
    const News seen = feed.news(cursor_after(0), true);
    feed.take(progress_of_run(2, 0, 1), true, 0);
    feed.take(progress_of_run(1, 1, 3), true, 0);
    EXPECT_EQ(feed.news(cursor_after(seen.after, seen.mark), true).items, begin_and_items(1));
}

TEST(ProgressFeed, SendsOneBeginAndOneEndToAFollower) {
    ProgressFeed feed(kPageItems);
    News seen;
    const auto next = [&] { return (seen = feed.news(cursor_after(seen.after, seen.mark), true)).items; };
    feed.take(progress_of_run(1, 0, 1), true, 0);
    EXPECT_EQ(next(), begin_and_items(1));
    feed.take(progress_of_run(1, 1, 1), true, 0);
    EXPECT_EQ(next(), std::vector{begin_and_items(1).back()});
    feed.end();
    EXPECT_EQ(next(), std::vector{"\x81\xa4kind\xa3" + std::string("end")});
    EXPECT_TRUE(next().empty());
}

TEST(ProgressFeed, TellsALateRunnerThatItsTaskHasEnded) {
    ProgressFeed feed(kPageItems);
    feed.take(progress_of_run(1, 0, 1), true, 0);
    feed.end();
    EXPECT_TRUE(feed.take(progress_of_run(2, 0, 1), true, 0).has_ended);
    EXPECT_TRUE(feed.items().empty());
}

}  // namespace motet::durable
