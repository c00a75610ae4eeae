#include "core/cluster/membership/own_entry.h"

#include <gtest/gtest.h>

#include "core/cluster/membership/gossip.h"
#include "tests/unit/cluster/membership/local_node.h"

namespace motet {
namespace {

TEST(OwnEntry, DataSetBeforeAndAfterJoiningArePublished) {
    LocalNode node = make_node(1);
    OwnEntry entry(node);
    ASSERT_TRUE(entry.set_data("port", "8080").ok());
    entry.publish(at(0));
    EXPECT_EQ(entry.newcomer().data, (MemberData{{"port", "8080"}}));
    enter(node, {entry.newcomer()});
    ASSERT_TRUE(entry.set_data("load", "7").ok());
    ASSERT_TRUE(entry.set_data("port", std::nullopt).ok());
    entry.publish(at(0));
    EXPECT_EQ(node.own()->data, (MemberData{{"load", "7"}}));
    const Member before = *node.own();
    entry.publish(at(0));
    EXPECT_EQ(*node.own(), before) << "nothing has changed";
}

TEST(OwnEntry, ChangesOfTheProgramPauseUntilAllHaveSeenTheState) {
    LocalNode node = make_node(1);
    OwnEntry entry(node);
    enter(node, {make_member(1), make_member(2)});
    Nanos now = 0;
    const auto pass = [&](Nanos time) {
        for (const Nanos end = now + time; now < end; now += 200 * kMillisecond) {
            entry.run(at(now));
        }
    };
    const auto set = [&](const std::string &value) {
        EXPECT_TRUE(entry.set_data("load", value).ok());
        entry.publish(at(now));
        return node.own()->data.at("load");
    };
    node.state().mark_all_seen();
    pass(kSecond);
    EXPECT_EQ(set("1"), "1");
    EXPECT_EQ(set("2"), "2");
    pass(kSecond);
    EXPECT_EQ(set("3"), "2");
    node.state().mark_all_seen();
    pass(kSecond);
    EXPECT_EQ(node.own()->data.at("load"), "3");

    pass(kSecond);
    EXPECT_EQ(set("4"), "3");
    pass(21 * kSecond);
    EXPECT_EQ(node.own()->data.at("load"), "4") << "the wait is limited";
    EXPECT_EQ(set("5"), "4");
    ASSERT_TRUE(entry
                    .update_reserved("motet.paths",
                                     [](std::string &value) {
                                         value = "x";
                                         return Status();
                                     })
                    .ok());
    entry.publish(at(now));
    EXPECT_EQ(node.own()->data.size(), 2u) << "the engine does not wait";
}

// Two members have admitted the node, with the values of its first and its second request.
TEST(OwnEntry, DataReplaceThoseOfEveryRequestToJoin) {
    LocalNode node = make_node(1);
    OwnEntry entry(node);
    ASSERT_TRUE(entry.set_data("port", "1").ok());
    const Member first = entry.newcomer();
    ASSERT_TRUE(entry.set_data("port", "2").ok());
    const Member second = entry.newcomer();
    ASSERT_TRUE(entry.set_data("port", "1").ok());
    enter(node, {first});
    entry.publish(at(0));
    EXPECT_EQ(node.own()->data, first.data);
    EXPECT_EQ(merge(second, *node.own()), *node.own());
}

TEST(OwnEntry, DataAreLimitedAndKeptAfterAnError) {
    LocalNode node = make_node(1);
    OwnEntry entry(node);
    ASSERT_TRUE(entry.set_data("a", std::string(kMaxDataSize - 1, 'x')).ok());
    EXPECT_EQ(entry.set_data("b", "").code(), Code::TOO_LARGE);
    EXPECT_EQ(entry.set_data("a", std::string(kMaxDataSize, 'x')).code(), Code::TOO_LARGE);
    EXPECT_EQ(entry.newcomer().data.at("a").size(), kMaxDataSize - 1);
    for (const std::string &key : {std::string(), std::string(kMaxDataKeySize + 1, 'k'), std::string("\xff")}) {
        EXPECT_EQ(entry.set_data(key, "").code(), Code::INVALID);
    }
    ASSERT_TRUE(entry.set_data("a", std::nullopt).ok());
    for (size_t i = 0; i < kMaxDataKeys; ++i) {
        ASSERT_TRUE(entry.set_data(std::to_string(i), "").ok());
    }
    EXPECT_EQ(entry.set_data("one more", "").code(), Code::TOO_LARGE);
}

DataUpdate appending(std::string more) {
    return [more](std::string &value) {
        value += more;
        return Status();
    };
}

TEST(OwnEntry, ProgramCannotWriteReservedKeys) {
    LocalNode node = make_node(1);
    OwnEntry entry(node);
    ASSERT_TRUE(entry.update_reserved("motet.a", appending("1")).ok());
    ASSERT_TRUE(entry.update_reserved("motet.a", appending("2")).ok());
    EXPECT_EQ(entry.set_data("motet.a", "3").code(), Code::INVALID);
    EXPECT_EQ(entry.set_data("motet.a", std::nullopt).code(), Code::INVALID);
    EXPECT_EQ(entry.newcomer().data, (MemberData{{"motet.a", "12"}}));
}

TEST(OwnEntry, ProgramAndEngineEachHaveTheirOwnLimit) {
    LocalNode node = make_node(1);
    OwnEntry entry(node);
    ASSERT_TRUE(entry.set_data("a", std::string(kMaxDataSize - 1, 'x')).ok());
    ASSERT_TRUE(entry.update_reserved("motet.a", appending(std::string(kMaxReservedSize - 7, 'x'))).ok());
    EXPECT_EQ(entry.update_reserved("motet.a", appending("x")).code(), Code::TOO_LARGE);
    EXPECT_TRUE(entry.set_data("a", std::string(kMaxDataSize - 1, 'y')).ok());
    Member member = entry.newcomer();
    EXPECT_EQ(unpack(pack(member)).value(), member);
    member.data["motet.a"] += "x";
    EXPECT_EQ(unpack(pack(member)).status().code(), Code::MALFORMED);
}

TEST(OwnEntry, DataSpreadWithTheMemberAndEndWithIt) {
    Member member = make_member(2);
    member.data = {{"port", "8080"}};
    const State state = state_of(2, {make_member(1), member});
    State other = state_of(1, {make_member(1)});
    receive_gossip(other, compose_gossip(state, {5, 5}), 2, 0);
    EXPECT_EQ(other.find(2)->data, member.data);
    other.apply(make_member(2, MemberStatus::down), 0);
    EXPECT_TRUE(other.find(2)->data.empty());
}

}  // namespace
}  // namespace motet
