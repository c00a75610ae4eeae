#include "support.h"

#include <motet/testkit.hpp>

#include <optional>
#include <set>
#include <string>
#include <vector>

namespace {

using motet::map::Consistency;

template <class Value> motet::Code failure_of_request(motet::Future<Value> future) {
    try {
        future.get();
    } catch (const motet::Error &error) {
        return error.code();
    }
    return motet::Code::ok;
}

TEST(CppMap, KeepsTypedValues) {
    motet::System system(quiet());
    const auto map = system.replicated_map("map");
    map.put("text/greeting", Text{"hello"}).get();
    map.put("text/farewell", Text{"bye"}).get();
    map.put("number", Number{1}).get();
    EXPECT_EQ(system.replicated_map("map").get<Text>("text/greeting").get(), Text{"hello"});
    const auto texts = map.entries("text/").get();
    ASSERT_EQ(texts.size(), 2u);
    EXPECT_EQ(texts[0].key, "text/farewell");
    EXPECT_EQ(texts[1].value<Text>(), Text{"hello"});
    EXPECT_THROW(map.get<Text>("number").get(), motet::Error);
    map.remove("text/greeting").get();
    EXPECT_FALSE(map.get<Text>("text/greeting").get());
    EXPECT_EQ(failure_of_request(map.remove("")), motet::Code::invalid);
    EXPECT_THROW(system.replicated_map(""), motet::Error);
    EXPECT_THROW(system.replicated_map("a/b"), motet::Error);
    system.close(patience);
}

TEST(CppMap, EntryThatDoesNotFitHidesNoOther) {
    motet::System system(quiet());
    const auto map = system.replicated_map("map");
    motet::map::PutEntry newer("a", Number{7});
    newer.type = "test.Text";
    map.ref().tell(newer);
    map.put("b", Text{"fits"}).get();
    const auto all = map.entries().get();
    ASSERT_EQ(all.size(), 2u);
    EXPECT_EQ(error_of([&] { return all[0].value<Text>(); }), "TYPE_MISMATCH: test.Text.text: the field is missing");
    EXPECT_EQ(all[0].payload, newer.payload);
    EXPECT_EQ(all[1].value<Text>(), Text{"fits"});
    system.close(patience);
}

TEST(CppMap, ValuesWithOneKeyAreSeparate) {
    motet::System system(quiet());
    const auto map = system.replicated_map("map");
    map.ref().tell(motet::map::AddToCounter{"a/below", 9, Consistency::all});
    map.counter("a").add(-3, Consistency::majority).get();
    map.set("a").add("tea").get();
    map.set("a").add("milk").get();
    map.set("a").remove("tea").get();
    map.flag("a").set(true).get();
    map.lww_register("a").set("ring").get();
    EXPECT_EQ(map.counter("a").get().get(), -3);
    EXPECT_EQ(map.set("a").get().get(), std::set<std::string>{"milk"});
    EXPECT_TRUE(map.flag("a").get().get());
    EXPECT_EQ(map.lww_register("a").get().get(), "ring");
    EXPECT_EQ(map.data().get().get().counters.at("a/below"), 9);
    map.data("a").remove().get();
    EXPECT_TRUE(map.set("a").get().get().empty());
    EXPECT_FALSE(map.flag("a").get().get());
    EXPECT_FALSE(map.lww_register("a").get().get());
    Box<std::int64_t> counts;
    map.counter("a").get().then([&](const motet::Outcome<std::int64_t> &count) { counts.put(count.value()); });
    EXPECT_EQ(counts.take(1).back(), 0);
    system.close(patience);
}

TEST(CppMap, ChangesEndWithTheirSubscription) {
    motet::TestKit kit;
    motet::System system = kit.start(quiet());
    const auto map = system.replicated_map("map");
    map.put("a/1", Text{"one"}).get();
    map.put("b/1", Text{"no"}).get();
    std::vector<std::string> entries;
    std::vector<std::optional<std::string>> notes;
    motet::Subscription of_entries = map.changes("a/", [&](const motet::Outcome<motet::map::Entry> &entry) {
        entries.push_back(entry.value().key + "=" + entry.value().value<Text>().value_or(Text{"none"}).text);
    });
    motet::Subscription of_note =
        map.lww_register("note").changes([&](const auto &note) { notes.push_back(note.value()); });
    kit.advance(1s);
    map.remove("a/1").get();
    map.flag("note").set(true).get();
    kit.advance(1s);
    of_entries = {};
    map.put("a/2", Text{"late"}).get();
    map.lww_register("note").set("ring").get();
    kit.advance(1s);
    EXPECT_EQ(entries, (std::vector<std::string>{"a/1=one", "a/1=none"}));
    system.close(patience);
    EXPECT_EQ(notes, (std::vector<std::optional<std::string>>{std::nullopt, "ring"}));
}

TEST(CppMap, ChangesEndWithTheReason) {
    motet::System system(quiet());
    const auto map = system.replicated_map("map");
    Box<motet::Code> codes;
    const auto note = [&](const auto &change) { codes.put(change ? motet::Code::ok : change.error().code()); };
    const motet::Subscription invalid = map.counter("slash/").changes(note);
    EXPECT_EQ(codes.take(1).back(), motet::Code::invalid);
    const motet::Subscription stopped = map.flag("open").changes(note);
    EXPECT_EQ(codes.take(2).back(), motet::Code::ok);
    map.ref().stop();
    EXPECT_EQ(codes.take(3).back(), motet::Code::stopped);
    system.close(patience);
}

TEST(CppMap, OptionsOfRequestsReachTheEngine) {
    motet::TestKit kit;
    const auto start = [&](int node) {
        return kit.start(motet::Config()
                             .set("log.level", "off")
                             .set("system.name", "Kit")
                             .set("cluster.seed-nodes", "motet.tcp://Kit@10.0.0.1:2551"),
                         node);
    };
    motet::System first = start(1);
    motet::System second = start(2);
    const auto visits = first.replicated_map("shop").counter("visits");
    second.cluster().wait_up(patience);
    const motet::Ref visitor =
        second.spawn(motet::actor([](motet::Context &context, const Text &text) -> motet::Coroutine<> {
            const auto shop = context.system().replicated_map("shop");
            co_await shop.put_ephemeral("till", text);
            const std::int64_t count = co_await shop.counter("visits").get();
            context.reply(Number{count});
        }));
    EXPECT_EQ(visitor.ask<Number>(Text{"open"}, patience).get().number, 0);
    kit.advance(5s);
    EXPECT_EQ(first.replicated_map("shop").get<Text>("till").get(), Text{"open"});
    kit.block(1, 2);
    EXPECT_EQ(failure_of_request(visits.with_timeout(1s).get(Consistency::majority)), motet::Code::timeout);
    kit.heal(1, 2);
    second.close(patience);
    kit.advance(10s);
    EXPECT_FALSE(first.replicated_map("shop").get<Text>("till").get());
}

}  // namespace
