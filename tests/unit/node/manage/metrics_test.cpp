#include <gtest/gtest.h>

#include <fstream>
#include <regex>
#include <set>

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

}  // namespace
}  // namespace motet
