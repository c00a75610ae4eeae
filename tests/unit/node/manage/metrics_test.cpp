#include "core/node/manage/metrics.h"

#include <gtest/gtest.h>

#include <fstream>
#include <regex>
#include <set>

#include "core/node/manage/prometheus.h"
#include "core/node/node.h"
#include "core/node/simulate/simulation.h"
#include "tests/unit/local/actor/fixture.h"

namespace motet {
namespace {

std::set<std::string> names_in(const std::string &text, const char *pattern) {
    std::set<std::string> names;
    const std::regex line(pattern);
    for (std::sregex_iterator at(text.begin(), text.end(), line), end; at != end; ++at) {
        names.insert((*at)[1]);
    }
    return names;
}

TEST(Metrics, MatchTheDocumentation) {
    Simulation simulation(1);
    Config config;
    ASSERT_TRUE(config.set("log.level", "off").ok() && config.set("system.name", "Sim").ok());
    ASSERT_TRUE(config.set("cluster.seed-nodes", Simulation::address(1, "Sim").text()).ok());
    const Ptr<Node> node = simulation.start(1, config).value();
    const Ptr<Node> other = simulation.start(2, config).value();
    simulation.scheduler.run_for(10 * kSecond);
    System &system = node->system();
    const Ptr<Cell> gone =
        system.spawn(*system.user_guardian(), props([](Context &, const Envelope &) { return Code::OK; }), "gone")
            .value();
    gone->deliver_system(SystemMessage::certain({SystemKind::stop, {}}));
    simulation.scheduler.run_for(kSecond);
    (void)gone->deliver(Envelope::make(system.types().intern("test.Word").value(), {}, nullptr, {}));
    const std::string text = node->metrics().value();

    std::ifstream file("docs/metrics.md");
    const std::string document{std::istreambuf_iterator<char>(file), {}};
    EXPECT_EQ(names_in(document, "\\| `(motet_[a-z_]+)` \\|"), names_in(text, "# TYPE (motet_[a-z_]+) "));
    for (const char *const line :
         {"\nmotet_cluster_members{status=\"up\"} 2\n", "\nmotet_cluster_unreachable_members 0\n",
          "\nmotet_cluster_quorum_lease_held 1\n", "\nmotet_remote_associations{state=\"active\"} 1\n",
          "\nmotet_dead_letters_total{cause=\"STOPPED\"} 1\n",
          "\nmotet_remote_queued_bytes{peer=\"motet.tcp://Sim@10.0.0.2:2551\"} 0\n"}) {
        EXPECT_NE(text.find(line), std::string::npos) << line << text;
    }
}

TEST(Metrics, TextHasCumulativeBuckets) {
    const Metric metric{Metric::Kind::histogram,
                        "a.b",
                        Metric::Unit::seconds,
                        "Time.",
                        {{{{"group", "g"}}, 7.5, {1, 0, 2}}},
                        {0.00001, 3}};
    EXPECT_EQ(prometheus_text({metric}), R"(# HELP a_b_seconds Time.
# TYPE a_b_seconds histogram
a_b_seconds_bucket{group="g",le="1e-05"} 1
a_b_seconds_bucket{group="g",le="3"} 1
a_b_seconds_bucket{group="g",le="+Inf"} 3
a_b_seconds_sum{group="g"} 7.5
a_b_seconds_count{group="g"} 3
)");
}

TEST(Metrics, TextEscapesAnyLabelValue) {
    Metric metric{Metric::Kind::counter, "a", Metric::Unit::bytes, "Size."};
    metric.add(uint64_t{123'456'789'012'345}, {{"group", "\"\\\n\xC3\xA4\xFF"}});
    EXPECT_EQ(prometheus_text({metric}), "# HELP a_bytes_total Size.\n# TYPE a_bytes_total counter\n"
                                         "a_bytes_total{group=\"\\\"\\\\\\n\xC3\xA4\xEF\xBF\xBD\"} 123456789012345\n");
}

TEST(Metrics, PeersBeyondTheLimitShareASeries) {
    const Address self = Simulation::address(1, "Sim");
    std::vector<Member> members(kMaxNamedPeers + 4);
    std::vector<PeerReport> peers;
    for (size_t i = 0; i < members.size(); ++i) {
        members[i].node.address = Simulation::address(static_cast<uint8_t>(i + 1), "Sim");
        if (i > 0) {
            peers.push_back({.address = members[i].node.address, .phi = 2, .queued = 10});
        }
    }
    const std::map<std::string, PeerMetrics> values = metrics_by_peer(peers, members, self);
    EXPECT_EQ(values.size(), kMaxNamedPeers + 1);
    EXPECT_EQ(values.at(peers[0].address.text()).queued, 10u);
    EXPECT_EQ(values.at("other").queued, 30u);
    EXPECT_EQ(values.at("other").phi, 2);
}

}  // namespace
}  // namespace motet
