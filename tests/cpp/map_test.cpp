#include "support.h"

#include <atomic>

namespace {

TEST(CppMap, KeepsTypedValues) {
    motet::System system(quiet());
    const motet::Ref map = system.spawn(motet::replicated_map(), "map");
    const auto put =
        system.ask<motet::map::Entry>(map, motet::map::PutEntry("greeting", Text{"hello"}), patience).get();
    EXPECT_EQ(put.value<Text>(), Text{"hello"});
    const auto entry = system.ask<motet::map::Entry>(map, motet::map::GetEntry{"greeting"}, patience).get();
    EXPECT_EQ(entry.key, "greeting");
    EXPECT_EQ(entry.value<Text>(), Text{"hello"});
    EXPECT_THROW((void)entry.value<Number>(), motet::Error);
    (void)system.ask<motet::map::Entry>(map, motet::map::PutEntry("farewell", Text{"bye"}), patience).get();
    const auto all = system.ask<motet::map::Entries>(map, motet::map::GetEntries{""}, patience).get().entries;
    ASSERT_EQ(all.size(), 2u);
    EXPECT_EQ(all[0].key, "farewell");
    EXPECT_EQ(all[1].value<Text>(), Text{"hello"});
    system.tell(map, motet::map::PutEntry("greeting"));
    EXPECT_FALSE(system.ask<motet::map::Entry>(map, motet::map::GetEntry{"greeting"}, patience).get().value<Text>());
    system.close(patience);
}

TEST(CppMap, EntryThatDoesNotFitHidesNoOther) {
    motet::System system(quiet());
    const motet::Ref map = system.spawn(motet::replicated_map(), "map");
    motet::map::PutEntry newer("a", Number{7});
    newer.type = "test.Text";
    system.tell(map, newer);
    system.tell(map, motet::map::PutEntry("b", Text{"fits"}));
    const auto all = system.ask<motet::map::Entries>(map, motet::map::GetEntries{""}, patience).get().entries;
    ASSERT_EQ(all.size(), 2u);
    EXPECT_EQ(error_of([&] { return all[0].value<Text>(); }), "MISFIT: test.Text.text: the field is missing");
    EXPECT_EQ(all[0].payload, newer.payload);
    EXPECT_EQ(all[1].value<Text>(), Text{"fits"});
    system.close(patience);
}

TEST(CppMap, SubscribersAreTold) {
    motet::System system(quiet());
    const motet::Ref map = system.spawn(motet::replicated_map(), "map");
    Box<std::string> heard;
    const auto reader = motet::actor([&](motet::Context &context, const Ping &) {
        context.tell(map, motet::map::SubscribeEntries{"a/"});
        context.become([&](motet::Context &, const motet::map::Entry &entry) {
            heard.put(entry.key + "=" + (entry.value<Text>() ? entry.value<Text>()->text : "none"));
        });
    });
    system.tell(map, motet::map::PutEntry("a/1", Text{"one"}));
    system.tell(map, motet::map::PutEntry("b/1", Text{"no"}));
    system.tell(system.spawn(reader), Ping{});
    EXPECT_EQ(heard.take(1), std::vector<std::string>{"a/1=one"});
    system.tell(map, motet::map::PutEntry("a/1"));
    EXPECT_EQ(heard.take(2).back(), "a/1=none");
    system.close(patience);
}

TEST(CppMap, HasDataThatMerges) {
    motet::System system(quiet());
    const motet::Ref map = system.spawn(motet::replicated_map(), "map");
    const motet::map::AddToCounter add{"cart/sum", -3, "majority"};
    EXPECT_EQ(system.ask<motet::map::DataUpdated>(map, add, patience).get().key, "cart/sum");
    system.tell(map, motet::map::AddToSet{"cart/items", "tea"});
    system.tell(map, motet::map::AddToSet{"cart/items", "milk"});
    system.tell(map, motet::map::RemoveFromSet{"cart/items", "tea"});
    system.tell(map, motet::map::SetFlag{"cart/paid", true});
    system.tell(map, motet::map::SetRegister{"cart/note", "ring twice"});
    const auto cart = system.ask<motet::map::MergedData>(map, motet::map::GetData{"cart"}, patience).get();
    EXPECT_EQ(cart.counters.at("cart/sum"), -3);
    EXPECT_EQ(cart.sets.at("cart/items"), std::vector<std::string>{"milk"});
    EXPECT_EQ(cart.flags, std::vector<std::string>{"cart/paid"});
    EXPECT_EQ(cart.registers.at("cart/note"), "ring twice");
    system.tell(map, motet::map::RemoveData{"cart"});
    EXPECT_TRUE(
        system.ask<motet::map::MergedData>(map, motet::map::SubscribeData{"cart"}, patience).get().counters.empty());
    system.close(patience);
}

}  // namespace
