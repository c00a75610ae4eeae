// Nodes that form a cluster over real sockets.
#include <gtest/gtest.h>

#include <algorithm>

#include "core/local/actor/actor_timers.h"
#include "core/local/message/type_table.h"
#include "core/node/node.h"
#include "tests/unit/local/actor/fixture.h"

namespace motet {
namespace {

constexpr Nanos kPatience = 60 * kSecond;

Ptr<Node> start_node(const std::string &seed, const std::string &name = "Unit", const std::string &pause = "6s") {
    Config config;
    for (const auto &[key, value] : {std::pair<std::string, std::string>("system.name", name),
                                     {"log.level", "off"},
                                     {"actor.threads", "1"},
                                     {"cluster.gossip-interval", "50ms"},
                                     {"cluster.leader-interval", "50ms"},
                                     {"cluster.heartbeat-interval", "200ms"},
                                     {"cluster.failure-detector.acceptable-pause", pause},
                                     {"cluster.downing.stable-after", "6s"},
                                     {"cluster.seed-nodes", seed}}) {
        EXPECT_TRUE(config.set(key, value).ok()) << key;
    }
    Result<Ptr<Node>> node = Node::start(config);
    EXPECT_TRUE(node.ok()) << node.status().message();
    return node.ok() ? node.value() : Ptr<Node>();
}

std::string address_of(const Node &node) { return node.system().address().text(); }

// Spawns an actor that records its messages: cluster events by number and address, and the end of watched actors.
Ptr<Cell> spawn_journal(Node &node, Journal &journal) {
    auto keeper = props([&journal](Context &, const Envelope &envelope) {
        if (envelope.type() == types::terminated) {
            journal.add("terminated " + envelope.sender()->path());
        } else if (envelope.type() >= types::member_joined && envelope.type() <= types::member_reachable) {
            // The address is the first value of the map, after its key.
            const std::string body = text(envelope.payload());
            const size_t start = body.find("motet.tcp://");
            journal.add(std::to_string(envelope.type()) + " " + body.substr(start, body.find('\xa3', start) - start));
        }
        return Code::OK;
    });
    const Ptr<Cell> cell = node.system().spawn(*node.system().user_guardian(), keeper, "journal").value();
    node.system().events().subscribe({types::cluster_state, types::join_refused}, *cell);
    return cell;
}

TEST(NodeMembership, CrashOfOneOfThreeReachesAllMembers) {
    const Ptr<Node> one = start_node("");
    ASSERT_TRUE(one->cluster()->join(one->system().address()).ok());
    const Ptr<Node> two = start_node(address_of(*one));
    const Ptr<Node> three = start_node(address_of(*one));
    Journal journal;
    const Ptr<Cell> keeper = spawn_journal(*two, journal);
    Journal journal_of_one;
    spawn_journal(*one, journal_of_one);
    for (const Ptr<Node> &node : {one, two, three}) {
        const Status up = node->cluster()->wait_up(kPatience);
        ASSERT_TRUE(up.ok()) << up.message();
    }
    const std::string lost = address_of(*three);
    EXPECT_TRUE(journal.wait_for_line(std::to_string(types::member_up) + " " + lost));

    const Ptr<Cell> victim = three->system()
                                 .spawn(*three->system().user_guardian(),
                                        props([](Context &, const Envelope &) { return Code::OK; }), "victim")
                                 .value();
    keeper->watch(*two->system().resolve(victim->full_path()).value());
    three->kill();

    EXPECT_TRUE(journal.wait_for_line(std::to_string(types::member_removed) + " " + lost));
    EXPECT_TRUE(journal.wait_for_line("terminated " + lost + "/user/victim"));
    const std::vector<std::string> told = journal.lines();
    const auto place = [&](TypeId type) {
        return std::find(told.begin(), told.end(), std::to_string(type) + " " + lost);
    };
    EXPECT_LT(place(types::member_up), place(types::member_unreachable));
    EXPECT_LT(place(types::member_unreachable), place(types::member_downed));
    EXPECT_LT(place(types::member_downed), place(types::member_removed));
    EXPECT_TRUE(journal_of_one.wait_for_line(std::to_string(types::member_removed) + " " + lost));
    EXPECT_EQ(one->cluster()->snapshot().members.size(), 2u);

    EXPECT_TRUE(two->close(kPatience).ok());
    EXPECT_TRUE(one->close(kPatience).ok());
}

TEST(NodeMembership, APeerThatSendsAnythingIsAlive) {
    const Ptr<Node> one = start_node("", "Unit", "3s");
    ASSERT_TRUE(one->cluster()->join(one->system().address()).ok());
    const Ptr<Node> two = start_node(address_of(*one));
    ASSERT_TRUE(two->cluster()->wait_up(kPatience).ok());
    Journal journal;
    const Ref listener = two->system().resolve(spawn_journal(*one, journal)->full_path()).value();
    two->cluster()->stop();
    const TypeId word = two->system().types().intern("test.Word").value();
    auto talker = props([&, left = 80](Context &context, const Envelope &) mutable {
        if (--left > 0) {
            EXPECT_TRUE(context.self().timers().start(1, {100 * kMillisecond, 0, false}, word, {}, {}).ok());
            return context.tell(*listener, word, bytes("still here"));
        }
        journal.add("says no more");
        return Code::OK;
    });
    two->system().spawn(*two->system().user_guardian(), talker, "talker").value();
    const std::string unreachable = std::to_string(types::member_unreachable) + " " + address_of(*two);
    EXPECT_TRUE(journal.wait_for_line("says no more"));
    const std::vector<std::string> told = journal.lines();
    EXPECT_EQ(std::find(told.begin(), told.end(), unreachable), told.end());
    EXPECT_TRUE(journal.wait_for_line(unreachable));
    two->kill();
    EXPECT_TRUE(one->close(kPatience).ok());
}

TEST(NodeMembership, ClosingLeavesGracefully) {
    const Ptr<Node> one = start_node("");
    ASSERT_TRUE(one->cluster()->join(one->system().address()).ok());
    const Ptr<Node> two = start_node(address_of(*one));
    Journal journal;
    spawn_journal(*one, journal);
    ASSERT_TRUE(two->cluster()->wait_up(kPatience).ok());
    EXPECT_TRUE(journal.wait_for_line(std::to_string(types::member_up) + " " + address_of(*two)));
    EXPECT_TRUE(two->close(kPatience).ok());
    EXPECT_TRUE(journal.wait_for_line(std::to_string(types::member_removed) + " " + address_of(*two)));
    const std::vector<std::string> told = journal.lines();
    EXPECT_EQ(std::find(told.begin(), told.end(), std::to_string(types::member_downed) + " " + address_of(*two)),
              told.end());
    EXPECT_TRUE(one->close(kPatience).ok());
}

TEST(NodeMembership, ADownedNodeCloses) {
    const Ptr<Node> one = start_node("");
    ASSERT_TRUE(one->cluster()->join(one->system().address()).ok());
    const Ptr<Node> two = start_node(address_of(*one));
    ASSERT_TRUE(two->cluster()->wait_up(kPatience).ok());
    ASSERT_TRUE(one->cluster()->down(two->system().address()).ok());
    EXPECT_TRUE(two->wait_closed(kPatience).ok());
    EXPECT_TRUE(one->close(kPatience).ok());
}

TEST(NodeMembership, AnotherSystemNameIsRefusedWithTheReason) {
    const Ptr<Node> one = start_node("");
    ASSERT_TRUE(one->cluster()->join(one->system().address()).ok());
    Address seed = one->system().address();
    seed.system = "Other";
    const Ptr<Node> other = start_node(seed.text(), "Other");
    const Status refused = other->cluster()->wait_up(kPatience);
    EXPECT_EQ(refused.code(), Code::JOIN_REFUSED) << refused.message();
    EXPECT_NE(refused.message().find(seed.text()), std::string::npos) << refused.message();
    EXPECT_TRUE(other->close(kPatience).ok());
    EXPECT_TRUE(one->close(kPatience).ok());
}

}  // namespace
}  // namespace motet
