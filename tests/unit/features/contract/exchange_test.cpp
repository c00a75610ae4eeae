#include "core/features/contract/exchange.h"

#include <gtest/gtest.h>

#include <deque>

#include "core/local/message/message.h"
#include "tests/unit/features/contract/schemas.h"

namespace motet::contract {
namespace {

// Nodes whose messages arrive at once. The number of a node is its port, and its uid is one more.
class ExchangeTest : public testing::Test {
  protected:
    struct Node {
        Exchange exchange;
        bool silent = false;
        int requests = 0;  // that it has sent
        std::vector<Report> reports = {};
        std::vector<std::string> warnings = {};
        std::vector<std::string> decisions = {};
    };

    static UniqueAddress address(size_t node) {
        return {Address::tcp("S", "host", static_cast<uint16_t>(node)), node + 1};
    }

    size_t add(Mode mode, const std::vector<Schema> &schemas) {
        nodes.push_back({Exchange(mode, nodes.size() + 1)});
        for (const Schema &schema : schemas) {
            EXPECT_TRUE(nodes.back().exchange.declare(schema).ok());
        }
        return nodes.size() - 1;
    }

    std::string summary(size_t node) { return nodes[node].exchange.summary().value().bytes(); }

    void show_members(size_t to, const std::vector<size_t> &members, bool reachable = true) {
        std::vector<MemberTypes> all;
        for (const size_t member : members) {
            all.push_back({address(member), summary(member), reachable});
        }
        nodes[to].exchange.set_members(all);
    }

    void associate(size_t one, size_t other) {
        nodes[one].exchange.on_associated(address(other).address);
        nodes[other].exchange.on_associated(address(one).address);
    }

    void run(Nanos after = 0) {
        now += after;
        for (bool has_sent = true; std::exchange(has_sent, false);) {
            for (size_t from = 0; from < nodes.size(); ++from) {
                has_sent = advance(from) || has_sent;
            }
        }
    }

    bool advance(size_t from) {
        Node &node = nodes[from];
        const Exchange::Effects effects = node.exchange.advance(now);
        for (const Exchange::Send &send : effects.sends) {
            node.requests += send.type == types::contract_request ? 1 : 0;
            if (Node &to = nodes[send.to.port]; !to.silent) {
                EXPECT_EQ(to.exchange.on_message(address(from).address, send.type, send.payload), Code::OK);
            }
        }
        node.reports.insert(node.reports.end(), effects.reports.begin(), effects.reports.end());
        node.warnings.insert(node.warnings.end(), effects.warnings.begin(), effects.warnings.end());
        for (const auto &[joiner, decision] : effects.decisions) {
            node.decisions.push_back(!decision ? "none" : decision->ok() ? "admit" : decision->message());
        }
        return !effects.sends.empty();
    }

    // Lets a silent node claim some lines as its schemas.
    void forge(size_t to, size_t from, const std::vector<std::string> &claimed, const std::vector<std::string> &sent) {
        Digest digest;
        for (const std::string &line : claimed) {
            digest.add(line);
        }
        nodes[from].silent = true;
        associate(to, from);
        const auto [node, uid] = address(from);
        Exchange &exchange = nodes[to].exchange;
        const Announcement announcement{uid, {claimed.size(), digest.bytes()}};
        EXPECT_EQ(exchange.on_message(node, types::contract_summary, encode(announcement)), Code::OK);
        for (size_t index = 0; index < sent.size(); ++index) {
            run();
            EXPECT_EQ(exchange.on_message(node, types::contract_page, encode(Page{uid, index, sent[index] + '\n'})),
                      Code::OK);
        }
        run();
    }

    const Schema text = named("t.T", "'text'");
    const Schema number = named("t.T", "'i8'");
    std::deque<Node> nodes;
    Nanos now = 0;
};

TEST_F(ExchangeTest, FetchesEachDigestOnce) {
    add(Mode::warn, {text});
    std::vector<size_t> members;
    for (int count = 0; count < 1000; ++count) {
        members.push_back(add(Mode::warn, {count % 2 ? text : number}));
    }
    show_members(0, members);
    run();
    run(60 * kSecond);
    EXPECT_EQ(nodes[0].requests, 1);
    EXPECT_EQ(nodes[0].reports.size(), 500u);
    show_members(0, {1, 2});
    run();
    EXPECT_EQ(nodes[0].exchange.reports().size(), 1u);
}

TEST_F(ExchangeTest, FetchesTheLargestCatalogInPages) {
    std::vector<Schema> many;
    while (many.size() < kMaxCatalogTypes - 1) {
        many.push_back(named("t.T" + std::to_string(many.size()), "'text'"));
    }
    many.push_back(number);
    add(Mode::warn, {text});
    associate(0, add(Mode::warn, many));
    run();
    EXPECT_GT(nodes[0].requests, 3);
    EXPECT_EQ(nodes[0].reports.size(), 1u);
    EXPECT_EQ(nodes[1].reports.size(), 1u);
}

TEST_F(ExchangeTest, DigestIgnoresTheOrderOfDeclarations) {
    const Schema other = named("t.U", "'i8'");
    add(Mode::warn, {text, other});
    add(Mode::warn, {other, text});
    associate(0, 1);
    run();
    EXPECT_EQ(nodes[0].requests + nodes[1].requests, 0);
}

TEST_F(ExchangeTest, AsksAnotherMemberAndEverLessOften) {
    add(Mode::warn, {text});
    nodes[add(Mode::warn, {number})].silent = true;
    nodes[add(Mode::warn, {number})].silent = true;
    show_members(0, {1, 2});
    for (int second = 0; second < 100; ++second) {
        run(kSecond);
    }
    EXPECT_EQ(nodes[0].requests, 7);
    ASSERT_EQ(nodes[0].warnings.size(), 1u);
    EXPECT_NE(nodes[0].warnings[0].find("do not arrive"), std::string::npos);
    nodes[1].silent = false;
    run(64 * kSecond);
    run(64 * kSecond);
    EXPECT_EQ(nodes[0].reports.size(), 2u);
}

TEST_F(ExchangeTest, JoinerWaitsForReachableMembersOnly) {
    add(Mode::refuse, {});
    nodes[add(Mode::warn, {text})].silent = true;
    add(Mode::warn, {number});
    show_members(0, {1});
    nodes[0].exchange.vet(now, address(2), summary(2));
    run();
    run(10 * kSecond);
    show_members(0, {1}, false);
    nodes[0].exchange.vet(now, address(2), summary(2));
    run();
    EXPECT_EQ(nodes[0].decisions, (std::vector<std::string>{"none", "admit"}));
}

TEST_F(ExchangeTest, JoinerIgnoresItsEarlierInstance) {
    add(Mode::refuse, {});
    add(Mode::warn, {text});
    add(Mode::warn, {number});
    show_members(0, {1});
    run();
    nodes[0].exchange.vet(now, {address(1).address, 99}, summary(2));
    run();
    EXPECT_EQ(nodes[0].decisions, std::vector<std::string>{"admit"});
}

TEST_F(ExchangeTest, ClientCannotForgeTheSchemasOfADigest) {
    add(Mode::refuse, {text});
    add(Mode::warn, {});
    add(Mode::warn, {number});
    forge(0, 1, {number.json}, {text.json});
    EXPECT_NE(nodes[0].warnings.at(0).find("do not have the digest"), std::string::npos);
    forge(0, add(Mode::warn, {}), {number.json}, {});  // and one that stays silent does not delay the decision
    nodes[0].exchange.vet(now, address(2), summary(2));
    run();
    EXPECT_NE(nodes[0].decisions.at(0).find("a message type is incompatible"), std::string::npos);
}

TEST_F(ExchangeTest, UnreadableSchemaIsLeftOut) {
    const std::vector<std::string> lines{R"({"name":"t.U","type":"i128"})", number.json};
    add(Mode::warn, {text});
    forge(0, add(Mode::warn, {}), lines, lines);
    EXPECT_NE(nodes[0].warnings.at(0).find("some message types"), std::string::npos);
    EXPECT_EQ(nodes[0].reports.size(), 1u);
}

TEST_F(ExchangeTest, SchemasOfPeersHaveLimits) {
    add(Mode::warn, {text});
    const std::vector<std::string> blank(130, std::string(kMaxSchemaSize, ' '));
    forge(0, add(Mode::warn, {}), blank, blank);
    EXPECT_NE(nodes[0].warnings.at(0).find("more than 8388608 bytes"), std::string::npos);
}

TEST_F(ExchangeTest, LimitForGuestsDoesNotKeepAJoinerOut) {
    add(Mode::refuse, {text});
    std::string parts = "'i8'";
    while (parts.size() < 60'000) {
        parts += ",'i8'";
    }
    std::vector<Schema> costly;
    while (costly.size() < 50) {
        costly.push_back(named("t.T" + std::to_string(costly.size()), "{'tuple':[" + parts + "]}"));
    }
    associate(0, add(Mode::warn, costly));
    run();
    EXPECT_NE(nodes[0].warnings.at(0).find("nodes that are not members take more"), std::string::npos);
    nodes[0].exchange.vet(now, address(1), summary(1));
    run();
    EXPECT_EQ(nodes[0].decisions, std::vector<std::string>{"admit"});
}

}  // namespace
}  // namespace motet::contract
