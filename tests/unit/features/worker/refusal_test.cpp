// The cases in which a node must not run a command.
#include "core/node/modules.h"
#include "core/node/node.h"
#include "core/node/simulate/simulation.h"
#include "core/remote/peer/placement.h"
#include "tests/unit/local/actor/fixture.h"

namespace motet {
namespace {

Config without_log() {
    Config config;
    EXPECT_TRUE(config.set("log.level", "off").ok());
    return config;
}

Ptr<Props> with_command() {
    Ptr<Props> worker = props([](Context &, const Envelope &) { return Code::OK; });
    worker->type = "test.Worker";
    EXPECT_TRUE(set_property(*worker, "process.command", "sleep 3600").ok());
    return worker;
}

TEST(WorkerProcess, IsRefusedInASimulation) {
    Simulation simulation(1);
    const Ptr<Node> node = simulation.start(1, without_log()).value();
    const Result<Ptr<Cell>> made = node->system().spawn(*node->system().user_guardian(), with_command(), "worker");
    ASSERT_EQ(made.status().code(), Code::INVALID_STATE);
    EXPECT_NE(made.status().message().find("a simulated node cannot start a process"), std::string::npos);
}

// A request to create an actor has only a type and arguments. So the command can only come from the registered props.
TEST(WorkerProcess, IsRefusedForAnotherNode) {
    const Ptr<Node> peer = Node::start(without_log()).value();
    const Ptr<Node> node = Node::start(without_log()).value();
    const auto create = [&](const std::string &type, const char *key, const char *value) {
        const Ptr<Props> registered = with_command();
        EXPECT_TRUE(set_property(*registered, key, value).ok());
        EXPECT_TRUE(node->system().spawner().types().add(type, registered).ok());
        const auto request = make_counted<Props>();
        request->type = type;
        place_on(*request, node->system().address());
        return peer->system().spawn(*peer->system().user_guardian(), request, "", false).value();
    };
    const Ptr<Cell> plain = create("test.Plain", "process.command", "");
    const Ptr<Cell> worker = create("test.Worker", "process.command", "sleep 3600");
    const Ptr<Cell> pool = create("test.Pool", "router", "round-robin-pool");
    EXPECT_TRUE(soon([&] { return worker->stopped() && pool->stopped(); }));
    EXPECT_FALSE(plain->stopped());
}

}  // namespace
}  // namespace motet
