// Actors in simulated time, on the thread of the test. When pass() returns, all consequences of earlier actions have
// happened.
#pragma once

#include "core/node/simulate/simulation.h"
#include "tests/unit/local/actor/fixture.h"

namespace motet {

class SimulatedActorTest : public testing::Test {
  protected:
    using Lines = std::vector<std::string>;

    void SetUp() override {
        Config config;
        for (const char *setting : {"log.level", "remote.enabled", "cluster.enabled"}) {
            ASSERT_TRUE(config.set(setting, "off").ok());
        }
        Result<Ptr<Node>> started = simulation.start(1, config);
        ASSERT_TRUE(started.ok()) << started.status().message();
        system = Ptr<System>(&started.value()->system());
        word = system->types().intern("test.Word").value();
    }

    Ptr<Cell> spawn(const Ptr<Props> &description, const std::string &name, Cell *parent = nullptr) {
        Result<Ptr<Cell>> spawned =
            system->spawn(parent ? *parent : *system->user_guardian(), Ptr<const Props>(description), name);
        EXPECT_TRUE(spawned.ok()) << spawned.status().message();
        return spawned.value();
    }

    void tell(const Ptr<Cell> &target, std::string_view line) {
        target->deliver(Envelope::make(word, bytes(line), nullptr, {}));
    }

    void pass(Nanos time = 0) { simulation.scheduler.run_for(time); }

    // Returns the lines since the last call.
    Lines lines() { return std::exchange(journal, {}); }

    Simulation simulation{1};
    Ptr<System> system;
    TypeId word = 0;
    Lines journal;
};

}  // namespace motet
