// Routers whose routees are on other simulated nodes: every kind, as a pool and as a group.
#include <gtest/gtest.h>

#include "core/local/actor/context.h"
#include "core/local/message/type_table.h"
#include "core/node/modules.h"
#include "core/node/simulate/simulation.h"
#include "tests/unit/local/actor/fixture.h"

namespace motet {
namespace {

constexpr int kQuestions = 40;

// A router on the first node. The two others have clerks, which reply with the name of their node.
class FarRoutees : public testing::TestWithParam<bool> {
  protected:
    using Answers = std::map<std::string, int>;  // by host

    FarRoutees() {
        Config config;
        for (const auto &[key, value] :
             {std::pair("system.name", "Sim"), std::pair("log.level", "off"), std::pair("cluster.enabled", "off")}) {
            EXPECT_TRUE(config.set(key, value).ok());
        }
        for (const uint8_t number : {1, 2, 3}) {
            nodes_.push_back(simulation_.start(number, config).value());
            System &system = nodes_.back()->system();
            const TypeId word = system.types().intern("test.Word").value();
            const Ptr<Props> clerk = props([word](Context &context, const Envelope &envelope) {
                return envelope.type() == word ? context.reply(word, bytes(context.system().address().host)) : Code::OK;
            });
            EXPECT_TRUE(system.spawner().types().add("test.Clerk", clerk).ok());
            EXPECT_TRUE(system.spawn(*system.user_guardian(), clerk, "clerk").ok());
        }
        word_ = system().types().intern("test.Word").value();
        customer_ = system()
                        .spawn(*system().user_guardian(), props([this](Context &, const Envelope &envelope) {
                            if (envelope.type() == word_) {
                                ++answers_[text(envelope.payload())];
                            }
                            return Code::OK;
                        }),
                               "customer")
                        .value();
    }

    System &system() { return nodes_[0]->system(); }

    // Sends this many messages through a router of this kind, one every 10 ms, and returns the replies.
    Answers ask(const std::string &kind, const std::vector<std::pair<std::string, std::string>> &more = {}) {
        auto routee = make_counted<Props>();
        std::vector<std::pair<std::string, std::string>> properties = more;
        const std::string there = Simulation::address(2, "Sim").text();
        const std::string beyond = Simulation::address(3, "Sim").text();
        if (GetParam()) {
            routee->type = "test.Clerk";
            properties.insert(
                properties.end(),
                {{"router", kind + "-pool"}, {"router.instances", "4"}, {"router.target-nodes", there + "," + beyond}});
        } else {
            properties.insert(properties.end(), {{"router", kind + "-group"},
                                                 {"router.paths", there + "/user/clerk," + beyond + "/user/clerk"}});
        }
        for (const auto &[key, value] : properties) {
            const Status set = set_property(*routee, key, value);
            EXPECT_TRUE(set.ok()) << set.message();
        }
        Result<Ptr<Cell>> router = system().spawn(*system().user_guardian(), Ptr<const Props>(routee), kind);
        EXPECT_TRUE(router.ok()) << router.status().message();
        simulation_.scheduler.run_for(kSecond);
        answers_.clear();
        for (uint8_t i = 0; i < kQuestions; ++i) {
            const uint8_t question[] = {0x81, 0xa2, 'i', 'd', static_cast<uint8_t>(i % keys_)};  // {"id": ...}
            EXPECT_EQ(router.value()->deliver(Envelope::make(word_, question, customer_.get(), {})), Code::OK);
            simulation_.scheduler.run_for(10 * kMillisecond);
        }
        simulation_.scheduler.run_for(10 * kSecond);
        return answers_;
    }

    static int sum(const Answers &answers) {
        int all = 0;
        for (const auto &[host, count] : answers) {
            EXPECT_NE(host, "10.0.0.1");
            all += count;
        }
        return all;
    }

    Simulation simulation_{1};
    std::vector<Ptr<Node>> nodes_;
    TypeId word_ = 0;
    Ptr<Cell> customer_;
    Answers answers_;
    int keys_ = 20;
};

INSTANTIATE_TEST_SUITE_P(, FarRoutees, testing::Bool(),
                         [](const auto &name) { return std::string(name.param ? "Pool" : "Group"); });

TEST_P(FarRoutees, InTurn) {
    EXPECT_EQ(ask("round-robin"), (Answers{{"10.0.0.2", kQuestions / 2}, {"10.0.0.3", kQuestions / 2}}));
}

TEST_P(FarRoutees, AtRandom) {
    const Answers answers = ask("random");
    EXPECT_EQ(answers.size(), 2u);
    EXPECT_EQ(sum(answers), kQuestions);
}

TEST_P(FarRoutees, OfWhoseMailboxesNothingIsKnown) { EXPECT_EQ(sum(ask("smallest-mailbox")), kQuestions); }

TEST_P(FarRoutees, AllOfThem) {
    const int each = GetParam() ? 2 * kQuestions : kQuestions;
    EXPECT_EQ(ask("broadcast"), (Answers{{"10.0.0.2", each}, {"10.0.0.3", each}}));
}

TEST_P(FarRoutees, TheFirstThatAnswers) { EXPECT_EQ(sum(ask("scatter-gather")), kQuestions); }

TEST_P(FarRoutees, OneMoreUntilOneAnswers) {
    simulation_.network.cut(1, 2);
    simulation_.network.cut(2, 1);
    EXPECT_EQ(ask("tail-chopping"), (Answers{{"10.0.0.3", kQuestions}}));
}

TEST_P(FarRoutees, ByTheirKey) { EXPECT_EQ(ask("consistent-hashing", {{"router.hash-key", "id"}}).size(), 2u); }

TEST_P(FarRoutees, AKeyStaysWhereItIs) {
    keys_ = 1;
    const Answers answers = ask("consistent-hashing", {{"router.hash-key", "id"}});
    EXPECT_EQ(answers.size(), 1u);
    EXPECT_EQ(sum(answers), kQuestions);
}

}  // namespace
}  // namespace motet
