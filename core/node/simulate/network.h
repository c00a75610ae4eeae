// SimulatedNetwork decides when a packet between two simulated nodes arrives: once, twice, or never.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "core/base/random.h"
#include "core/node/simulate/scheduler.h"

namespace motet {

struct NetworkSettings {
    double loss = 0;         // the probability that a packet is lost
    double duplication = 0;  // the probability that an arrived packet arrives again
    Nanos least_delay = 200 * kMicrosecond;
    Nanos most_delay = 2 * kMillisecond;  // uniformly distributed, so packets can overtake each other
    // Packets of one connection stay in order: a lost packet is sent again, and later ones wait for it. While the link
    // is blocked, all wait.
    bool in_order = false;
};

// A temporary problem of the links from some nodes to others, in addition to the settings of the network.
struct Disturbance {
    std::set<uint32_t> from;  // empty: all
    std::set<uint32_t> to;    // empty: all
    bool both_ways = false;
    double loss = 0;  // 1: all packets are lost
    double duplication = 0;
    Nanos most_lateness = 0;          // the longest additional delay of a packet; uniformly distributed
    Nanos most_lateness_of_copy = 0;  // the same for the second copy

    bool concerns(uint32_t sender, uint32_t receiver) const;
};

class SimulatedNetwork {
  public:
    using Node = uint32_t;

    SimulatedNetwork(Scheduler &scheduler, NetworkSettings settings, Random random)
        : scheduler_(scheduler), settings_(settings), seed_(random.next()) {}

    // Sends a packet. arrive is called each time that it arrives. Only packets of the same connection wait for each
    // other.
    void send(Node from, Node to, std::function<void()> arrive, uint64_t connection = 0);

    // Affect one direction of a link until it is healed: all packets are lost; a share of them is lost; all are
    // delayed, up to a time.
    void cut(Node from, Node to) { lose(from, to, 1); }
    void lose(Node from, Node to, double share);
    void delay(Node from, Node to, Nanos most) { links_[{from, to}].most_lateness = most; }
    void mend(Node from, Node to);
    // Blocks every link between the nodes of two sides, in both directions.
    void split(const std::vector<Node> &side, const std::vector<Node> &other);

    // Resets the connections between these nodes: everything in flight is lost in both directions. Nothing waits for
    // packets to be sent again.
    void reset(std::set<Node> nodes, std::set<Node> others);

    // Adds a disturbance. Several add up. calm() ends it, with the returned number.
    uint64_t disturb(Disturbance disturbance);
    void calm(uint64_t disturbance);

    // Heals every link, and ends all disturbances.
    void mend_all();
    bool connected(Node from, Node to) const;

    // Returns whether a link has a problem, or a packet is still late because of one.
    bool has_faults() const;

    // Returns when the last packet arrives, if no connection breaks from now on.
    Nanos latest_arrival() const { return latest_arrival_; }

    // The longest time in which a connection delivers a lost packet and those after it.
    static constexpr Nanos kMaxResending = 51 * kSecond;

    NetworkSettings &settings() { return settings_; }

  private:
    struct Fate {
        bool lost;
        bool doubled;
        Nanos arrival;
        Nanos arrival_of_copy;
    };
    struct Stream {  // one direction of a connection
        Node from;
        Node to;
        uint64_t connection;
        auto operator<=>(const Stream &) const = default;
    };
    struct Packet {
        uint64_t number;
        Stream stream;
        std::function<void()> arrive;
    };
    Fate draw(const Stream &stream);
    void land(const Packet &packet);
    void resume();
    void flush(const Stream &stream);
    bool was_reset(const Packet &packet) const;

    Scheduler &scheduler_;
    NetworkSettings settings_;
    uint64_t seed_;
    std::map<Node, uint64_t> sent_;  // each sender has its own random numbers, independent of the others
    struct Link {
        double loss = 0;
        Nanos most_lateness = 0;
    };
    std::map<std::pair<Node, Node>, Link> links_;  // links with a problem
    std::map<uint64_t, Disturbance> disturbances_;
    uint64_t last_disturbance_ = 0;
    struct Reset {
        uint64_t last_packet;  // that it affected
        Disturbance links;
    };
    std::vector<Reset> resets_;
    uint64_t last_packet_ = 0;
    std::map<Stream, Nanos> last_arrival_;
    struct Stalled {
        Nanos since;
        std::vector<Packet> packets;
        bool resuming = false;
    };
    std::map<Stream, Stalled> stalled_;  // blocked connections
    Nanos latest_arrival_ = 0;
};

}  // namespace motet
