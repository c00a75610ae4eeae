// Simulation runs whole nodes, with the actors of users, on one thread. Clock, dispatcher and network are simulated, so
// the seed determines everything. A call that waits for a node, such as close() or an expectation, runs all of them.
#pragma once

#include <map>
#include <memory>
#include <vector>

#include "core/base/assertion.h"
#include "core/node/node.h"
#include "core/node/simulate/dispatcher.h"
#include "core/node/simulate/network.h"
#include "core/node/simulate/scheduler.h"
#include "core/node/simulate/table.h"
#include "core/node/simulate/transport.h"

namespace motet {

namespace store {
class MemoryDatabase;
}

class Simulation {
    struct World;        // shared by the nodes; exists as long as the last of them
    class NodeInstance;  // an instance of a node
    const std::shared_ptr<World> world_;

  public:
    // Frames of one link arrive in order, as over a connection.
    explicit Simulation(uint64_t seed, NetworkSettings network_settings = {});
    ~Simulation();

    // Starts an instance of a node at "10.0.0.<number>:2551". It runs when the scheduler runs. log: see Seams. Errors:
    // ADDRESS_IN_USE (the node is running), and those of Node::start().
    Result<Ptr<Node>> start(uint8_t number, Config config, std::shared_ptr<LogQueue> log = nullptr);
    static Address address(uint8_t number, const std::string &system);

    // Sets how far the wall clock and the monotonic clock of a node are ahead, from its next start on. REQUIRES: offset
    // is not negative.
    void set_clock_offset(uint8_t number, Nanos offset) {
        MOTET_ASSERT(offset >= 0);
        clock_offsets_[number] = offset;
    }

    // Returns the nodes that run, in the order of their numbers.
    std::vector<Ptr<Node>> nodes() const;

    // Returns the lowest number that no running node has; above 255: none is free.
    int free_number() const;

    // Ends an instance as if its process had been killed: its handlers do not run again. Returns false if there is
    // none. neighbors: the nodes on the same machine, to which the kernel reports the end.
    bool crash(uint8_t number, const std::vector<uint8_t> &neighbors = {});

    // Breaks the connections between two nodes, like a router that forgets them. The nodes can connect again at once.
    void reset(uint8_t one, uint8_t other);

    Scheduler &scheduler;
    SimulatedNetwork &network;
    SimulatedInternet &internet;                            // for a test that plays a node with a transport of its own
    const std::shared_ptr<store::MemoryDatabase> database;  // the store of all nodes
    SimulatedTable &table;                                  // of members, for each value of cluster.url

  private:
    bool is_running(int number) const;

    Random random_;
    std::map<uint8_t, std::shared_ptr<NodeInstance>> instances_;
    std::map<uint8_t, Nanos> clock_offsets_;
};

}  // namespace motet
