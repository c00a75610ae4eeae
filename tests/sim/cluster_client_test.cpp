// A node outside of a cluster that uses it: its routers find their routees on the current members.
#include <gtest/gtest.h>

#include "core/cluster/state/available_nodes.h"
#include "core/features/client/protocol.h"
#include "core/local/actor/context.h"
#include "core/local/message/type_table.h"
#include "core/node/modules.h"
#include "tests/sim/seeds.h"
#include "tests/sim/troubled_cluster.h"
#include "tests/unit/local/actor/fixture.h"

namespace motet {
namespace {

constexpr uint8_t kClient = 99;

// Members with clerks, which reply with the host of their node, and a client that asks the clerks.
class Office final : public TroubledCluster {
  public:
    explicit Office(uint64_t seed, uint8_t members = 3, Settings settings = {})
        : TroubledCluster(seed, members, std::move(settings)) {}

    void open() { start_all(); }

    // contacts: the numbers of members.
    Result<Ptr<Node>> start_client(const std::vector<uint8_t> &contacts, const Settings &more = {}) {
        std::string initial;
        for (const uint8_t number : contacts) {
            initial += (initial.empty() ? "" : ", ") + Simulation::address(number, "Sim").text();
        }
        Config config;
        Settings settings = {
            {"system.name", "Sim"}, {"log.level", "off"}, {"cluster.client.initial-contacts", initial}};
        settings.insert(more.begin(), more.end());
        for (const auto &[key, value] : settings) {
            EXPECT_TRUE(config.set(key, value).ok()) << key;
        }
        Result<Ptr<Node>> started = simulation.start(kClient, config);
        if (started.ok()) {
            client = started.value();
            furnish_client();
        }
        return started;
    }

    System &system() { return client->system(); }
    std::set<Address> known() { return AvailableNodes::of(system()).with({}); }

    bool await_known(size_t count, Nanos within) {
        return simulation.scheduler.run_until(simulation.scheduler.now().mono + within,
                                              [&] { return known().size() == count; });
    }

    void ask() {
        const Code code = router->deliver(Envelope::make(word, {}, customer.get(), {}));
        EXPECT_EQ(code_text(code), code_text(Code::OK)) << simulation.scheduler.now().mono / kMillisecond;
    }

    Ptr<Node> client;
    Ptr<Cell> router;  // on the client; its routees are the clerks
    Ptr<Cell> customer;
    TypeId word = 0;
    std::map<std::string, int> answers;  // by host
    std::vector<size_t> states;          // the number of members in each state that a subscriber has got

  private:
    void furnish(uint8_t, System &system) override {
        const TypeId type = system.types().intern("test.Word").value();
        const Ptr<Props> clerk = props([type](Context &context, const Envelope &envelope) {
            return envelope.type() == type ? context.reply(type, bytes(context.system().address().host)) : Code::OK;
        });
        EXPECT_TRUE(system.spawn(*system.user_guardian(), clerk, "clerk").ok());
    }

    void furnish_client() {
        word = system().types().intern("test.Word").value();
        const Ptr<Props> asks = props([this](Context &, const Envelope &envelope) {
            if (envelope.type() == word) {
                ++answers[text(envelope.payload())];
            } else if (envelope.type() == types::cluster_state) {
                states.push_back(decode_available(envelope.payload()).value().size());
            }
            return Code::OK;
        });
        customer = system().spawn(*system().user_guardian(), asks, "customer").value();
        system().events().subscribe(kClusterEvents, *customer);
        auto routee = make_counted<Props>();
        for (const auto &[key, value] : {std::pair("router", "round-robin-group"), std::pair("router.cluster", "on"),
                                         std::pair("router.paths", "/user/clerk")}) {
            EXPECT_TRUE(set_property(*routee, key, value).ok());
        }
        router = system().spawn(*system().user_guardian(), Ptr<const Props>(routee), "router").value();
    }
};

TEST(ClusterClient, ReachesEveryMemberThroughAny) {
    Office office(1);
    office.open();
    ASSERT_TRUE(office.start_client({2}).ok());
    EXPECT_TRUE(office.await_known(3, 5 * kSecond));
    office.run_for(kSecond);
    for (int i = 0; i < 30; ++i) {
        office.ask();
    }
    office.run_for(kSecond);
    EXPECT_EQ(office.answers, (std::map<std::string, int>{{"10.0.0.1", 10}, {"10.0.0.2", 10}, {"10.0.0.3", 10}}));
    EXPECT_EQ(office.states, (std::vector<size_t>{0, 3}));
    for (const auto &[number, node] : office.nodes) {
        EXPECT_EQ(node->cluster()->snapshot().members.size(), 3u) << "a client is no member";
    }
}

// The names of many members do not fit in a frame, and must not block the connection of heartbeats.
TEST(ClusterClient, IsToldOfMoreMembersThanFitInAFrame) {
    std::string roles;
    for (int i = 10; i < 42; ++i) {
        roles += (roles.empty() ? "" : ", ") + std::string(60, 'r') + std::to_string(i);
    }
    const TroubledCluster::Settings frames = {{"remote.max-frame-size", "16KiB"}};
    Office office(1, 10, {{"cluster.roles", roles}, *frames.begin()});
    office.open();
    ASSERT_TRUE(office.start_client({1}, frames).ok());
    EXPECT_TRUE(office.await_known(10, 10 * kSecond));
}

TEST(ClusterClient, WaitsForTheClusterAndOutlivesItsContacts) {
    Office office(2, 4);
    ASSERT_TRUE(office.start_client({1}).ok());
    office.run_for(60 * kSecond);
    EXPECT_TRUE(office.known().empty());
    office.open();
    EXPECT_TRUE(office.await_known(4, 30 * kSecond));
    office.simulation.crash(1);
    EXPECT_TRUE(office.await_known(3, 40 * kSecond));
    office.simulation.crash(2);  // now it knows only members that were not initial contacts
    EXPECT_TRUE(office.await_known(2, 120 * kSecond));
    EXPECT_EQ(office.known().begin()->host, "10.0.0.3");
}

// A leaving member continues to work until the client knows that it leaves.
TEST(ClusterClient, LosesNothingWhileMembersAreReplaced) {
    for (const uint64_t seed : sim_seeds()) {
        SCOPED_TRACE("seed " + std::to_string(seed));
        Office office(seed, 4);
        office.open();
        ASSERT_TRUE(office.start_client({1, 2}).ok());
        ASSERT_TRUE(office.await_known(4, 10 * kSecond));
        office.run_for(kSecond);
        int questions = 0;
        bool asks = true;
        std::function<void()> go_on = [&] {
            if (asks) {
                ++questions;
                office.ask();
                office.simulation.scheduler.after(kMillisecond, go_on);
            }
        };
        go_on();
        for (uint8_t number = 1; number <= 4; ++number) {
            office.run_for(office.some(5 * kSecond));
            EXPECT_TRUE(office.nodes[number]->close(30 * kSecond).ok());
            office.restart(number);
            office.run_for(10 * kSecond);
        }
        asks = false;
        office.run_for(kSecond);
        int answers = 0;
        for (const auto &[host, count] : office.answers) {
            answers += count;
        }
        EXPECT_GT(questions, 5000);
        EXPECT_EQ(answers, questions);
    }
}

TEST(ClusterClient, KnowsWhatMembersKnowAfterAllTroubles) {
    for (const uint64_t seed : sim_seeds(1.0 / 5)) {
        SCOPED_TRACE("seed " + std::to_string(seed));
        Office office(seed, 4);
        office.open();
        ASSERT_TRUE(office.start_client({1, 2, 3, 4}).ok());
        for (int i = 0; i < 6; ++i) {
            office.trouble();
        }
        office.calm_down();
        EXPECT_EQ(office.known(), AvailableNodes::of(office.nodes[1]->system()).with({}));
        EXPECT_EQ(office.known().size(), 4u);
    }
}

TEST(ClusterClient, IsUpAndReadyOnlyWhileAMemberAnswers) {
    Office office(1);
    ASSERT_TRUE(office.start_client({1}).ok());
    const auto is_ready = [&] { return office.client->health().ready().ok(); };
    const auto soon = [&](const std::function<bool()> &condition) {
        return office.simulation.scheduler.run_until(office.simulation.scheduler.now().mono + 30 * kSecond, condition);
    };
    const Status early = office.client->wait_up(kSecond);
    EXPECT_EQ(early.code(), Code::TIMEOUT);
    EXPECT_TRUE(early.message().contains(Simulation::address(1, "Sim").text())) << early.message();
    EXPECT_FALSE(is_ready());
    office.open();
    EXPECT_TRUE(office.client->wait_up(30 * kSecond).ok());
    EXPECT_TRUE(is_ready());
    ASSERT_TRUE(office.await_known(3, 30 * kSecond));

    office.simulation.network.split({kClient}, {1});
    EXPECT_FALSE(soon([&] { return !is_ready(); })) << "another member answers";
    office.simulation.network.split({kClient}, {2, 3});
    EXPECT_TRUE(soon([&] { return !is_ready(); }));
    const Status alone = office.client->health().ready();
    EXPECT_TRUE(alone.message().starts_with("no member of the cluster has answered this client for "));
    EXPECT_EQ(office.client->wait_up(0).message(), alone.message());
    EXPECT_TRUE(office.client->health().alive().ok());

    office.run_for(120 * kSecond);
    office.simulation.network.mend_all();
    EXPECT_TRUE(office.client->wait_up(30 * kSecond).ok());
    EXPECT_TRUE(office.client->close(30 * kSecond).ok());
    EXPECT_EQ(office.client->wait_up(kSecond).code(), Code::CLOSED);
}

TEST(ClusterClient, SaysThatAMemberRefusesToListTheMembers) {
    Office office(1, 1, {{"remote.untrusted-mode", "on"}});
    office.open();
    ASSERT_TRUE(office.start_client({1}).ok());
    const Status refused = office.client->wait_up(20 * kSecond);
    EXPECT_TRUE(refused.message().contains("does not list the members for a client")) << refused.message();
    EXPECT_TRUE(office.known().empty());
}

TEST(ClusterClient, IsNotAMember) {
    Office office(1);
    const Result<Ptr<Node>> both = office.start_client({1}, {{"cluster.seed-nodes", "motet.tcp://Sim@10.0.0.1:7000"}});
    EXPECT_EQ(both.status().code(), Code::BAD_VALUE);
    EXPECT_NE(both.status().message().find("cluster.client.initial-contacts"), std::string::npos);
    for (const auto &[key, value] : {std::pair("cluster.discovery.method", "custom"),
                                     std::pair("cluster.enabled", "off"), std::pair("remote.enabled", "off")}) {
        EXPECT_EQ(office.start_client({1}, {{key, value}}).status().code(), Code::BAD_VALUE) << key;
    }
}

}  // namespace
}  // namespace motet
