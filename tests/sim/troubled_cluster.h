// TroubledCluster is a cluster of a few whole nodes that run the actors of a test. The nodes leave, crash, restart and
// lose contact at random, as the seed decides.
// Knows: nodes. Must never know: their actors, and the rules of the test.
#pragma once

#include <map>
#include <string>

#include "core/base/random.h"
#include "core/node/simulate/simulation.h"

namespace motet {

class TroubledCluster {
  public:
    using Settings = std::map<std::string, std::string>;

    virtual ~TroubledCluster() = default;

    void run_for(Nanos time) { simulation.scheduler.run_for(time); }
    Nanos some(Nanos most) { return static_cast<Nanos>(random.below(static_cast<uint64_t>(most))); }
    uint8_t any() { return static_cast<uint8_t>(1 + random.below(count_)); }

    // Changes a setting for the nodes that start from now on.
    void set(const std::string &key, const std::string &value) { settings_[key] = value; }

    // Ends the process of a node if there is one, and starts the next.
    void restart(uint8_t number);

    // Starts a node that uses the cluster but is not a member.
    void start_client(uint8_t number);
    System &client() { return client_->system(); }

    // Restarts nodes that have ended because they were declared down. Returns false if there are none.
    bool restart_the_closed();

    // Causes one random trouble and lets some time pass.
    void trouble();

    // Waits until no trouble has an effect. A node that founded its own cluster may end late.
    void calm_down();

    Random random;
    Simulation simulation;
    std::map<uint8_t, Ptr<Node>> nodes;

  protected:
    // All nodes are seed nodes unless the settings name others, or have cluster.url.
    TroubledCluster(uint64_t seed, uint8_t count, Settings settings = {});

    // Starts all nodes. The first one is the oldest. Call this in the constructor of a derived class.
    void start_all();

    // Ends all nodes. Call this in the destructor of a derived class that owns objects used by the nodes.
    void end_all();

    // Adds the actors of the test to a node that has just started.
    virtual void furnish(uint8_t number, System &system) = 0;

    // Called after the process of a node, if there was one, has ended as if killed.
    virtual void crashed(uint8_t number) { (void)number; }

  private:
    void start(uint8_t number);
    void crash(uint8_t number);

    const uint8_t count_;
    Settings settings_;
    Ptr<Node> client_;
};

}  // namespace motet
